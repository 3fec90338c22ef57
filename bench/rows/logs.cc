// The cost of publishing to a full event log, compared with an earlier version and with other servers.
#include <deque>
#include <functional>
#include <limits>
#include <memory>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <vector>

#include "bench/alternation.h"
#include "bench/batch_publisher.h"
#include "bench/crowd.h"
#include "bench/log_cluster.h"
#include "bench/redis_streams.h"
#include "bench/row.h"
#include "bench/run_clients.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr const char* kStreamsPrefix = "streams_";
constexpr useconds_t kSingleEventIntervalUs = 10'000;
constexpr size_t kDurableStreams = 64;
constexpr double kAppendTurnSeconds = 0.1;
/// An upper bound on the size of an append in the log. It limits a measurement to what can be read back afterward.
constexpr uint64_t kMaxAppendBytes = 400;

/// Publishes single events with idempotency keys to the first node, and receives them from the last one.
class SingleEvents {
 public:
  explicit SingleEvents(const std::vector<uint16_t>& ports)
      : subscriber_(poller_, ports.back()), publisher_(poller_, ports.front()) {
    subscriber_.connect(1, [](size_t) { return "GET /subscribe/single HTTP/1.1\r\nHost: localhost\r\n\r\n"; });
  }

  /// Returns the microseconds from the publish to the delivery.
  uint32_t deliverOne() {
    const std::string request =
        "POST /publish/single HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nIdempotency-Key: " +
        std::to_string(count_) + "\r\nContent-Length: " + std::to_string(kLogEventBytes) + "\r\n\r\n" +
        dataOf(count_, kLogEventBytes);
    const int64_t sent = nowNs();
    publisher_.send(request, 1);
    if (!subscriber_.await(++count_) || subscriber_.tally().wrong() > 0) {
      throw std::runtime_error("a single event was lost, duplicated or out of order");
    }
    const auto latency_us = static_cast<uint32_t>((nowNs() - sent) / 1'000);
    publisher_.drain();
    return latency_us;
  }

  uint64_t count() const { return count_; }

 private:
  Poller poller_;
  Swarm subscriber_;
  Publisher publisher_;
  uint64_t count_ = 0;
};

/// One version under test, with a full log.
struct Deployment {
  Deployment(const Server& model, const LogCluster::Settings& settings, size_t channels, RowResult& row_result)
      : cluster(model, settings), publisher(channels), result(row_result) {
    // `disk` stores idempotency keys with their events, so its log is filled with events that have keys. Redis stores
    // the keys separately.
    publisher.fill(cluster.ports(), settings.log_bytes, settings.storage == Storage::Disk);
    if (settings.storage == Storage::Redis) result.metrics["redis_batch"] = cluster.usesBatches() ? 1 : 0;
  }

  Contender contender(const std::string& prefix, std::function<uint64_t()> turn) {
    return {std::move(turn), [this] { return cluster.usage(); }, &result, prefix};
  }

  void verify() const { publisher.verify(cluster.ports().back(), cluster.logBytes()); }

  LogCluster cluster;
  BatchPublisher publisher;
  RowResult& result;
};

/// Runs the same workloads on each version, and on plain Redis Streams where they are comparable.
class Comparison {
 public:
  Comparison(const Servers& models, const Sizes& sizes, Storage storage, size_t nodes)
      : sizes_(sizes), results_(models.size()) {
    const LogCluster::Settings settings{.storage = storage, .log_bytes = sizes.log_bytes, .nodes = nodes};
    for (size_t index = 0; index < models.size(); ++index) {
      deployments_.emplace_back(*models[index], settings, sizes.log_channels, results_[index]);
    }
    if (storage == Storage::Redis) streams_ = std::make_unique<RedisStreams>(sizes.log_channels, sizes.log_bytes);
  }

  void measureBatches(const std::string& prefix, const BatchShape& shape) {
    std::vector<Contender> contenders;
    contenders.reserve(deployments_.size() + 1);
    for (Deployment& side : deployments_) {
      contenders.push_back(side.contender(prefix, [&] { return side.publisher.sweep(side.cluster.ports(), shape); }));
    }
    if (streams_ && !shape.has_keys) {
      contenders.push_back(streamsContender(prefix, [&] { return streams_->sweep(shape.events); }));
    }
    Quota quota{.seconds = sizes_.seconds};
    // With `redis.batch`, idempotency keys count toward the size of the log, and none expires during the measurement.
    // Limit the number of events, so that their keys do not fill the log.
    if (streams_ && shape.has_keys) quota.events = sizes_.log_bytes / kLogEventBytes * 2 / 3;
    alternate(contenders, quota);
    for (const Deployment& side : deployments_) side.verify();
    if (streams_) streams_->verify();
  }

  /// Afterward, kills and restarts the nodes, so that these events and the batches are read back from storage.
  void measureSingleEvents() {
    std::deque<SingleEvents> clients;
    std::vector<Contender> contenders;
    std::vector<std::vector<uint32_t>> latencies(deployments_.size() + (streams_ ? 1 : 0));
    const auto timed_turn = [&](auto& client) {
      return [&client, &latencies, index = contenders.size()]() -> uint64_t {
        usleep(kSingleEventIntervalUs / static_cast<useconds_t>(latencies.size()));
        latencies[index].push_back(client.deliverOne());
        return 1;
      };
    };
    contenders.reserve(latencies.size());
    for (Deployment& side : deployments_) {
      contenders.push_back(side.contender("single_", timed_turn(clients.emplace_back(side.cluster.ports()))));
    }
    if (streams_) contenders.push_back(streamsContender("single_", timed_turn(*streams_)));
    // Equal counts keep the contenders in step, so that each has the same idle time per event.
    alternate(contenders, {.seconds = std::numeric_limits<double>::infinity(), .events = sizes_.samples / 8});
    for (size_t index = 0; index < contenders.size(); ++index) {
      auto& metrics = contenders[index].result->metrics;
      metrics[contenders[index].prefix + "p50_us"] = percentile(latencies[index], 0.5);
      metrics[contenders[index].prefix + "p99_us"] = percentile(latencies[index], 0.99);
    }
    for (size_t index = 0; index < deployments_.size(); ++index) {
      verifyAfterRestart(deployments_[index], clients[index].count());
    }
  }

