#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "sse/build_id.h"
#include "sse/plugin.h"

namespace sse {

/// An event that has been authorized and is about to be published. The views are valid only during the call.
struct FilterEvent {
  /// What is being published.
  enum class Type : std::uint8_t {
    Event,        ///< an ordinary event or a current value
    RunEvent,     ///< a complete event of a run: an NDJSON line, an SSE event, or the final event
    RunText,      ///< a chunk of a plain-text run; a word or a JSON value can span several chunks
    RunEnding,    ///< the detail text with which a run ends; if it is rejected, the run ends without it
    StreamBytes,  ///< content that a protocol plugin appends to a stream, such as a Durable Streams append
    Removal,      ///< the removal of a current value; it has no data
    StreamFork,   ///< a new stream inherits the content of another one; `data` is the channel of that source
    RunStart,     ///< a request that begins or continues a run, or creates a stream; it has no data
  };

  Type type = Type::Event;
  std::span<const std::string_view> channels = {};  ///< empty for a broadcast to all channels
  std::string_view client = {};                     ///< the only client that receives the event; empty: all
  std::string_view id = {};                         ///< the publisher's own event ID; empty: none
  std::string_view event = {};                      ///< the event name; empty: none
  std::string_view data = {};
  /// The publisher, as the auth plugins identified it. Empty for anonymous publishers and for inputs.
  std::string_view identity = {};
  /// The input plugin that publishes the event, such as "postgres". Empty for HTTP requests.
  std::string_view input = {};
  /// Whether the filter may change the event. If false, a FilterResult with changes causes the event to be rejected.
  bool may_rewrite = true;
  /// Whether the event has a `retry` field, which changes the reconnection delay of its subscribers.
  bool sets_retry = false;
};

/// A filter's decision on one event. The default accepts the event unchanged.
struct FilterResult {
  bool accepted = true;
  std::string reason = {};                ///< why the event was rejected; the publisher receives this text
  std::optional<std::string> event = {};  ///< replaces the event name
  std::optional<std::string> data = {};   ///< replaces the data

  static FilterResult accept() { return {}; }
  static FilterResult reject(std::string reason) { return {.accepted = false, .reason = std::move(reason)}; }
  static FilterResult rewrite(std::string data) { return {.data = std::move(data)}; }
};

/// Accepts, rejects or rewrites each event on the node where it is published. Filters run in the order of the option
/// `filter`, and each one sees the changes of those before it. A filter cannot change an event's recipients.
///
/// A retry is filtered again, and an accepted event can still fail to be stored, so a filter is not an audit log.
class SSE_PUBLIC Filter : public Plugin {
 public:
  /// Called concurrently on the threads that serve connections, also during `reload`, so it must be thread-safe and
  /// must not block. If it throws, the event is not published and the publisher may retry. [any] [started]
  virtual FilterResult check(const FilterEvent& event) = 0;
};

}  // namespace sse
