#include "bench/redis_streams.h"

#include <algorithm>
#include <stdexcept>
#include <string>

#include "bench/batch_publisher.h"
#include "bench/log_cluster.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kFillPipeline = 1'000;

std::string_view replyLine(LineSocket& socket) {
  const auto line = socket.line();
  if (line.starts_with('-')) throw std::runtime_error("redis: " + std::string(line));
  return line;
}

/// Reads the reply of XADD, which is a length and an entry ID.
void skipEntryId(LineSocket& socket) {
  replyLine(socket);
  replyLine(socket);
}

/// Reads a reply that ends with the data of one event.
void expectEvent(LineSocket& socket, uint64_t number) {
  auto line = replyLine(socket);
  while (line.find(kMarker) == std::string_view::npos) line = replyLine(socket);
  if (line != dataOf(number, kLogEventBytes)) {
    throw std::runtime_error("redis: expected event " + std::to_string(number) + ", got: " + std::string(line));
  }
}

}  // namespace

std::string encodeRedisCommand(std::initializer_list<std::string_view> words) {
  std::string command = "*";
  command.append(std::to_string(words.size())).append("\r\n");
  for (const auto word : words) {
    command.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
  }
  return command;
}

RedisStreams::RedisStreams(size_t channels, uint64_t log_bytes)
    : channels_(channels),
      max_length_(std::max<uint64_t>(1, log_bytes / (kLogEventBytes * channels))),
      redis_(startRedis()),
      writer_(redis_->port()),
      reader_(redis_->port()) {
  while (sweeps_ < max_length_) sweep(kFillPipeline);
  blockReader();
}

uint64_t RedisStreams::sweep(size_t batch_events) {
  const std::string data = dataOf(sweeps_++, kLogEventBytes);
  const std::string max_length = std::to_string(max_length_);
  for (size_t first = 0; first < channels_; first += batch_events) {
    const size_t end = std::min(first + batch_events, channels_);
    std::string pipeline;
    for (size_t channel = first; channel < end; ++channel) {
      const std::string key = "user/" + std::to_string(channel);
      pipeline += encodeRedisCommand({"XADD", key, "MAXLEN", max_length, "*", "data", data});
    }
    writer_.send(pipeline);
    for (size_t channel = first; channel < end; ++channel) skipEntryId(writer_);
  }
  return channels_;
}

void RedisStreams::blockReader() {
  reader_.send(encodeRedisCommand({"XREAD", "BLOCK", "0", "STREAMS", "single", std::to_string(delivered_) + "-0"}));
}

uint32_t RedisStreams::deliverOne() {
  const uint64_t number = ++delivered_;
  const std::string command =
      encodeRedisCommand({"XADD", "single", "MAXLEN", std::to_string(max_length_), std::to_string(number) + "-0",
                          "data", dataOf(number, kLogEventBytes)});
  const int64_t sent = nowNs();
  writer_.send(command);
  expectEvent(reader_, number);
  const auto latency_us = static_cast<uint32_t>((nowNs() - sent) / 1'000);
  skipEntryId(writer_);
  blockReader();
  return latency_us;
}

void RedisStreams::verify() {
  writer_.send(encodeRedisCommand({"XREVRANGE", "user/" + std::to_string(channels_ - 1), "+", "-", "COUNT", "1"}));
  expectEvent(writer_, sweeps_ - 1);
}

Usage RedisStreams::usage() const { return {.redis_us = static_cast<double>(redis_->process().cpuNs()) / 1e3}; }

}  // namespace sse::bench