  /// This evicts the batches from the log, so it must be the last measurement.
  void measureRuns() {
    std::deque<RunClients> clients;
    std::vector<Contender> contenders;
    contenders.reserve(deployments_.size());
    for (Deployment& side : deployments_) {
      RunClients& runs = clients.emplace_back(side.cluster.ports(), sizes_.readers);
      contenders.push_back(side.contender("runs_", [&runs] { return runs.round(1); }));
    }
    alternate(contenders, {.seconds = sizes_.seconds / 2});
  }

  const RowResults& results() const { return results_; }

 private:
  Contender streamsContender(const std::string& prefix, std::function<uint64_t()> turn) {
    return {std::move(turn), [this] { return streams_->usage(); }, &results_.front(), kStreamsPrefix + prefix};
  }

  static void verifyAfterRestart(Deployment& side, uint64_t single_events) {
    side.cluster.restart();
    side.verify();
    if (readBack(side.cluster.node().port(), "single", single_events) != 0) {
      throw std::runtime_error("read back: the first single event is missing after a restart");
    }
  }

  Sizes sizes_;
  RowResults results_;
  std::deque<Deployment> deployments_;
  std::unique_ptr<RedisStreams> streams_;
};

/// A Durable Streams server that syncs each append, and one writer for each of its streams.
class SyncedAppends {
 public:
  SyncedAppends(const Server& model, uint64_t log_bytes) {
    if (isSseCluster(model.kind())) {
      const LogCluster::Settings settings{
          .storage = Storage::Disk, .log_bytes = log_bytes, .kind = ServerKind::Durable};
      cluster_ = std::make_unique<LogCluster>(model, settings);
      fillLog(server(), log_bytes, kDurableStreams);
    } else {
      other_server_ = model.storing();
    }
  }

  uint64_t turn() {
    if (!writers_) {
      createDurableStreams(server(), kDurableStreams);
      writers_ = std::make_unique<Crowd>(poller_, server(), kDurableStreams, kDurableStreams);
    }
    const uint64_t before = writers_->answered();
    writers_->run(1, kAppendTurnSeconds);
    return writers_->answered() - before;
  }

  Usage usage() const { return {.nodes_us = static_cast<double>(server().process().cpuNs()) / 1e3}; }

  /// Reads every stream from its start. An sse-cluster node is killed and restarted first.
  Tally readAll() {
    if (cluster_) cluster_->restart();
    Poller poller;
    Swarm readers(poller, server().port());
    readers.connect(kDurableStreams, [](size_t stream) {
      return "GET /v1/stream/" + std::to_string(stream) + "?offset=-1&live=sse HTTP/1.1\r\nHost: localhost\r\n\r\n";
    });
    readers.await(writers_->answered());
    readers.close([this](size_t stream) { return writers_->nextOf(stream); });
    if (readers.tally().wrong() > 0) {
      throw std::runtime_error("read back: " + std::to_string(readers.tally().wrong()) + " appends to " +
                               std::string(nameOf(server().kind())) + " were lost, duplicated or out of order");
    }
    return readers.tally();
  }

 private:
  Server& server() const { return cluster_ ? cluster_->node() : *other_server_; }

  std::unique_ptr<LogCluster> cluster_;
  std::unique_ptr<Server> other_server_;
  Poller poller_;
  std::unique_ptr<Crowd> writers_;
};

}  // namespace

RowResults runLogRedis(const Servers& servers, const Sizes& sizes) {
  Comparison comparison(servers, sizes, Storage::Redis, 3);
  comparison.measureBatches("batches_", {});
  comparison.measureBatches("keys_", {.has_keys = true});
  comparison.measureSingleEvents();
  comparison.measureRuns();
  return comparison.results();
}

RowResults runLogRedisRate(const Servers& servers, const Sizes& sizes) {
  Comparison comparison(servers, sizes, Storage::Redis, 1);
  comparison.measureBatches("batches_", {.events = 1'000});
  return comparison.results();
}

RowResults runLogDisk(const Servers& servers, const Sizes& sizes) {
  Comparison comparison(servers, sizes, Storage::Disk, 1);
  comparison.measureBatches("keys_", {.has_keys = true});
  comparison.measureBatches("small_", {.events = 64, .connections_per_node = 1, .has_keys = true});
  comparison.measureSingleEvents();
  comparison.measureRuns();
  return comparison.results();
}

RowResults runLogDurable(const Servers& servers, const Sizes& sizes) {
  RowResults results(servers.size());
  std::deque<SyncedAppends> sides;
  std::vector<Contender> contenders;
  contenders.reserve(servers.size());
  for (size_t index = 0; index < servers.size(); ++index) {
    SyncedAppends& side = sides.emplace_back(*servers[index], sizes.log_bytes);
    contenders.push_back({[&side] { return side.turn(); }, [&side] { return side.usage(); }, &results[index], ""});
  }
  alternate(contenders, {.seconds = sizes.seconds, .events = sizes.log_bytes / kMaxAppendBytes});
  for (size_t index = 0; index < sides.size(); ++index) results[index].tally = sides[index].readAll();
  return results;
}

}  // namespace sse::bench
