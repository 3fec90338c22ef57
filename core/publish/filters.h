#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "channel/entry.h"
#include "sse/filter.h"
#include "sse/log.h"
#include "sse/metrics.h"
#include "sse/result.h"

namespace sse::publish {

/// The chain of filter plugins. Every event that a client or an input publishes on this node passes through it, after
/// authorization. Replicated events, history, presence events and the control marks of runs do not.
///
/// Owned by Shared. `start` is called before the first publish and `stop` after the HTTP threads have ended, both on
/// the control thread. In between, the other methods may be called from any thread.
///
/// The methods that call filters return these errors:
///   Code::InvalidArgument  a filter rejected the event, or made a change that is not allowed
///   Code::TooLarge         a filter made the data larger than `limits.body`
///   Code::Unavailable      a filter threw an exception, or the chain has been stopped
class Filters {
 public:
  struct Named {
    std::string name;
    Filter* filter;  ///< must stay valid until `stop`
  };
  struct Parts {
    std::vector<Named> filters;  ///< in the order of the option `filter`
    std::size_t max_bytes;       ///< maximum size of rewritten data
    /// Returns true if the channel keeps a current value.
    std::function<bool(std::string_view channel)> keeps_value;
    Metrics& metrics;
    Logger& log;
  };
  /// Where an event comes from: the publisher's identity or the input plugin's name, and the type of publish.
  struct Origin {
    std::string_view identity = {};
    std::string_view input = {};
    FilterEvent::Type type = FilterEvent::Type::Event;
  };
  /// The combined changes of all filters. A field is nullopt if no filter changed it.
  struct Changes {
    std::optional<std::string> event = {};
    std::optional<std::string> data = {};
  };
  /// A longer reason for a rejection is truncated.
  static constexpr std::size_t kMaxReason = 1024;
  /// Minimum time between two log lines about the exceptions of one filter.
  static constexpr std::chrono::seconds kLogInterval{60};

  void start(const Parts& parts);
  /// From now on, no filter is called, and every event that would need one fails.
  void stop() { stopped_ = true; }

  [[nodiscard]] bool empty() const { return stages_.empty(); }

  /// Passes `event` through the filters. The first rejection ends the chain.
  [[nodiscard]] Result<Changes> check(FilterEvent event) const;

  /// Passes the event in `draft` through the filters, and creates its journal entry with their changes. Compute the
  /// draft's idempotency key from the original content, so that a filter that adds a timestamp does not turn a retry
  /// into a conflict.
  ///
  /// An event that removes a current value is checked as Type::Removal. Subscribers receive its data too, so if the
  /// publisher has put anything of its own there, it is also checked as an ordinary event.
  [[nodiscard]] Result<channel::EntryRef> makeEntry(const channel::Draft& draft, const Origin& origin) const {
    if (empty()) return channel::Entry::make(draft);
    return makeFilteredEntry(draft, origin);
  }

 private:
  struct Stage {
    Stage(const Named& named, Metrics& metrics);

    const std::string name;
    Filter& filter;
    Counter& rejected;
    Counter& rewritten;
    Counter& failed;
    mutable std::atomic<std::chrono::steady_clock::time_point> next_log{std::chrono::steady_clock::time_point::min()};
  };

  [[nodiscard]] Result<channel::EntryRef> makeFilteredEntry(channel::Draft draft, const Origin& origin) const;
  [[nodiscard]] bool removesValue(const FilterEvent& event) const;
  /// Calls one filter. A successful result contains only changes that are allowed and that differ from `event`.
  [[nodiscard]] Result<FilterResult> call(const Stage& stage, const FilterEvent& event) const;
  [[nodiscard]] Error reportException(const Stage& stage, std::string_view what) const;

  std::list<Stage> stages_;
  std::size_t max_bytes_ = 0;
  std::function<bool(std::string_view channel)> keeps_value_;
  Logger* log_ = nullptr;
  bool stopped_ = false;
};

}  // namespace sse::publish
