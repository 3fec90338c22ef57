#include "input/kafka/monitor.h"

#include <chrono>
#include <utility>

#include "sse/messages.h"

namespace sse::kafka {
namespace {

Counter& recordCounter(Host& host, const char* outcome) {
  return host.metrics().counter("sse_kafka_records_total", "records processed, by outcome", {{"outcome", outcome}});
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
      lag_seconds_(host.metrics().gauge("sse_kafka_lag_seconds", "age of the oldest record that is being published")) {}

void Monitor::rejected(const Partition& partition, std::int64_t offset, const std::string& reason) {
  rejected_.add();
  if (host_.loop().now() >= minute_ends_at_) {
    minute_ends_at_ = host_.loop().now() + std::chrono::minutes(1);
    rejections_this_minute_ = 0;
  }
  if (++rejections_this_minute_ > kLoggedRejectionsPerMinute) return;
  auto text = "a record cannot be published and was skipped: " + reason;
  if (rejections_this_minute_ == kLoggedRejectionsPerMinute) text += "; further ones in this minute are only counted";
  host_.log().write(Level::Warning, "kafka-rejected", text,
                    {{"partition", partition.name}, {"offset", std::to_string(offset)}});
  host_.bus().publish(Warned{"kafka-rejected", text, ""});
}

void Monitor::missed(const Partition& partition, std::int64_t offset) {
  const auto expected = std::to_string(partition.missing_from);
  const bool has_expired = offset > partition.missing_from;
  const char* id = has_expired ? "kafka-expired" : "kafka-rewound";
  const auto text = has_expired ? "Kafka deleted offsets " + expected + " to " + std::to_string(offset - 1) +
                                      " before they were read, so their events are lost"
                                : "offset " + expected + " no longer exists, so the partition is read from its start";
  if (has_expired) expired_.add(static_cast<std::uint64_t>(offset - partition.missing_from));
  host_.log().write(Level::Warning, id, text, {{"partition", partition.name}});
  host_.bus().publish(Warned{id, text, partition.name});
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

}  // namespace sse::kafka
