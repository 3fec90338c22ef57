#include "bench/log_cluster.h"

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "bench/batch_publisher.h"
#include "bench/line_socket.h"

namespace sse::bench {

namespace {

constexpr useconds_t kPollUs = 10'000;

std::string redisCommand(const EngineServer& redis, const std::string& command) {
  LineSocket socket(redis.port());
  socket.send(command + "\r\n");
  return std::string(socket.line());
}

/// Starts Redis from the snapshot in `folder`, if there is one, and waits until it is loaded.
std::unique_ptr<EngineServer> startRedisFromSnapshot(const std::string& folder) {
  const std::vector<std::string> options{"--appendonly", "no", "--rdbcompression", "no", "--dir", folder};
  auto redis = std::make_unique<EngineServer>(Engine::Redis, clientCpu(), "no", nullptr, options);
  while (redisCommand(*redis, "DBSIZE").starts_with("-LOADING")) usleep(kPollUs);
  return redis;
}

}  // namespace

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

bool supportsRedisBatches(const Server& model) {
  const TemporaryFolder folder;
  const std::string output = folder.path() + "/options";
  const Programs& programs = model.programs();
  Process process({"/usr/bin/env", "PLUGINS_PATH=" + programs.plugins, programs.ours, "options"}, model.cpu(), output);
  while (process.alive()) usleep(kPollUs);
  std::ifstream file(output);
  const std::string text((std::istreambuf_iterator<char>(file)), {});
  if (text.find("redis.servers") == std::string::npos) {
    throw std::runtime_error(programs.ours + ": expected the redis transport among its options; build its plugin");
  }
  return text.find("redis.batch") != std::string::npos;
}

std::unique_ptr<EngineServer> startRedis() {
  const std::vector<std::string> options{"--auto-aof-rewrite-percentage", "0"};
  return std::make_unique<EngineServer>(Engine::Redis, clientCpu(), "everysec", nullptr, options);
}

LogCluster::LogCluster(const Server& model, Settings settings) : model_(&model), settings_(std::move(settings)) {
  if (!settings_.copy_from.empty()) {
    std::filesystem::copy(settings_.copy_from, folder_.path());
    sync();  // otherwise the node's first sync would write the whole copy
  }
  if (settings_.storage == Storage::Redis) {
    redis_ = settings_.has_append_only_file ? startRedis() : startRedisFromSnapshot(folder_.path());
  }
  restart();
}

void LogCluster::restart(const Server& model, uint64_t history_bytes) {
  nodes_.clear();
  model_ = &model;
  uses_batches_ = redis_ != nullptr && supportsRedisBatches(model);
  auto flags = storageFlags();
  flags.insert(flags.end(), {"--history.budget", sizeOption(history_bytes)});
  flags.insert(flags.end(), settings_.flags.begin(), settings_.flags.end());
  while (nodes_.size() < settings_.nodes) nodes_.push_back(model.twin(settings_.kind, flags));
}

std::vector<std::string> LogCluster::storageFlags() const {
  // A saved log may be used again much later, and must not expire meanwhile.
  const std::string max_age = "3650d";
  const std::string size = sizeOption(settings_.log_bytes);
  if (redis_ == nullptr) {
    return {"--transport=disk", "--disk.path=" + folder_.path(), "--disk.max_size=" + size,
            "--disk.max_age=" + max_age};
  }
  std::vector<std::string> flags{"--transport=redis", "--redis.servers=127.0.0.1:" + std::to_string(redis_->port()),
                                 "--redis.max_bytes=" + size, "--redis.max_age=" + max_age};
  if (uses_batches_) flags.emplace_back("--redis.batch=true");
  return flags;
}

void LogCluster::saveTo(const std::string& folder) {
  nodes_.clear();
  if (redis_ != nullptr) {
    const std::string reply = redisCommand(*redis_, "SAVE");
    if (reply != "+OK") throw std::runtime_error("redis: expected SAVE to succeed, got: " + reply);
  }
  std::filesystem::copy(folder_.path(), folder);
}

std::vector<uint16_t> LogCluster::ports() const {
  std::vector<uint16_t> ports;
  ports.reserve(nodes_.size());
  for (const auto& node : nodes_) ports.push_back(node->port());
  return ports;
}

Usage LogCluster::usage() const {
  Usage usage;
  for (const auto& node : nodes_) {
    const Process& process = node->process();
    usage.nodes_us += static_cast<double>(process.cpuNs()) / 1e3;
    usage.control_us += static_cast<double>(process.cpuNs("sse-control")) / 1e3 / static_cast<double>(nodes_.size());
    if (redis_ == nullptr) usage.written_bytes += static_cast<double>(process.writtenBytes());
  }
  if (redis_ != nullptr) usage.redis_us = static_cast<double>(redis_->process().cpuNs()) / 1e3;
  return usage;
}

}  // namespace sse::bench
