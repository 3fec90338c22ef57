#pragma once

#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <vector>

#include "input/kafka/assignment.h"
#include "input/kafka/batch.h"
#include "input/kafka/config.h"
#include "input/kafka/consumer.h"
#include "input/kafka/monitor.h"
#include "input/kafka/partition.h"
#include "input/kafka/survey.h"
#include "input/kafka/table_guard.h"
#include "shared/lifetime.h"
#include "sse/host.h"

namespace sse::kafka {

/// Reads this node's partitions one batch at a time: read, publish, commit. Owned by the plugin. [control]
///
/// Invariants:
/// - It commits an offset only if every earlier record is rejected, or is published and stored beyond this node.
/// - It returns its partitions to the group only while no publish is in flight.
/// - It publishes only while it has a *lease*: Kafka has accepted a commit that was sent less than half a session
///   timeout ago. No other node can own the partitions within that time, even if this process was suspended.
class Reader {
 public:
  static constexpr std::size_t kBatchBytes = std::size_t{4} << 20U;
  static constexpr Duration kTick{250};  ///< interval between retries, and between updates of the metrics

  /// Joins the group when the node is ready.
  Reader(Host& host, Config config, std::shared_ptr<Consumer> consumer);
  ~Reader();
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  /// Commits and leaves the group once no publish is in flight. Then joins again with `successor`, unless it is null.
  void replaceConsumer(std::shared_ptr<Consumer> successor);
  /// Becomes ready when the most recent consumer has left the group.
  [[nodiscard]] std::shared_future<void> closed() const { return closed_; }
  /// True from a failed connection or request until Kafka has accepted one.
  [[nodiscard]] bool isFailing() const { return monitor_.hasFailed(); }
  /// True if the consumer has had a fatal error, and it is time to call `replaceConsumer`.
  [[nodiscard]] bool needsConsumer() const { return now() >= replace_at_; }

 private:
  void join();
  void step();
  void handle(rd_kafka_event_t* event);
  void handleCommit(rd_kafka_resp_err_t error);
  void checkFatalError();
  void fetchOffsets(const std::shared_ptr<Assignment>& assignment);
  void assign(const Assignment& assignment);
  [[nodiscard]] bool hasLostValues(const PartitionId& id, const Consumer::Commit& commit) const;
  void release();
  /// Fills the empty batch. Returns true if more messages may be waiting.
  bool read();
  void handle(const rd_kafka_message_t& message);
  void checkHole(const PartitionId& id, Partition& partition);
  void restartAt(Partition& partition, std::int64_t offset);
  void addRecord(const PartitionId& id, Partition& partition, const rd_kafka_message_t& message);
  void markSafe();
  void commit();
  void tick();
  void updateMetrics();
  void queryEnds();
  void startSurvey();
  void applySurvey(const Survey& survey);
  [[nodiscard]] Clock::time_point now() const { return host_.loop().now(); }

  Host& host_;
  const Config config_;
  std::shared_ptr<Consumer> consumer_;  ///< null once the node has left the group
  std::shared_ptr<Consumer> successor_;
  std::shared_future<void> closed_;
  Partitions partitions_;
  Monitor monitor_;
  TableGuard tables_;
  Batch batch_;
  Record record_{};                    ///< the record being converted; a member so that its buffers are reused
  std::optional<Lifetime> assigning_;  ///< exists while the offsets of a new assignment are being fetched
  std::optional<Lifetime> querying_ends_;
  std::optional<Lifetime> surveying_;
  bool is_node_ready_ = false;
  bool is_cut_off_ = false;  ///< this node is cut off from its peers, so committed offsets must not advance
  bool has_log_ = false;     ///< the transport is persistent
  bool is_revoked_ = false;  ///< a rebalance is waiting for this node to release its partitions
  bool is_leaving_ = false;
  bool has_progress_ = false;  ///< an offset to commit (Partition::safe) has changed since the last commit
  int pending_commits_ = 0;
  Clock::time_point commit_sent_at_ = Clock::time_point::min();
  Clock::time_point lease_ends_at_ = Clock::time_point::min();
  Clock::time_point retry_at_ = Clock::time_point::min();
  Clock::time_point tick_due_at_ = Clock::time_point::min();
  Clock::time_point survey_due_at_ = Clock::time_point::min();
  Clock::time_point replace_at_ = Clock::time_point::max();
  std::vector<Registration> subscriptions_;
  Registration wakeup_;
  Registration timer_;
  Registration offsets_retry_;
};

}  // namespace sse::kafka
