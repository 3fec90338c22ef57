#include "input/kafka/record_event.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>

#include "input/kafka/record_format.h"
#include "sse/values.h"

namespace sse::kafka {
namespace {

std::string_view bytesOf(const void* bytes, std::size_t size) {
  return bytes == nullptr ? std::string_view() : std::string_view(static_cast<const char*>(bytes), size);
}

/// Returns the last header with this name, or an empty string.
std::string_view headerOf(const rd_kafka_message_t& record, const char* name) {
  rd_kafka_headers_t* headers = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  if (rd_kafka_message_headers(&record, &headers) == RD_KAFKA_RESP_ERR_NO_ERROR) {
    rd_kafka_header_get_last(headers, name, &value, &size);
  }
  return bytesOf(value, size);
}

}  // namespace

Result<void> convert(const rd_kafka_message_t& record, const Config& config, Publication& event) {
  auto channel = config.channel.expand([&record](ChannelTemplate::Field field, const std::string& header) {
    if (field == ChannelTemplate::Field::Topic) return std::string_view(rd_kafka_topic_name(record.rkt));
    return field == ChannelTemplate::Field::Key ? bytesOf(record.key, record.key_len)
                                                : headerOf(record, header.c_str());
  });
  if (!channel) return channel.error();
  if (record.payload == nullptr) {
    event.event = kRemovalEvent;
    // A raw key may not be UTF-8, for which `dump` would throw by default. The node rejects such a channel.
    event.data = nlohmann::json{{"channel", *channel}}.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  } else {
    event.event = config.event_header.empty() ? std::string_view() : headerOf(record, config.event_header.c_str());
    const auto data = stripFraming(bytesOf(record.payload, record.len), !headerOf(record, "__value_schema_id").empty());
    if (!data) return invalid("value: " + data.error().text);
    event.data = *data;
  }
  event.channels.resize(1);
  event.channels.front() = std::move(*channel);
  return {};
}

}  // namespace sse::kafka
