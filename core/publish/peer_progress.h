#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

#include "sse/bus.h"
#include "sse/event.h"

namespace sse::publish {

/// Tracks which events all connected peers have received, as reported by the transport. Owned by Shared. The control
/// thread updates it, and any thread may read it.
class PeerProgress {
 public:
  /// Subscribes to the transport's progress reports: immediately if `at_once` is set, and otherwise when the first peer
  /// connects. A standalone node avoids the reports because each would wake the control thread. Set `promised` if the
  /// transport guarantees that it sends such reports (Guarantees::acknowledges). [control]
  void follow(Bus& bus, bool at_once, bool promised = false);
  /// Cancels the subscriptions. [control]
  void stop() { subscriptions_.clear(); }
  /// Registers `changed` to be called on the control thread after each report. Call this before the threads start.
  void watch(std::function<void()> changed) { watchers_.push_back(std::move(changed)); }

  /// Returns true once a report has arrived, or once a peer has connected over a transport that promises reports. [any]
  [[nodiscard]] bool isReported() const { return reported_.load(); }
  /// Returns the position up to which all connected peers have this node's events. [any]
  [[nodiscard]] const std::atomic<std::uint64_t>& acknowledged() const { return acknowledged_; }
  /// Returns the position last reported for the peers that respond in time. It can be below `acknowledged`. [any]
  [[nodiscard]] std::uint64_t healthyAcknowledged() const { return healthy_acknowledged_.load(); }
  /// Returns true if all connected peers have `event`, which originated on another node. Before the first report,
  /// returns false if the transport promises reports, and true otherwise, because none may ever arrive. [any]
  [[nodiscard]] bool holds(const Identity& event) const;
  /// Records that peers did not confirm this node's event `number` before Appender::waitBriefly timed out. [any]
  void noteOverdue(std::uint64_t number) { overdue_.store(number); }
  /// Returns true while a peer lacks the event that was last passed to `noteOverdue`. Always false if the transport
  /// detects slow peers itself (HealthyPeersAcknowledged). [any]
  [[nodiscard]] bool isLagging() const { return !reports_health_.load() && acknowledged_.load() < overdue_.load(); }
  /// Returns true if this node has peers, but none of them reads its events (ReachChanged). [any]
  [[nodiscard]] bool isCutOff() const { return is_cut_off_.load(); }

 private:
  void subscribe(Bus& bus);
  void notify() const;

  std::atomic<bool> reported_{false};
  std::atomic<bool> reports_health_{false};
  std::atomic<bool> is_cut_off_{false};
  std::atomic<std::uint64_t> acknowledged_{0};
  std::atomic<std::uint64_t> healthy_acknowledged_{0};
  std::atomic<std::uint64_t> overdue_{0};
  mutable std::mutex mutex_;
  /// The version vector of the events that all connected peers have. Guarded by `mutex_`.
  std::optional<std::vector<Identity>> held_;
  std::vector<std::function<void()>> watchers_;
  bool subscribed_ = false;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::publish
