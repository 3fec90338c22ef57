#include "bench/batch_publisher.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <stdexcept>

#include "bench/bearer.h"
#include "bench/line_socket.h"
#include "bench/publisher.h"

namespace sse::bench {

namespace {

constexpr int kResponseTimeoutMs = 30'000;
constexpr size_t kFillBatchEvents = 1'000;
constexpr size_t kSampledChannels = 20;
/// A prime, so that consecutive events go to channels that are far apart in an index.
constexpr size_t kChannelStride = 7'919;
/// An event takes at most this many times the size of its data in a log, including keys and indexes.
constexpr uint64_t kMaxStorageFactor = 5;

std::string channelName(size_t index) { return "user/" + std::to_string(index); }

/// A series of events with the same data.
struct Series {
  size_t events;
  size_t channels;
  uint64_t number;
  std::string headers = {};
};

std::string batchRequest(const Series& series, size_t first, const BatchShape& shape) {
  const std::string line_end = R"(","data":)" + dataOf(series.number, kLogEventBytes) + "}\n";
  std::string body;
  for (size_t event = first; event < std::min(first + shape.events, series.events); ++event) {
    body.append(R"({"channel":")").append(channelName(event * kChannelStride % series.channels)).append(line_end);
  }
  std::string request = "POST /publish HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n";
  if (shape.has_keys) {
    request += "Idempotency-Key: " + std::to_string(series.number) + "-" + std::to_string(first) + "\r\n";
  }
  return request + series.headers + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

void publishSeries(const std::vector<uint16_t>& ports, const Series& series, const BatchShape& shape) {
  Poller poller;
  std::deque<Publisher> connections;
  size_t next_event = 0;
  size_t in_flight = 0;
  const auto send_next = [&](Publisher& connection) {
    if (next_event >= series.events) return;
    connection.send(batchRequest(series, next_event, shape), 1);
    next_event += shape.events;
    ++in_flight;
  };
  for (size_t index = 0; index < ports.size() * shape.connections_per_node; ++index) {
    Publisher& connection = connections.emplace_back(poller, ports[index % ports.size()]);
    connection.onAnswers([&in_flight, &send_next, &connection](uint64_t) {
      --in_flight;
      send_next(connection);
    });
    send_next(connection);
  }
  if (!poller.until([&] { return in_flight == 0; }, [&] { return next_event - in_flight; }, kResponseTimeoutMs)) {
    throw std::runtime_error("publish: timed out waiting for the response to a batch");
  }
}

}  // namespace

uint64_t BatchPublisher::sweep(const std::vector<uint16_t>& ports, const BatchShape& shape) {
  publishSeries(ports, {.events = channels_, .channels = channels_, .number = sweeps_++}, shape);
  return channels_;
}

void BatchPublisher::fill(const std::vector<uint16_t>& ports, uint64_t bytes, bool has_keys) {
  for (uint64_t left = sweepsFor(bytes); left > 0; --left) {
    sweep(ports, {.events = kFillBatchEvents, .has_keys = has_keys});
  }
}

uint64_t BatchPublisher::verify(uint16_t port, uint64_t log_bytes) const {
  std::vector<uint64_t> first_numbers(kSampledChannels);
  for (size_t sample = 0; sample < kSampledChannels; ++sample) {
    const size_t position = sample * channels_ / kSampledChannels + sample;
    first_numbers[sample] = readBack(port, channelName(position * kChannelStride % channels_), sweeps_);
  }
  // Eviction stops somewhere inside a sweep, and may advance between two reads.
  const auto [lowest, highest] = std::ranges::minmax(first_numbers);
  if (highest > lowest + 2) {
    throw std::runtime_error("read back: expected all channels to start at about event " + std::to_string(lowest) +
                             ", but one starts at " + std::to_string(highest));
  }
  if (highest == 0) throw std::runtime_error("read back: expected a full log, but no event has been evicted");
  const uint64_t retained = (sweeps_ - highest) * channels_;
  if (retained * kLogEventBytes * kMaxStorageFactor < log_bytes) {
    throw std::runtime_error("read back: a log of " + std::to_string(log_bytes) + " bytes retains only " +
                             std::to_string(retained) + " events");
  }
  return retained;
}

void fillLog(const Server& node, uint64_t log_bytes, size_t channels) {
  Series series{.events = log_bytes / kLogEventBytes + 1, .channels = channels, .number = 0};
  if (node.kind() == ServerKind::Hub) {
    series.headers = "Authorization: Bearer " + bearerToken() + "\r\n";
  }
  publishSeries({node.port()}, series, {.events = kFillBatchEvents});
}

std::unique_ptr<Server> storingWithFullLog(const Server& model, uint64_t log_bytes, size_t channels) {
  auto server = model.storing({"--disk.max_size", sizeOption(log_bytes)});
  if (isSseCluster(server->kind())) fillLog(*server, log_bytes, channels);
  return server;
}

std::string sizeOption(uint64_t bytes) { return std::to_string(bytes / 1024) + "KiB"; }

uint64_t readBack(uint16_t port, const std::string& channel, uint64_t end) {
  LineSocket socket(port);
  socket.send("GET /subscribe/" + channel + "?last_event_id=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n");
  const auto failure = [&](const std::string& expected, std::string_view found) {
    return std::runtime_error("read back " + channel + ": expected " + expected + ", got: " + std::string(found));
  };
  if (const auto status = socket.line(); !status.starts_with("HTTP/1.1 200")) throw failure("200", status);
  std::optional<uint64_t> first;
  for (uint64_t next = 0; next < end;) {
    const auto line = socket.line();
    if (first && line == "event: gap") throw failure("event " + std::to_string(next), line);
    const size_t marker = line.find(kMarker);
    if (marker == std::string_view::npos) continue;
    if (!first) first = next = std::stoull(std::string(line.substr(marker + 1)));
    if (line != "data: " + dataOf(next, kLogEventBytes)) throw failure("event " + std::to_string(next), line);
    ++next;
  }
  return first.value_or(0);
}

}  // namespace sse::bench
