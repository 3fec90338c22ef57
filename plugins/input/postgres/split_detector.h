#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>

#include "input/postgres/statements.h"
#include "sse/event.h"

namespace sse::postgres {

/// Detects a *split*: this node is not connected to the *holder*, the one node that has the lease for reading the
/// outbox table. Only the holder publishes rows, so this node's subscribers would then miss those events. Owned by the
/// Inspector. Does no I/O. [control]
///
/// With a persistent transport, two nodes are connected if they follow the same epoch of the event log. Otherwise they
/// are connected if they have had a link, or if events of the one have reached the other.
///
/// A holder that was connected once is never reported, because other warnings cover network partitions and failovers.
class SplitDetector {
 public:
  /// How many lease renewals must be observed before a split is reported. Renewals prove that the holder is running,
  /// whereas the lease itself stays valid for a while after a crash.
  static constexpr int kRenewals = 2;
  static constexpr std::size_t kMaxLinked = 1024;

  /// `has_events_of` returns whether the journal knows the given epoch.
  SplitDetector(Tag own, std::function<bool(const std::string& epoch)> has_events_of);

  void followLog(Tag epoch) { log_ = text(epoch); }
  void addLink(Tag peer);

  /// The epoch of this node's event log. Empty without a persistent transport.
  [[nodiscard]] const std::string& log() const { return log_; }

  /// Call this for each result of Statements::inspect. `until` is the lease's expiry time. Returns true on a split.
  bool observe(const Holder& holder, const std::string& until);

 private:
  [[nodiscard]] bool isConnected(const Holder& holder) const;

  const std::string own_;
  const std::function<bool(const std::string&)> has_events_of_;
  std::string log_;
  std::deque<std::string> linked_;  ///< the processes that this node has had a link to, oldest first
  std::string process_;             ///< the holder at the last inspection, which the members below describe
  std::string until_;
  bool was_connected_ = false;
  int renewals_ = 0;
};

}  // namespace sse::postgres
