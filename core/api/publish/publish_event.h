#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "http/media_type.h"
#include "publish/filters.h"
#include "sse/protocol.h"
#include "sse/result.h"

namespace sse::api {

/// The event of a publish, read from its body and checked. Views point into the body, or into `kept`.
struct PublishEvent {
  std::optional<std::string_view> data;
  std::optional<std::uint64_t> retry_ms;
  std::string id;
  std::string event;
  std::string channel;                     ///< of a batch's line
  std::vector<std::string> more_channels;  ///< besides that one
  bool lists_channels = false;             ///< the body has `channels`, and no `channel`
  bool restricted = false;                 ///< only for clients with a right on one of them; counts only with a list
  /// The JSON array as it came, if an original node sent the event; else empty.
  std::string_view been_to;
  bool names_client = false;
  bool names_nodes = false;                 ///< there is a `been_to`, whether it counts or not
  std::vector<std::string> ignored;         ///< names of members that mean nothing here, as many as are told
  const char* hint = nullptr;               ///< what the publisher may have meant; null: what was read
  std::unique_ptr<const std::string> kept;  ///< the text, where it is not published as it came
};

/// The kind of publisher: `been_to` counts only from an original node, and `text` only in a line of a batch.
enum class Sender : std::uint8_t { Client, OriginalNode, Batch };

/// Reads a body by its media type and charset. Code::Unsupported: the node does not take that type. If a client names
/// no type, or Form, which curl names by itself, the body decides: one that begins with '{' is JSON, one with a field
/// `data` is a form, and any other is the text of the event.
///
/// A JSON body with a `been_to` from an OriginalNode is read as such a node writes it: empty members count as absent,
/// the event "message" as none, and an id that clients may not choose is left out. A refusal would lose the event.
/// [any]
Result<PublishEvent> parsePublish(http::MediaType type, std::string_view body, Sender sender = Sender::Client,
                                  std::string_view charset = {});

/// Returns the event's `hint`, worded for a response that rejects the event, or null if it has none. [any]
const char* rejectionHintOf(const PublishEvent& event);

/// Whether `text` begins like a JSON object, white space aside. [any]
bool beginsObject(std::string_view text);

/// The recipients of an event, and the key by which the journal recognizes a retry.
struct Envelope {
  EventKind kind = EventKind::Channel;
  std::string_view channel;
  std::string_view client;
  std::string_view idempotency;
};

/// Creates the entry to append. See publish::Filters::makeEntry. [any]
Result<channel::EntryRef> makeEntry(const PublishEvent& event, const Envelope& envelope,
                                    const publish::Filters& filters, const publish::Filters::Origin& origin);

}  // namespace sse::api
