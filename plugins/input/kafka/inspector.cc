#include "input/kafka/inspector.h"

#include <cstddef>
#include <map>
#include <span>

#include "input/kafka/partition_list.h"
#include "sse/units.h"

namespace sse::kafka {
namespace {

/// Returns the settings in a DescribeConfigs response. There are none if the request failed or `response` is null.
std::map<std::string, std::string> topicSettings(rd_kafka_event_t* response) {
  std::map<std::string, std::string> settings;
  if (response == nullptr || rd_kafka_event_error(response) != RD_KAFKA_RESP_ERR_NO_ERROR) return settings;
  std::size_t count = 0;
  const auto** topics = rd_kafka_DescribeConfigs_result_resources(response, &count);
  if (count == 0) return settings;
  const auto** entries = rd_kafka_ConfigResource_configs(*topics, &count);
  for (const auto* entry : std::span(entries, count)) {
    if (const char* value = rd_kafka_ConfigEntry_value(entry)) settings[rd_kafka_ConfigEntry_name(entry)] = value;
  }
  return settings;
}

}  // namespace

Positions Inspector::offsetsAt(const Positions& times) const {
  Positions offsets;
  const auto list = newList();
  for (const auto& [id, time] : times) addTo(list, id).offset = time;
  if (rd_kafka_offsets_for_times(client_, list.get(), kTimeoutMs) != RD_KAFKA_RESP_ERR_NO_ERROR) return offsets;
  for (const auto& entry : entriesOf(*list)) {
    const PartitionId id{entry.topic, entry.partition};
    // librdkafka leaves the entry of a partition without a leader unchanged.
    if (entry.err == RD_KAFKA_RESP_ERR_NO_ERROR && entry.offset != times.at(id)) offsets[id] = entry.offset;
  }
  return offsets;
}

Result<std::int32_t> Inspector::partitionCount(const std::string& topic) const {
  auto* handle = rd_kafka_topic_new(client_, topic.c_str(), nullptr);
  if (handle == nullptr) return 0;
  const rd_kafka_metadata_t* metadata = nullptr;
  const auto error = rd_kafka_metadata(client_, 0, handle, &metadata, kTimeoutMs);
  rd_kafka_topic_destroy(handle);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    return Error{Code::Unavailable, "cannot fetch the partitions of " + topic + ": " + rd_kafka_err2str(error)};
  }
  const auto count = metadata->topic_cnt == 1 ? metadata->topics->partition_cnt : 0;
  rd_kafka_metadata_destroy(metadata);
  return count;
}

Result<std::optional<std::int64_t>> Inspector::tombstoneRetentionMs(const std::string& topic) const {
  constexpr std::int64_t kOneDayMs = 86'400'000;
  auto* resource = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str());
  auto* options = rd_kafka_AdminOptions_new(client_, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS);
  rd_kafka_AdminOptions_set_request_timeout(options, kTimeoutMs, nullptr, 0);
  auto* queue = rd_kafka_queue_new(client_);
  rd_kafka_DescribeConfigs(client_, &resource, 1, options, queue);
  auto* response = rd_kafka_queue_poll(queue, kTimeoutMs);
  const auto error = response == nullptr ? RD_KAFKA_RESP_ERR__TIMED_OUT : rd_kafka_event_error(response);
  auto settings = topicSettings(response);
  rd_kafka_event_destroy(response);
  rd_kafka_queue_destroy(queue);
  rd_kafka_AdminOptions_destroy(options);
  rd_kafka_ConfigResource_destroy(resource);
  // Negative errors come from librdkafka, not from a broker.
  if (error < RD_KAFKA_RESP_ERR_NO_ERROR && error != RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE) {
    return Error{Code::Unavailable, "cannot fetch the settings of " + topic + ": " + rd_kafka_err2str(error)};
  }
  if (settings["cleanup.policy"] == "delete") return std::optional<std::int64_t>();
  return std::optional(parseNumber<std::int64_t>(settings["delete.retention.ms"]).value_or(kOneDayMs));
}

}  // namespace sse::kafka
