#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "archive/record.h"

namespace sse::archive {

/// Determines which records of a file an import writes. That is known only at the end of the file, because a later
/// record can *cancel* earlier ones, which excludes them from the import. A channel's records are cancelled up to:
/// - its deletion;
/// - the end of a run that has expired, or that lacks its start or has a gap;
/// - the end of a run that an ordinary event follows, which shows that the cluster had forgotten the run;
/// - the end of the file, if its run is still open.
///
/// It needs memory for each channel with a run or a deletion, but not for each event. Used by one thread at a time.
class Inventory {
 public:
  struct Counts {
    std::uint64_t events = 0;  ///< including the chunks of runs, and cancelled events
    std::uint64_t values = 0;
    std::uint64_t finished_runs = 0;
    std::uint64_t incomplete_runs = 0;  ///< runs that ended, but lack their start or have a gap
    std::uint64_t expired_runs = 0;
  };

  /// Runs whose `ttl` has passed at the Unix time `now_ms` count as expired.
  explicit Inventory(std::int64_t now_ms) : now_ms_(now_ms) {}

  /// Adds the file's next record. Records are numbered from 1.
  void add(const Record& record);

  [[nodiscard]] const Counts& counts() const { return counts_; }
  /// Returns the channels whose run has not ended, sorted by name.
  [[nodiscard]] std::vector<std::string> openRuns() const;
  /// Returns true if the End of the channel's open run may have been lost: a Gap record that applies to all channels
  /// follows the run's newest record.
  [[nodiscard]] bool mayHaveEndedInGap(const std::string& channel) const;
  /// Returns true if the history record with this number is cancelled for `channel`. Requires all records to be added.
  [[nodiscard]] bool isCancelled(std::uint64_t number, const std::string& channel) const;
  /// Returns true if the channel's history ends with a run that is imported. Requires all records to be added.
  [[nodiscard]] bool hasFinishedRun(const std::string& channel) const;

 private:
  struct Channel {
    std::uint64_t cancelled_upto = 0;
    bool is_open = false;
    std::uint64_t start = 0;  ///< record number of the open run's start; 0 if missing or followed by a gap
    std::uint32_t ttl_ms = 0;
    std::uint64_t end = 0;         ///< record number of the newest run's end, if that run is complete and unexpired
    std::uint64_t last_chunk = 0;  ///< record number of the open run's newest chunk
  };

  void addEvent(const Record& event);
  void endRun(Channel& channel, const Record& end);

  const std::int64_t now_ms_;
  std::uint64_t number_ = 0;
  std::uint64_t last_gap_ = 0;  ///< number of the last Gap record that applies to all channels
  std::unordered_map<std::string, Channel> channels_;
  Counts counts_;
};

}  // namespace sse::archive
