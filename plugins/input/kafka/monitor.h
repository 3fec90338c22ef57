#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "input/kafka/partition.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::kafka {

/// The plugin's metrics, warnings in /status, and rate-limited log lines. Owned by the Reader. [control]
class Monitor {
 public:
  static constexpr std::size_t kLoggedRejectionsPerMinute = 100;

  explicit Monitor(Host& host);

  void published() { published_.add(); }
  void skipped() { skipped_.add(); }
  void rejected(const Partition& partition, std::int64_t offset, const std::string& reason);
  /// Kafka has deleted these offsets before they were read.
  void expired(const Partition& partition, Partition::Hole offsets);
  /// The records before `partition.next` are not the ones that were read, so reading continues at `offset`.
  void rewound(const Partition& partition, std::int64_t offset);

  /// The cluster cannot accept events. The warning lasts until `resumed`.
  void paused(const std::string& reason);
  void resumed();
  /// A connection or request has failed. The warning lasts until `recovered`, or for two minutes.
  void failed(const std::string& reason);
  void recovered();
  [[nodiscard]] bool hasFailed() const { return has_failed_; }
  /// A topic does not exist, or cannot be read.
  void topicFailed(const std::string& reason);
  /// The consumer is permanently unusable.
  void consumerFailed(const std::string& reason);

  void setProgress(std::size_t partitions, std::int64_t lag_records, std::int64_t lag_seconds);
  /// Warns that `partition` does not advance. Null ends the warning.
  void setStalled(const Partition* partition);
  /// Warns about each topic in `faults`, until a later call leaves it out.
  void setTables(const std::map<PartitionId, TableFault>& faults, std::size_t loading_keys);

 private:
  /// Always warns in /status, and logs unless `next_log` is in the future.
  void warn(const char* id, const std::string& text, Clock::time_point& next_log);

  Host& host_;
  Counter& published_;
  Counter& rejected_;
  Counter& skipped_;
  Counter& expired_;
  Gauge& partitions_;
  Gauge& lag_records_;
  Gauge& lag_seconds_;
  Gauge& suspect_partitions_;
  Gauge& loading_keys_;
  StandingWarnings standing_;
  std::map<std::string, TableFault> table_faults_;  ///< by topic
  bool is_stalled_ = false;
  StandingWarnings pause_warning_;
  bool is_paused_ = false;
  bool has_failed_ = false;
  std::size_t rejections_this_minute_ = 0;
  Clock::time_point minute_ends_at_ = Clock::time_point::min();
  Clock::time_point next_failure_log_ = Clock::time_point::min();
  Clock::time_point next_topic_log_ = Clock::time_point::min();
};

}  // namespace sse::kafka
