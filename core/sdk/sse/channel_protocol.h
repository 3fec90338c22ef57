#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sse/auth.h"
#include "sse/loop.h"
#include "sse/protocol.h"

/// The interface for protocols that manage their own channels: they modify a channel depending on its current state,
/// and read its events by number. To an `EventSource`, such a channel looks like a channel with a run. Ordinary publish
/// and PUT requests cannot write to it.
///
/// A plugin handles a request as a chain of steps, each of which returns the next. Their callbacks run on the request's
/// event loop, possibly in a later iteration, so they must not block and must copy the request data that they need. A
/// long chain is spread over several iterations. A step must not own earlier steps, because the chain would then be
/// destroyed recursively.
namespace sse {

struct Change;
struct Edit;
struct Reading;

/// What the node does next. A Reply ends the request. An Edit may only come from Change::decide.
using Next = std::variant<Reply, Change, Edit, Reading>;

/// A snapshot of a channel's state, valid only during the call that receives it. All channels share one sequence of
/// event numbers, so a channel's numbers are not consecutive.
struct Tail {
  bool exists = false;  ///< an Edit has created the channel
  bool taken = false;   ///< the channel contains ordinary published events, so it cannot be edited
  bool ended = false;
  std::uint64_t first = 0;  ///< number of the Edit that created the channel
  std::uint64_t last = 0;   ///< number of the channel's newest event, or 0 if it has none
  Tag log{};                ///< identifies the event log; numbers are comparable only while it stays the same
  Duration keeps{};         ///< the event log's retention time; 0 if there is no log or it reports none
  /// Returns the value that Edits have stored under `name`, or an empty string.
  std::function<std::string(std::string_view name)> value = {};
  /// The log may have lost events before this number, for example in a failover; 0 if no loss is known. A node that
  /// starts later may not know about the loss, so store this number with the next Edit.
  std::uint64_t loss = 0;
  /// Returns true if the log has skipped this number. A client that resumes from such a number has received an event
  /// that the log has since lost.
  std::function<bool(std::uint64_t number)> is_skipped = [](std::uint64_t) { return false; };
};

/// A step that modifies a channel atomically.
struct Edit {
  bool makes = false;                    ///< creates the channel and discards any previous content
  std::optional<std::string> data = {};  ///< an event to append (any bytes); rejected if the channel has ended
  bool ends = false;                     ///< the channel's streams end after this Edit
  bool erases = false;                   ///< deletes the channel and its events; the Edit's other changes are ignored
  /// Values to store with the channel: at most kMostEdit bytes per Edit, and `allowance` in total. An empty value
  /// removes the entry. The event log evicts its oldest Edits, so repeat essential values in every Edit.
  std::map<std::string, std::string> values = {};
  Duration keep = std::chrono::hours(24);  ///< how long nodes keep the channel in memory after this Edit
  /// Receives the Edit's number. After Code::Unavailable, the Edit may or may not have been applied.
  std::function<Next(const Result<std::uint64_t>& number)> then = {};
  /// Size limit for the channel's values, in bytes. Once they exceed it, an Edit that adds a name fails with
  /// Code::LimitReached. Each value is charged 100 bytes of overhead. At most kMostAllowance.
  std::size_t allowance = kMostValues;

  static constexpr std::size_t kMostEdit = 16 << 10;
  static constexpr std::size_t kMostValues = 1 << 20;
  static constexpr std::size_t kMostAllowance = 8 << 20;
};

/// A step that inspects a channel and may edit it, with optimistic concurrency control.
///
/// For example, two requests on two nodes both see `last` at 7, and both return an Edit. Only one Edit is applied. The
/// other request's `decide` is called again and sees the new event.
///
/// `decide` must therefore have no side effects. A result other than an Edit is used only if the node has received
/// everything that was stored when the request arrived; otherwise `decide` is called again. The exception is a Reading
/// that waits, which uses the node's current state.
struct Change {
  std::string channel;
  std::vector<Action> rights;  ///< permissions required on the channel; without them, the node rejects the request
  std::function<Next(const Tail& tail)> decide;
};

/// What a Reading has found since its callback was last called.
struct Found {
  struct Event {
    std::uint64_t number = 0;
    std::string data;
  };
  std::vector<Event> events = {};
  bool current = false;  ///< no more events are available now
  bool ended = false;    ///< the channel has ended, so no more events will follow
  bool lost = false;     ///< the next events are no longer stored
  bool gone = false;     ///< the channel was deleted or recreated
};

/// A step that reads events by number. The journal wakes it, so there is no polling. It checks no permissions, because
/// the preceding Change has done that.
struct Reading {
  /// The events of one channel after the number `after` and up to `last`. `last` must be the number of one of the
  /// channel's events, such as Tail::last.
  struct Stretch {
    std::string channel;
    std::uint64_t after = 0;
    std::uint64_t last = 0;
  };
  /// At least one range, in ascending order. The last must be in the Change's channel, and continues with new events.
  std::vector<Stretch> stretches;
  /// How long to wait for an event or the channel's end if no event is available. With `more`, how long the response
  /// lasts.
  Duration wait{};
  /// Called once, with up to about 1 MiB of events.
  std::function<Next(const Found& found)> then = {};

  /// Set these two instead of `then` to stream the response. `head` supplies its content type, headers and first bytes,
  /// and `more` returns further bytes, formatted as server-sent events. The response ends after a Found that is
  /// `ended`, `lost` or `gone`.
  Reply head = {};
  std::function<std::string(const Found& found)> more = {};
  /// With `more`, makes the response an ordinary body of any length, to which the node adds nothing. The body contains
  /// the events up to the greatest Stretch::last, which must be greater than that Stretch's `after`. The Found with the
  /// last event is `current`. If the read ends earlier, the connection is aborted. An HTTP/1.0 client could not
  /// distinguish an abort from the end of the body, so for such a client `then` is called instead, with no events.
  bool bare = false;
};

/// A protocol that manages its own channels. It requires a total order of events: either a single node or a persistent
/// transport. It also receives PUT and DELETE requests.
class SSE_PUBLIC ChannelProtocol : public Protocol {
 public:
  /// Returns the request's first step. Must not block or throw. [any] [started]
  virtual Next answer(const ProtocolRequest& request) = 0;

  ChannelProtocol* withChannels() final { return this; }
  /// The node never calls it.
  std::variant<Reply, Publication, Subscription> handle(const ProtocolRequest& /*request*/) final { return Reply{501}; }
};

}  // namespace sse
