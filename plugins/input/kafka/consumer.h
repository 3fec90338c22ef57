#pragma once

#include <cstdint>
#include <future>
#include <librdkafka/rdkafka.h>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "input/kafka/config.h"
#include "input/kafka/inspector.h"
#include "input/kafka/partition.h"
#include "sse/result.h"

namespace sse::kafka {

/// A librdkafka consumer for an event loop. Shared by the Reader and its calls on worker threads. The `query`
/// methods block; all others are for the control thread.
///
/// Records and group events have separate queues. The Reader can therefore stop reading records for any length of time
/// and still stay in the group. librdkafka stops fetching when the record queue is full.
class Consumer {
 public:
  using Event = std::unique_ptr<rd_kafka_event_t, void (*)(rd_kafka_event_t*)>;
  using Message = std::unique_ptr<rd_kafka_message_t, void (*)(rd_kafka_message_t*)>;
  struct Commit {
    std::int64_t offset;  ///< negative if the consumer group has not committed an offset
    std::string metadata;
  };
  using Commits = std::map<PartitionId, Commit>;
  /// An offset is negative if it is unknown.
  struct Watermarks {
    std::int64_t start = -1;
    std::int64_t end = -1;
  };

  /// Creates a consumer. Leaving the consumer group can take long if the brokers are unreachable, so releasing the last
  /// shared_ptr destroys the consumer on a separate thread. The future from `closed` becomes ready when that is done.
  static Result<std::shared_ptr<Consumer>> create(const std::vector<Property>& properties);
  [[nodiscard]] std::shared_future<void> closed() const { return closed_; }

  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  /// Becomes readable when one of the queues is no longer empty. Call `resetWakeup` before reading them.
  [[nodiscard]] int wakeupFd() const { return wakeup_fd_; }
  void resetWakeup() const;
  /// Returns the next rebalance, commit result, error or log line, or null.
  Event nextEvent();
  /// Returns the next record, end of a partition or error of a partition, or null.
  Message nextMessage();

  /// Joins the group.
  Result<void> subscribe(const std::vector<std::string>& topics);
  /// Reads these partitions, each from its `next` offset, and discards all prefetched records.
  /// Call it only once per rebalance: librdkafka aborts the process if it has to stop a partition that is stopping.
  void assign(const Partitions& partitions);
  /// Routes the partitions' messages to `nextMessage`. Call it regularly: when `assign` restarts a partition,
  /// librdkafka removes the route at some later time.
  void route(const Partitions& partitions);
  /// Continues at offset 0, and discards the prefetched records. The partition must have delivered a message.
  void rewind(const PartitionId& partition);
  /// Completes the revocation of all partitions.
  void unassign();
  /// True if the group has expelled this member, which therefore cannot commit.
  [[nodiscard]] bool isAssignmentLost() const { return rd_kafka_assignment_lost(handle_) != 0; }
  /// Returns the error that has made this consumer permanently unusable, if there is one.
  [[nodiscard]] std::optional<std::string> fatalError() const;
  /// Commits each partition's Partition::safe, the offset before which no record is needed again. Returns true if a
  /// commit was sent, in which case `nextEvent` later returns its result. See CommitMetadata for `epoch`.
  bool commit(const Partitions& partitions, std::string_view epoch);
  /// Fetches the group's offsets. Blocks for up to five seconds. [any]
  [[nodiscard]] Result<Commits> queryCommits(const std::vector<PartitionId>& partitions) const;
  /// Uses a second client, because on the consumer's connections each query would wait behind an idle fetch. [any]
  [[nodiscard]] Inspector inspector() const { return Inspector(query_handle_); }
  /// Like Inspector::offsetsAt, but on the connections that fetch the records. [any]
  [[nodiscard]] Positions queryOffsets(const Positions& times) const { return Inspector(handle_).offsetsAt(times); }
  /// Returns the partition's range of offsets as of the last fetch.
  [[nodiscard]] Watermarks watermarks(const PartitionId& partition) const;

 private:
  Consumer(rd_kafka_t* handle, rd_kafka_t* query_handle, int wakeup_fd);
  ~Consumer();

  rd_kafka_t* const handle_;
  rd_kafka_t* const query_handle_;
  const int wakeup_fd_;
  rd_kafka_queue_t* const events_;
  rd_kafka_queue_t* const messages_;
  std::promise<void> close_;
  const std::shared_future<void> closed_ = close_.get_future();
};

}  // namespace sse::kafka
