#include "input/kafka/monitor.h"

#include <chrono>
#include <utility>

#include "sse/messages.h"

namespace sse::kafka {
namespace {

Counter& recordCounter(Host& host, const char* outcome) {
  return host.metrics().counter("sse_kafka_records_total", "records processed, by outcome", {{"outcome", outcome}});
}

const char* causeOf(TableFault fault) {
  switch (fault) {
    case TableFault::MovedKeys:
      return "keys can have records in several partitions, as happens when partitions are added";
    case TableFault::Rewound: return "the topic was recreated or has lost records";
    case TableFault::ExpiredRecords: return "records expired before they were read";
    case TableFault::ExpiredTombstones:
      return "the nodes were behind by more than delete.retention.ms, and may have missed tombstones";
    case TableFault::LeftoverValues:
      return "it already had values when the group started without offsets, as happens with a new kafka.group, a "
             "recreated topic or expired offsets";
    case TableFault::None: break;
  }
  return "a newer node has reported a problem";
}

}  // namespace

Monitor::Monitor(Host& host)
    : host_(host),
      published_(recordCounter(host, "published")),
      rejected_(recordCounter(host, "rejected")),
      skipped_(recordCounter(host, "skipped")),
      expired_(host.metrics().counter("sse_kafka_expired_records_total",
                                      "offsets that Kafka deleted before they were read")),
      partitions_(host.metrics().gauge("sse_kafka_partitions", "partitions assigned to this node")),
      lag_records_(host.metrics().gauge("sse_kafka_lag_records",
                                        "offsets in this node's partitions that have not been published yet")),
      lag_seconds_(
          host.metrics().gauge("sse_kafka_lag_seconds",
                               "age of the oldest record that is being published, or duration of the longest stall")),
      suspect_partitions_(host.metrics().gauge("sse_kafka_suspect_partitions",
                                               "partitions whose live table may differ from the topic")),
      loading_keys_(host.metrics().gauge("sse_kafka_loading_keys", "keys that are tracked while live tables load")) {}

void Monitor::rejected(const Partition& partition, std::int64_t offset, const std::string& reason) {
  rejected_.add();
  if (host_.loop().now() >= minute_ends_at_) {
    minute_ends_at_ = host_.loop().now() + std::chrono::minutes(1);
    rejections_this_minute_ = 0;
  }
  if (++rejections_this_minute_ > kLoggedRejectionsPerMinute) return;
  auto text = "a record cannot be published and was skipped: " + reason;
  if (reason.ends_with("expected UTF-8")) text += "; binary formats such as Avro and Protobuf are not decoded";
  if (rejections_this_minute_ == kLoggedRejectionsPerMinute) text += "; further ones in this minute are only counted";
  host_.log().write(Level::Warning, "kafka-rejected", text,
                    {{"partition", partition.name}, {"offset", std::to_string(offset)}});
  host_.bus().publish(Warned{"kafka-rejected", text, ""});
}

void Monitor::expired(const Partition& partition, Partition::Hole offsets) {
  expired_.add(static_cast<std::uint64_t>(offsets.to - offsets.from));
  const auto text = "Kafka deleted offsets " + std::to_string(offsets.from) + " to " + std::to_string(offsets.to - 1) +
                    " before they were read, so their events are lost";
  host_.log().write(Level::Warning, "kafka-expired", text, {{"partition", partition.name}});
  host_.bus().publish(Warned{"kafka-expired", text, partition.name});
}

void Monitor::rewound(const Partition& partition, std::int64_t offset) {
  const auto text = "the topic was recreated or has lost records, so reading continues at offset " +
                    std::to_string(offset) + " instead of " + std::to_string(partition.next);
  host_.log().write(Level::Warning, "kafka-rewound", text, {{"partition", partition.name}});
  host_.bus().publish(Warned{"kafka-rewound", text, partition.name});
}

void Monitor::paused(const std::string& reason) {
  if (std::exchange(is_paused_, true)) return;
  const auto text = "records are waiting in Kafka, because the node cannot publish them yet: " + reason;
  host_.log().write(Level::Warning, "kafka-paused", text);
  pause_warning_.tell(host_, {"kafka-paused", text, ""});
}

void Monitor::resumed() {
  is_paused_ = false;
  pause_warning_.clear();
}

void Monitor::failed(const std::string& reason) {
  has_failed_ = true;
  warn("kafka-unavailable", "a request to Kafka failed and will be retried: " + reason, next_failure_log_);
}

void Monitor::recovered() {
  if (std::exchange(has_failed_, false)) host_.bus().publish(WarningEnded{"kafka-unavailable", ""});
}

void Monitor::topicFailed(const std::string& reason) {
  warn("kafka-topic", "a topic cannot be read: " + reason, next_topic_log_);
}

void Monitor::consumerFailed(const std::string& reason) {
  const auto text = "the Kafka client has failed, and will be replaced after kafka.session_timeout: " + reason;
  host_.log().write(Level::Warning, "kafka-fatal", text);
  host_.bus().publish(Warned{"kafka-fatal", text, ""});
}

void Monitor::warn(const char* id, const std::string& text, Clock::time_point& next_log) {
  host_.bus().publish(Warned{id, text, ""});
  if (host_.loop().now() < next_log) return;
  next_log = host_.loop().now() + std::chrono::seconds(10);
  host_.log().write(Level::Warning, id, text);
}

void Monitor::setProgress(std::size_t partitions, std::int64_t lag_records, std::int64_t lag_seconds) {
  partitions_.set(static_cast<std::int64_t>(partitions));
  lag_records_.set(lag_records);
  lag_seconds_.set(lag_seconds);
}

void Monitor::setStalled(const Partition* partition) {
  if (is_stalled_ == (partition != nullptr)) return;
  is_stalled_ = partition != nullptr;
  if (partition == nullptr) return standing_.withdraw("kafka-stalled", "");
  const auto text =
      "partition " + partition->name +
      " does not advance; look for an open transaction, an unreachable leader, or a backlog in other partitions";
  host_.log().write(Level::Warning, "kafka-stalled", text);
  standing_.tell(host_, {"kafka-stalled", text, ""});
}

void Monitor::setTables(const std::map<PartitionId, TableFault>& faults, std::size_t loading_keys) {
  suspect_partitions_.set(static_cast<std::int64_t>(faults.size()));
  loading_keys_.set(static_cast<std::int64_t>(loading_keys));
  const auto previous = std::exchange(table_faults_, {});
  for (const auto& [id, fault] : faults) table_faults_.emplace(id.topic, fault);
  for (const auto& [topic, fault] : previous) {
    if (!table_faults_.contains(topic)) standing_.withdraw("kafka-table", topic);
  }
  for (const auto& [topic, fault] : table_faults_) {
    if (previous.contains(topic) && previous.at(topic) == fault) continue;
    const auto text = std::string("the live table may differ from its topic, because ") + causeOf(fault) +
                      "; see docs/kafka.md#repair-a-table";
    host_.log().write(Level::Warning, "kafka-table", text, {{"topic", topic}});
    standing_.tell(host_, {"kafka-table", text, topic});
  }
}

}  // namespace sse::kafka
