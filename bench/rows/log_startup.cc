// The startup time and memory of a node with a large, full event log, and its first start after an upgrade.
#include <algorithm>
#include <deque>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "bench/batch_publisher.h"
#include "bench/log_cluster.h"
#include "bench/row.h"
#include "bench/scrape.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kRestarts = 5;
constexpr size_t kKeyedSweeps = 3;
constexpr uint64_t kSmallestHistoryBytes = kMiB;

LogCluster::Settings largeLog(Storage storage, const Sizes& sizes, std::string copy_from = {}) {
  return {.storage = storage,
          .log_bytes = sizes.large_log_bytes,
          .has_append_only_file = false,
          .copy_from = std::move(copy_from)};
}

/// Returns a directory with a full log written by the previous version. Filling one takes minutes, so it is kept in
/// that version's build directory.
std::string savedLogOf(const Server& previous, Storage storage, const Sizes& sizes) {
  std::string folder = previous.programs().previous + "/full-logs/" + (storage == Storage::Disk ? "disk-" : "redis-") +
                       sizeOption(sizes.large_log_bytes) + "-" + std::to_string(sizes.log_channels);
  if (std::filesystem::exists(folder)) return folder;
  std::cerr << "  filling " << folder << "; later runs reuse it\n";
  LogCluster cluster(previous, largeLog(storage, sizes));
  BatchPublisher(sizes.log_channels).fill(cluster.ports(), sizes.large_log_bytes);
  const std::string incomplete = folder + ".new";
  std::filesystem::remove_all(incomplete);
  std::filesystem::create_directories(incomplete);
  cluster.saveTo(incomplete);
  std::filesystem::rename(incomplete, folder);
  return folder;
}

double memoryMiB(Server& node) { return static_cast<double>(node.process().anonymousBytes()) / kMiB; }

/// One version with its large log.
class Restarts {
 public:
  /// Starts from a copy of `saved_log`, or fills a new log if that is empty.
  Restarts(const Server& model, Storage storage, const Sizes& sizes, const std::string& saved_log)
      : model_(model), cluster_(model, largeLog(storage, sizes, saved_log)), publisher_(sizes.log_channels) {
    if (saved_log.empty()) {
      publisher_.fill(cluster_.ports(), cluster_.logBytes());
    } else {
      publisher_.assumeFilled(cluster_.logBytes());
    }
  }

  /// Records the current node's start as the first one on a log of the previous version.
  void reportUpgrade(RowResult& result) const {
    result.metrics["upgrade_ms"] = cluster_.node().startupSeconds() * 1e3;
    result.metrics["upgrade_memory_mib"] = memoryMiB(cluster_.node());
    verify();
  }

  void upgradeTo(const Server& model) { cluster_.restart(model, cluster_.defaultHistoryBytes()); }

  /// Uses up the space that a migration has freed.
  void refill() { publisher_.fill(cluster_.ports(), cluster_.logBytes() / 8); }

  /// A node in service has recent idempotency keys, which it may have to load at startup.
  void publishKeys() {
    for (size_t sweep = 0; sweep < kKeyedSweeps; ++sweep) publisher_.sweep(cluster_.ports(), {.has_keys = true});
  }

  void restart() {
    cluster_.restart();
    startup_us_.push_back(static_cast<uint32_t>(cluster_.node().startupSeconds() * 1e6));
    startup_cpu_us_.push_back(static_cast<uint32_t>(cluster_.usage().nodes_us));
  }

  /// Reports the medians, and the memory that the log adds to a node whose history is too small to matter.
  void report(Storage storage, const Sizes& sizes, RowResult& result) {
    result.metrics["startup_ms"] = percentile(startup_us_, 0.5) / 1e3;
    result.metrics["startup_cpu_ms"] = percentile(startup_cpu_us_, 0.5) / 1e3;
    cluster_.restart(model_, kSmallestHistoryBytes);
    const int64_t started = nowNs();
    result.metrics["events"] = static_cast<double>(verify());
    result.metrics["read_back_ms"] = static_cast<double>(nowNs() - started) / 1e6;
    const double index_bytes = metricOf(cluster_.node().port(), "sse_log_index_bytes");
    if (index_bytes > 0) result.metrics["index_mib"] = index_bytes / kMiB;
    const LogCluster empty(model_, largeLog(storage, sizes));
    result.metrics["log_memory_mib"] = memoryMiB(cluster_.node()) - memoryMiB(empty.node());
    if (storage == Storage::Redis) result.metrics["redis_batch"] = cluster_.usesBatches() ? 1 : 0;
  }

 private:
  uint64_t verify() const { return publisher_.verify(cluster_.node().port(), cluster_.logBytes()); }

  const Server& model_;
  LogCluster cluster_;
  BatchPublisher publisher_;
  std::vector<uint32_t> startup_us_;
  std::vector<uint32_t> startup_cpu_us_;
};

RowResults measureStartup(const Servers& servers, const Sizes& sizes, Storage storage) {
  const auto is_previous = [](const auto& server) { return server->kind() == ServerKind::Previous; };
  const auto previous = std::ranges::find_if(servers, is_previous);
  const std::string saved_log = previous == servers.end() ? "" : savedLogOf(**previous, storage, sizes);
  RowResults results(servers.size());
  std::deque<Restarts> sides;
  for (size_t index = 0; index < servers.size(); ++index) {
    // `disk` migrates an old log. Redis leaves old events as they are, so a log of batches has to be written from
    // scratch.
    const bool migrates = !is_previous(servers[index]) && storage == Storage::Disk && !saved_log.empty();
    const bool copies = migrates || is_previous(servers[index]);
    Restarts& side = sides.emplace_back(*servers[index], storage, sizes, copies ? saved_log : "");
    if (!migrates) continue;
    side.reportUpgrade(results[index]);
    side.refill();
  }
  for (Restarts& side : sides) side.publishKeys();
  for (size_t round = 0; round < kRestarts; ++round) {
    for (Restarts& side : sides) side.restart();
  }
  for (size_t index = 0; index < sides.size(); ++index) sides[index].report(storage, sizes, results[index]);
  if (storage == Storage::Redis && servers.size() == 2) {
    const auto old_index = static_cast<size_t>(previous - servers.begin());
    sides[old_index].upgradeTo(*servers[1 - old_index]);
    sides[old_index].reportUpgrade(results[1 - old_index]);
  }
  return results;
}

}  // namespace

RowResults runStartupDisk(const Servers& servers, const Sizes& sizes) {
  return measureStartup(servers, sizes, Storage::Disk);
}

RowResults runStartupRedis(const Servers& servers, const Sizes& sizes) {
  return measureStartup(servers, sizes, Storage::Redis);
}

}  // namespace sse::bench
