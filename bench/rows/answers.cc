// The CPU time per chunk of an LLM response, in the nodes and the storage server. In each round, all writers send and
// then wait for all subscribers. The setups take turns, so that a slow period of the machine affects them all alike.
#include "bench/rows/answers.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <stdexcept>
#include <sys/socket.h>
#include <utility>

#include "bench/batch_publisher.h"
#include "bench/engine_server.h"
#include "bench/log_cluster.h"
#include "bench/redis_streams.h"
#include "bench/row.h"
#include "bench/run_clients.h"
#include "bench/scrape.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kAnswers = 192;  // divides evenly among 1, 3 or 8 nodes
constexpr size_t kTurns = 10;

/// The processes of a setup. The storage server runs on the client's CPU.
struct Cluster {
  Cluster(const Server& model, const AnswerSetup& setup)
      : is_control_idle(setup.transport == "relay" && setup.nodes == 1) {
    const std::string& transport = setup.transport;
    if (transport == "disk") {
      nodes.push_back(model.storing({"--disk.max_size", sizeOption(kSmallLogBytes)}));
    } else if (transport == "relay") {
      // Each node lists all earlier ones, because gossip can take half a minute to reach a node.
      for (std::string hosts; nodes.size() < setup.nodes;) {
        const auto port = std::to_string(freePort());
        hosts.append(hosts.empty() ? "" : ",").append("127.0.0.1:").append(port);
        nodes.push_back(model.twin(
            {"--discovery=gossip", "--gossip.bind=127.0.0.1", "--gossip.port", port, "--gossip.hosts", hosts}));
      }
      for (const auto& node : nodes)
        awaitMetric(node->port(), "sse_relay_links", 2.0 * static_cast<double>(nodes.size() - 1));
    } else {
      engine =
          std::make_unique<EngineServer>(transport == "nats" ? Engine::Nats : Engine::Redis, clientCpu(), "everysec");
      std::vector<std::string> flags{"--transport", transport, "--" + transport + ".servers",
                                     "127.0.0.1:" + std::to_string(engine->port())};
      flags.push_back("--" + transport + ".max_bytes=" + sizeOption(kSmallLogBytes));
      if (!setup.option.empty()) flags.push_back("--" + transport + "." + setup.option + "=true");
      if (transport == "redis" && setup.option.empty() && supportsRedisBatches(model)) {
        flags.emplace_back("--redis.batch=false");
      }
      while (nodes.size() < setup.nodes) nodes.push_back(model.twin(flags));
    }
  }

  std::vector<uint16_t> ports() const {
    std::vector<uint16_t> all;
    all.reserve(nodes.size());
    for (const auto& node : nodes) all.push_back(node->port());
    return all;
  }

  /// Returns the CPU time used so far, in the order of kAnswerParts.
  std::array<int64_t, 3> cpuNs() const {
    int64_t all = 0;
    int64_t control = 0;
    for (const auto& node : nodes) {
      all += node->process().cpuNs();
      control = std::max(control, node->process().cpuNs("sse-control"));
    }
    return {all, is_control_idle ? 0 : control, engine ? engine->process().cpuNs() : 0};
  }

  bool is_control_idle;  ///< without peers or storage, the control thread only runs timers, and is not reported
  std::unique_ptr<EngineServer> engine;
  std::vector<std::unique_ptr<Server>> nodes;
};

/// The baseline: a Redis stream for each response, an XADD for each chunk, and a reader that waits in XREAD.
class RedisClients {
 public:
  explicit RedisClients(uint16_t port) {
    while (pairs_.size() < kAnswers)
      pairs_.push_back({std::to_string(pairs_.size()), connectTo(port), connectTo(port)});
  }
  ~RedisClients() {
    for (const auto& pair : pairs_) {
      closeHard(pair.writer);
      closeHard(pair.reader);
    }
  }
  RedisClients(const RedisClients&) = delete;
  RedisClients& operator=(const RedisClients&) = delete;

  void round(size_t together) {
    for (size_t i = 0; i < together; ++i) {
      const auto before = std::to_string(sent_) + "-0";
      const auto id = std::to_string(++sent_) + "-0";
      const auto data = dataOf(sent_, kChunkBytes);
      for (const auto& pair : pairs_) sendCommand(pair.reader, {"XREAD", "BLOCK", "0", "STREAMS", pair.key, before});
      for (const auto& pair : pairs_) sendCommand(pair.writer, {"XADD", pair.key, id, "data", data});
      for (const auto& pair : pairs_) {
        awaitReply(pair.writer, id + "\r\n");
        awaitReply(pair.reader, data + "\r\n");
      }
    }
  }

 private:
  struct Pair {
    std::string key;
    int writer;
    int reader;
  };

