#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/alternation.h"
#include "bench/engine_server.h"
#include "bench/server.h"

namespace sse::bench {

enum class Storage : uint8_t { Disk, Redis };

/// A temporary directory that is removed with this object.
class TemporaryFolder {
 public:
  TemporaryFolder() = default;
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_ = makeFolder();
};

/// Whether the build of `model` has the option `redis.batch`.
bool supportsRedisBatches(const Server& model);

/// Starts Redis on the client's CPU, with `appendfsync everysec` but without rewrites of the append-only file.
std::unique_ptr<EngineServer> startRedis();

/// An event log and the nodes that use it. The log survives restarts of the nodes, and is removed with this object.
/// The nodes' history holds much less than the log, so reading old events uses the log and its index.
class LogCluster {
 public:
  struct Settings {
    Storage storage;
    uint64_t log_bytes;
    size_t nodes = 1;
    ServerKind kind = ServerKind::Ours;   ///< or Durable
    bool has_append_only_file = true;     ///< only for Redis
    std::string copy_from = {};           ///< a directory written by `saveTo`; empty for a new log
    std::vector<std::string> flags = {};  ///< added to the command line of each node
  };

  /// Starts nodes of the same build as `model`, with `redis.batch` if the build has it. Throws std::runtime_error.
  LogCluster(const Server& model, Settings settings);

  /// Kills the nodes and starts new ones, of the same build as `model`, which must outlive this object.
  void restart(const Server& model, uint64_t history_bytes);
  void restart() { restart(*model_, defaultHistoryBytes()); }

  /// Kills the nodes and copies the log into the existing directory `folder`.
  void saveTo(const std::string& folder);

  Server& node(size_t index = 0) const { return *nodes_.at(index); }
  std::vector<uint16_t> ports() const;
  Usage usage() const;
  bool usesBatches() const { return uses_batches_; }
  uint64_t logBytes() const { return settings_.log_bytes; }
  uint64_t defaultHistoryBytes() const { return settings_.log_bytes / 4; }

 private:
  std::vector<std::string> storageFlags() const;

  const Server* model_;
  Settings settings_;
  bool uses_batches_ = false;
  TemporaryFolder folder_;
  std::unique_ptr<EngineServer> redis_;
  Servers nodes_;
};

}  // namespace sse::bench
