#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "channel/entry.h"
#include "channel/log_holes.h"
#include "channel/runs/run_state.h"
#include "channel/runs/runs.h"

namespace sse::api {

/// Determines which entries of an event log reached readers. The log also contains run marks that all nodes have
/// rejected, so this class applies the nodes' rules for runs again. The journal cannot be asked instead, because it
/// forgets a run long before the log does.
///
/// It keeps the state of each open run, and of the channels whose run has most recently ended or been deleted. Owned
/// by a Scan, and used by one thread at a time.
class RunFilter {
 public:
  /// How many ended or deleted runs are remembered. Only recent ones are needed: a rejected mark was in flight when its
  /// run ended, so it follows the end by seconds at most.
  static constexpr std::size_t kMaxClosed = 16'384;

  explicit RunFilter(const channel::Runs& runs) : runs_(runs) {}

  /// Returns true if the channel's readers receive `entry`. Pass all entries except Edits, in the order of the log.
  [[nodiscard]] bool accepts(const channel::EntryRef& entry);
  /// Returns true if text is missing between the channel's earlier entries and `entry`, which `accepts` has just
  /// passed.
  [[nodiscard]] bool needsGapBefore(const channel::Entry& entry) const { return entry.position() == discontinuity_; }
  /// Returns true if `entry`, which `accepts` has just passed, ends a run that spans holes and has verified them all.
  [[nodiscard]] bool endsVerifiedRun(const channel::Entry& entry) const { return entry.position() == verified_end_; }

 private:
  struct Channel {
    channel::RunState state;
    std::uint64_t closed_at = 0;  ///< position of the End or deletion; 0 while a run is open
  };

  bool acceptsMark(const channel::EntryRef& entry);
  bool acceptsEvent(const channel::Entry& entry);
  void close(const channel::Entry& entry, Channel& channel);

  const channel::Runs& runs_;
  std::map<std::string, Channel, std::less<>> channels_;
  std::deque<std::pair<std::string, std::uint64_t>> closed_;  ///< channel name and `closed_at`, oldest first
  channel::LogHoles holes_;
  std::uint64_t verified_end_ = 0;   ///< position of the newest entry for which `endsVerifiedRun` is true
  std::uint64_t discontinuity_ = 0;  ///< position of the newest entry that needs a gap
};

}  // namespace sse::api