  static void sendCommand(int fd, std::initializer_list<std::string_view> words) {
    sendAll(fd, encodeRedisCommand(words));
  }

  static void awaitReply(int fd, std::string_view end) {
    std::array<char, 512> buffer{};
    for (std::string reply; !reply.ends_with(end);) {
      const ssize_t got = reply.starts_with('-') ? 0 : recv(fd, buffer.data(), buffer.size(), 0);
      if (got <= 0) throw std::runtime_error("redis: expected a chunk or its id, got: " + reply);
      reply.append(buffer.data(), static_cast<size_t>(got));
    }
  }

  std::vector<Pair> pairs_;
  uint64_t sent_ = 0;
};

/// A running setup with its clients, and the cost of its turns since the last warm-up.
class RunningSetup {
 public:
  RunningSetup(const Server& model, AnswerSetup setup) : setup_(std::move(setup)), cluster_(model, setup_) {
    if (setup_.nodes == 0) {
      redis_clients_.emplace(cluster_.engine->port());
    } else {
      run_clients_.emplace(cluster_.ports(), kAnswers);
    }
  }

  bool supports(size_t together) const { return run_clients_ || together == 1; }

  /// The log must be full of records of the measured kind, because evicting them is part of the cost.
  void warmUp(size_t together) {
    together_ = together;
    const bool has_log = setup_.nodes > 0 && setup_.transport != "relay";
    const size_t rounds = 1 + (has_log ? kSmallLogBytes / (together * kAnswers * kChunkBytes) : 0);
    for (size_t done = 0; done < rounds; ++done) round();
    cpu_ns_ = {};
    chunks_ = 0;
  }

  void takeTurn(double seconds) {
    const auto before = cluster_.cpuNs();
    const int64_t end = nowNs() + static_cast<int64_t>(seconds * 1e9);
    for (; nowNs() < end; chunks_ += together_ * kAnswers) round();
    const auto after = cluster_.cpuNs();
    for (size_t part = 0; part < cpu_ns_.size(); ++part) cpu_ns_.at(part) += after.at(part) - before.at(part);
  }

  void report(RowResult& result) const {
    for (size_t part = 0; part < cpu_ns_.size(); ++part) {
      const double us = static_cast<double>(cpu_ns_.at(part)) / 1e3;
      if (us > 0) result.metrics[setup_.metric(together_, kAnswerParts.at(part))] = us / static_cast<double>(chunks_);
    }
    result.tally.received += chunks_;
  }

 private:
  void round() {
    if (run_clients_) run_clients_->round(together_);
    if (redis_clients_) redis_clients_->round(together_);
  }

  AnswerSetup setup_;
  Cluster cluster_;
  std::optional<RunClients> run_clients_;
  std::optional<RedisClients> redis_clients_;
  size_t together_ = 1;
  std::array<int64_t, kAnswerParts.size()> cpu_ns_{};
  size_t chunks_ = 0;
};

}  // namespace

std::string AnswerSetup::title() const {
  if (nodes == 0) return "Redis Streams used directly";
  const std::string with = option.empty() ? "" : " with `" + transport + "." + option + "`";
  return "`" + transport + "`" + with + ", " + std::to_string(nodes) + (nodes == 1 ? " node" : " nodes");
}

std::string AnswerSetup::metric(size_t together, const char* part) const {
  const std::string name = option.empty() ? transport : transport + "_" + option;
  return name + "_" + std::to_string(nodes) + "_" + part + "_us_" + std::to_string(together);
}

std::vector<AnswerSetup> answerSetups() {
  std::vector<AnswerSetup> setups{{"redis", 0}, {"disk", 1}};
  for (const auto& [transport, option] :
       {std::pair("relay", ""), {"nats", ""}, {"nats", "pack"}, {"redis", ""}, {"redis", "pack"}, {"redis", "batch"}}) {
    for (const size_t nodes : {1U, 3U, 8U}) setups.push_back({transport, nodes, option});
  }
  return setups;
}

RowResult runAnswers(Server& server, const Sizes& sizes) {
  std::deque<RunningSetup> setups;
  for (const auto& setup : answerSetups()) {
    if (setup.option != "batch" || supportsRedisBatches(server)) setups.emplace_back(server, setup);
  }
  RowResult result;
  for (const size_t together : kChunksPerWrite) {
    std::vector<std::reference_wrapper<RunningSetup>> measured;
    for (RunningSetup& each : setups) {
      if (each.supports(together)) measured.emplace_back(each);
    }
    for (RunningSetup& each : measured) each.warmUp(together);
    for (size_t turn = 0; turn < kTurns; ++turn) {
      for (RunningSetup& each : measured) each.takeTurn(sizes.seconds / kTurns);
    }
    for (const RunningSetup& each : measured) each.report(result);
  }
  return result;
}

}  // namespace sse::bench
