#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "base/tag.h"
#include "channel/journal.h"
#include "memory/budget.h"
#include "publish/event_log.h"
#include "publish/filters.h"
#include "publish/inflight_limiter.h"
#include "publish/peer_progress.h"
#include "publish/source.h"
#include "sse/metrics.h"

namespace sse::publish {

/// Metrics for appended events. Owned by the running node. [any]
struct Counters {
  explicit Counters(Metrics& metrics) : metrics(metrics) {}

  Metrics& metrics;
  Counter& published = metrics.counter("sse_api_published_total", "events accepted from publishers");
  Counter& repeated =
      metrics.counter("sse_api_repeated_total", "retried publishes recognized by their Idempotency-Key");
  Counter& refused =
      metrics.counter("sse_api_refused_total",
                      "publishes rejected because of their content or idempotency key, or for lack of capacity");
  Counter& expired_deadline = expired("deadline");
  Counter& expired_pause = expired("pause");
  Counter& limited_channels = limited("limits.channels");
  Counter& limited_state = limited("grow.state_budget");
  Counter& limited_memory = memory::LimitedCounters(metrics).state_rejected;
  Counter& writers_waited =
      metrics.counter("sse_log_writer_waits_total",
                      "times that the writer of a run was paused because too many publishes were waiting to be stored");
  Counter& brief_confirmed = briefWaits("confirmed");
  Counter& brief_timeout = briefWaits("timeout");
  Counter& brief_skipped = briefWaits("skipped");

 protected:
  Counter& briefWaits(const char* result) {
    return metrics.counter("sse_publish_brief_waits_total", "brief waits for peers to receive an event, by result",
                           {{"result", result}});
  }
  Counter& expired(const char* reason) {
    return metrics.counter("sse_api_expired_total", "changes rejected because they may have been abandoned",
                           {{"reason", reason}});
  }
  Counter& limited(const char* limit) {
    return metrics.counter("sse_api_limited_total", "publishes and subscriptions rejected by a limit",
                           {{"limit", limit}});
  }
};

/// State shared by the Appenders of all threads. Owned by the running node, and outlives the event loops. `log`,
/// the options and `filters` are set before the first append; after that, the object may be used from any thread.
struct Shared {
  channel::Journal& journal;
  Counters& counters;
  const std::atomic<NodeState>& state;
  bool wait_for_peers = false;  ///< the option `publish.wait` is `peers`
  bool waits_briefly = false;   ///< the option `publish.wait` is `brief`
  EventLog* log = nullptr;      ///< the transport's event log, or null if it has none
  bool log_is_own = false;      ///< no other node appends to `log`; set together with `log`
  /// True while an import is running or after it was interrupted, which blocks publishing; see archive::ImportGate. An
  /// import can also begin after the node has become ready.
  std::atomic<bool> has_incomplete_import{false};
  PeerProgress peers = {};
  InflightLimiter inflight = {};
  Filters filters = {};
  /// Calls `done`, on any thread, when the journal has everything that peers have sent so far. `timeout` limits the
  /// wait for run events that arrived out of order. Must be set before PeerProgress::isReported becomes true.
  std::function<void(std::function<void()> done, Duration timeout)> await_arrivals = {};
  /// Source of the random bits in the numbers that identify runs and their writers.
  std::function<std::uint64_t()> random = base::randomNumber;
  std::function<std::int64_t()> unix_ms = base::unixMilliseconds;

  /// Returns true if appends go to a transport's event log. The result is fixed before the plugins start, whereas
  /// channel::PositionNames::followsLog becomes true only when the transport first reports its log.
  [[nodiscard]] bool hasLog() const { return log != nullptr; }
};

}  // namespace sse::publish
