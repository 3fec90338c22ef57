// The workload of an application with signed-in users. bench/README.md describes its phases.
#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>
#include <random>
#include <span>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "bench/lockstep.h"
#include "bench/log_cluster.h"
#include "bench/process.h"
#include "bench/production/backend.h"
#include "bench/production/users.h"
#include "bench/row.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

using Group = std::span<const size_t>;

constexpr size_t kUsersPerTurn = 200;
constexpr size_t kConnectConcurrency = 20;
constexpr size_t kDeployConcurrency = 4'000;  // just below the length of a node's accept queue
constexpr size_t kBroadcasts = 8;
constexpr uint64_t kEventsPerTurn = 100;
constexpr double kTurnsPerSecond = 10;
constexpr uint64_t kEventsDuringOutage = 1'000;
constexpr size_t kBytesPerEvent = 100'000;  // four times what Mercure allocates

/// Runs the phases of the workload on one server or cluster, and collects their metrics.
class Application {
 public:
  Application(ServerKind kind, const Tls* tls, const Sizes& sizes, std::function<Usage()> usage, Yield yield)
      : tls_(tls),
        seconds_(sizes.seconds),
        usage_(std::move(usage)),
        yield_(std::move(yield)),
        users_(poller_, kind, tls, sizes.users),
        everyone_(sizes.users) {
    std::iota(everyone_.begin(), everyone_.end(), 0);
    set("users", static_cast<double>(sizes.users));
    endTurn();
  }

  Group everyone() const { return everyone_; }
  void set(const std::string& metric, double value) { result_.metrics[metric] = value; }

  /// Users who are already connected reconnect. Returns the CPU time per user in microseconds.
  double connect(Group group, const Server& server) {
    const Usage before = usageInTurns();
    for (size_t first = 0; first < group.size(); first += kUsersPerTurn) {
      const Group part = group.subspan(first, std::min(kUsersPerTurn, group.size() - first));
      touchFreeMemory(part.size() * kMaxBytesPerUser);
      users_.disconnect(part);
      users_.connect(part, server.port(), kConnectConcurrency);
      endTurn();
    }
    return (usageInTurns().nodes_us - before.nodes_us) / static_cast<double>(group.size());
  }

  /// Returns the CPU time per delivery in microseconds.
  double broadcast(const Server& server, size_t count) {
    Backend backend(poller_, server, tls_, users_, {});
    const Usage before = usageInTurns();
    for (size_t round = 0; round < count; ++round) {
      backend.broadcast();
      users_.awaitEvents(everyone_);
      endTurn();
    }
    return (usageInTurns().nodes_us - before.nodes_us) / static_cast<double>(count * everyone_.size());
  }

  void publishPrivateEvents(const Server& server, Group recipients) {
    const std::vector<size_t> order = shuffled(recipients);
    if (server.kind() == ServerKind::Mercure) warmUpTopics(server, order);
    endTurn();
    // The Go servers send TCP keepalives after 15 idle seconds, which would otherwise fall into other servers' turns.
    broadcast(server, 1);

    Backend backend(poller_, server, tls_, users_, order);
    std::vector<uint32_t> latencies;
    users_.onPrivateDelivery([&](size_t, uint32_t latency_us) { latencies.push_back(latency_us); });
    std::vector<uint32_t> ns_per_event;
    const Usage before = usageInTurns();
    for (long turns = std::lround(seconds_ * kTurnsPerSecond); turns > 0; --turns) {
      touchFreeMemory(kEventsPerTurn * kBytesPerEvent);
      const double earlier_us = usageInTurns().nodes_us;
      const uint64_t earlier_events = backend.sent();
      backend.start();
      backend.awaitSent(kEventsPerTurn);
      backend.stop();
      users_.awaitEvents(recipients);
      endTurn();
      const double turn_ns = (usageInTurns().nodes_us - earlier_us) * 1e3;
      ns_per_event.push_back(static_cast<uint32_t>(turn_ns / static_cast<double>(backend.sent() - earlier_events)));
    }
    users_.onPrivateDelivery({});
    const Usage after = usageInTurns();
    const auto events = static_cast<double>(backend.sent());
    // A Go server collects garbage in some runs and not in others, and one collection would double the mean.
    set("private_us", percentile(ns_per_event, 0.5) / 1e3);
    if (after.redis_us > 0) set("redis_us", (after.redis_us - before.redis_us) / events);
    setLatencies("private", latencies);
  }

  /// Stops the last node, whose users are `moving`. They miss some events, and then all resume at the second node,
  /// whose own users are `resident`. Both groups must be sorted.
  void deploy(const LogCluster& cluster, Group resident, Group moving) {
    Backend backend(poller_, cluster.node(0), tls_, users_, shuffled(everyone_));
    cluster.node(2).process().hold();
    users_.disconnect(moving);
    backend.broadcast();
    users_.awaitEvents(resident);
    backend.start();
    backend.awaitSent(kEventsDuringOutage);

    std::vector<uint32_t> latencies;
    users_.onPrivateDelivery([&](size_t user, uint32_t latency_us) {
      if (std::ranges::binary_search(resident, user)) latencies.push_back(latency_us);
    });
    const int64_t started = nowNs();
    users_.connect(moving, cluster.node(1).port(), kDeployConcurrency);
    users_.awaitEvents(moving);
    set("deploy_ms", static_cast<double>(nowNs() - started) / 1e6);
    backend.stop();
    users_.awaitEvents(everyone_);
    users_.onPrivateDelivery({});
    setLatencies("deploy", latencies);
    endTurn();
  }

  std::vector<size_t> shuffled(Group group) {
    std::vector<size_t> order(group.begin(), group.end());
    std::ranges::shuffle(order, random_);
    return order;
  }

