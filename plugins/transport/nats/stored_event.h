#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"
#include "transport/nats/layout.h"
#include "transport/nats/message.h"

namespace sse::nats {

/// Which publish a stored event comes from.
struct Publish {
  Tag node{};                ///< the process that published it
  std::uint64_t ticket = 0;  ///< identifies the publish within that process
};

/// The subject of a channel's events in `stream`. docs/internals/nats-format.md describes how events are stored.
std::string subjectOf(const std::string& stream, std::string_view channel);
/// The subject of broadcasts and of events with several channels.
std::string sharedOf(const std::string& stream);
/// The subject of an event.
std::string subjectOf(const std::string& stream, const EventView& event);
/// Whether the server's error `text` denies publishing to `subject`. The text may be truncated within the subject.
bool forbids(std::string_view text, std::string_view subject);
/// The subject of marker messages. These are empty messages that make every node check the log's epoch.
std::string marksOf(const std::string& stream);

/// Encodes an event as a message for the stream.
Message stored(const std::string& stream, const EventView& event, const Publish& publish, const std::string& reply);
/// Encodes a *pack*, which holds several chunks of a run (see sse/pack.h), as one message for the stream.
Message storedPack(const std::string& stream, const EventView& pack, const Publish& publish, const std::string& reply);
/// Whether the message deletes its channel. Such a message replaces all earlier ones on its subject.
bool isDeletion(const Message& stored);
/// Whether a stored event has the same content as a new publish. `idempotency` is the new event's
/// EventView::idempotency, whose first bytes identify the idempotency key and whose rest identifies the content.
bool hasContent(const Message& stored, std::string_view idempotency);

/// Decodes messages of the stream into events, and owns their strings. Each `number` is a message's sequence number.
class StoredEvents {
 public:
  StoredEvents(std::string stream, const Tag& log, Layout layout = {});

  /// Adds the events in `message`, if any. An event kind that only a later version knows becomes an EventKind::Hole, so
  /// readers receive a gap. Returns the publish that the message came from, if a node stored it.
  std::optional<Publish> add(std::uint64_t number, Message message);
  /// Return and remove the most recently added event, respectively. At least one event must exist.
  [[nodiscard]] const EventView& last() const { return batch_.events.back(); }
  void dropLast();
  /// Adds an EventKind::Hole, which reports the events up to `number` as lost.
  void addLost(std::uint64_t number);

  [[nodiscard]] std::size_t size() const { return batch_.events.size(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  /// Removes and returns all events, in the order in which they were added.
  EventBatch take();

 private:
  struct Texts {
    std::deque<Message> messages;
    std::deque<std::string> others;
  };
  std::string_view keep(std::string_view part);
  void setChannels(EventView& event, std::string_view list);
  void setMark(EventView& event, const Message& message);

  std::string prefix_;
  Tag log_;
  Layout layout_;
  EventBatch batch_;
  std::size_t bytes_ = 0;
  std::shared_ptr<Texts> texts_;
};

}  // namespace sse::nats