  RowResult finish() {
    result_.tally.received = users_.deliveries();
    return result_;
  }

 private:
  /// Mercure matches the first event of a topic against all subscribers, and caches the result. Without a warm-up,
  /// every measured event would be such a first one.
  void warmUpTopics(const Server& server, const std::vector<size_t>& recipients) {
    constexpr double kMargin = 1.5;  // a turn that falls behind sends some extra events
    const auto events = static_cast<size_t>(seconds_ * kTurnsPerSecond * kEventsPerTurn * kMargin);
    Backend backend(poller_, server, tls_, users_, recipients);
    backend.start();
    backend.awaitSent(std::min(events, recipients.size()));
    backend.stop();
    users_.awaitEvents(recipients);
  }

  void setLatencies(const std::string& phase, std::vector<uint32_t>& latencies) {
    if (latencies.empty()) return;
    set(phase + "_p50_us", percentile(latencies, 0.5));
    set(phase + "_p99_us", percentile(latencies, 0.99));
  }

  /// First lets the server finish background work, such as garbage collection, which would delay the next server.
  void endTurn() {
    constexpr useconds_t kPollUs = 5'000;
    constexpr double kIdleUs = 500;
    constexpr int kMaxPolls = 200;
    for (int poll = 0; poll < kMaxPolls; ++poll) {
      const double before = usage_().nodes_us;
      usleep(kPollUs);
      if (usage_().nodes_us - before < kIdleUs) break;
    }
    const Usage before = usage_();
    yield_();
    const Usage after = usage_();
    between_turns_.nodes_us += after.nodes_us - before.nodes_us;
    between_turns_.redis_us += after.redis_us - before.redis_us;
  }

  /// Excludes the turns of the other servers. A server's idle cost would otherwise count once for each of them.
  Usage usageInTurns() const {
    Usage usage = usage_();
    usage.nodes_us -= between_turns_.nodes_us;
    usage.redis_us -= between_turns_.redis_us;
    return usage;
  }

  const Tls* tls_;
  double seconds_;
  std::function<Usage()> usage_;
  Usage between_turns_;
  Yield yield_;
  Poller poller_;
  Users users_;
  std::vector<size_t> everyone_;
  std::minstd_rand random_;
  RowResult result_;
};

RowResult runPhases(Server& server, const Tls* tls, const Sizes& sizes, const Yield& yield) {
  Process& process = server.process();
  const auto usage = [&] { return Usage{.nodes_us = static_cast<double>(process.cpuNs()) / 1e3}; };
  Application app(server.kind(), tls, sizes, usage, yield);
  const auto empty_bytes = static_cast<double>(process.anonymousBytes());
  const auto bytes_per_user = [&] {
    return (static_cast<double>(process.anonymousBytes()) - empty_bytes) / static_cast<double>(sizes.users);
  };

  app.set("connect_us", app.connect(app.everyone(), server));
  app.set("broadcast_us", app.broadcast(server, kBroadcasts));
  app.set("bytes", bytes_per_user());
  app.publishPrivateEvents(server, app.everyone());
  ::sleep(1);  // Nchan can send an event again to a subscriber who connects within the same second
  app.set("reconnect_us", app.connect(app.shuffled(app.everyone()), server));
  app.broadcast(server, 1);
  app.set("churn_bytes", bytes_per_user());
  return app.finish();
}

RowResult measureServer(const Server& model, const Tls* tls, const Sizes& sizes, const Yield& yield) {
  const auto server = model.production(tls != nullptr);
  try {
    return runPhases(*server, tls, sizes, yield);
  } catch (const std::exception& error) {
    throw std::runtime_error(std::string(error.what()) + "; the server's output:\n" + server->output());
  }
}

RowResult measureCluster(const Server& model, const Sizes& sizes, const Yield& yield) {
  const LogCluster cluster(
      model, {.storage = Storage::Redis, .log_bytes = 1'024 * kMiB, .nodes = 3, .flags = productionFlags()});
  Application app(model.kind(), nullptr, sizes, [&] { return cluster.usage(); }, yield);
  const size_t third = sizes.users / 3;
  const Group remote = app.everyone().subspan(third);
  const Group resident = remote.first(third);
  const Group moving = remote.subspan(third);

  app.set("redis_batch", cluster.usesBatches() ? 1 : 0);
  app.connect(app.everyone().first(third), cluster.node(0));
  app.connect(resident, cluster.node(1));
  app.connect(moving, cluster.node(2));
  app.publishPrivateEvents(cluster.node(0), remote);
  app.deploy(cluster, resident, moving);
  return app.finish();
}

RowResults measureEach(const Servers& models, const std::function<RowResult(const Server&, const Yield&)>& measure) {
  return runInLockstep(models.size(), [&](size_t index, const Yield& yield) {
    try {
      return measure(*models[index], yield);
    } catch (const std::exception& error) {
      throw std::runtime_error(std::string(nameOf(models[index]->kind())) + ": " + error.what());
    }
  });
}

}  // namespace

RowResults runProductionPlain(const Servers& servers, const Sizes& sizes) {
  return measureEach(
      servers, [&](const Server& model, const Yield& yield) { return measureServer(model, nullptr, sizes, yield); });
}

RowResults runProductionTls(const Servers& servers, const Sizes& sizes) {
  const Tls tls;
  return measureEach(servers,
                     [&](const Server& model, const Yield& yield) { return measureServer(model, &tls, sizes, yield); });
}

RowResults runProductionRedis(const Servers& servers, const Sizes& sizes) {
  return measureEach(servers,
                     [&](const Server& model, const Yield& yield) { return measureCluster(model, sizes, yield); });
}

}  // namespace sse::bench
