// The latency for connected users while a crowd of others keeps the server busy. bench/README.md describes the phases.
#include <algorithm>
#include <functional>
#include <numeric>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/lockstep.h"
#include "bench/process.h"
#include "bench/production/backend.h"
#include "bench/production/crowd_process.h"
#include "bench/production/newcomer.h"
#include "bench/production/users.h"
#include "bench/row.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

using Action = CrowdProcess::Action;

constexpr size_t kConnectedUsers = 100;
/// Low enough that a server which postpones these events does not get noticeably more time for the crowd.
constexpr long kPrivateEventsPerSecond = 200;
constexpr size_t kCrowdBroadcasts = 12;
constexpr double kBroadcastIntervalMs = 250;
/// The crowd cannot see when the server has closed its connections, so that phase has a fixed length.
constexpr double kDisconnectMs = 500;

/// Runs the phases on one server, and collects their metrics. The connected users are numbered after the crowd.
class CrowdScenario {
 public:
  CrowdScenario(Server& server, const Tls* tls, const Sizes& sizes, Yield yield)
      : server_(server),
        tls_(tls),
        sizes_(sizes),
        yield_(std::move(yield)),
        crowd_(poller_, server, tls, sizes.crowd),
        users_(poller_, server.kind(), tls, sizes.crowd + kConnectedUsers),
        connected_(numbersFrom(sizes.crowd)) {}

  RowResult run() {
    users_.connect(connected_, server_.port(), kConnectedUsers);
    measure("warm_up", [this] { wait(1'000); });
    result_.metrics = {{"users", static_cast<double>(sizes_.crowd)}};
    measure("quiet", [this] { wait(sizes_.seconds * 1'000); });
    connect();
    broadcast();
    measure("disconnect", [this] { wait(kDisconnectMs - perform(Action::Disconnect)); });
    if (isSseCluster(server_.kind())) catchUp();
    result_.tally.received = users_.deliveries();
    return result_;
  }

 private:
  static std::vector<size_t> numbersFrom(size_t first) {
    std::vector<size_t> numbers(kConnectedUsers);
    std::iota(numbers.begin(), numbers.end(), first);
    return numbers;
  }

  void connect() {
    touchFreeMemory(sizes_.crowd * kMaxBytesPerUser);
    const Stamp unread{.user = sizes_.crowd + kConnectedUsers};
    Newcomer backend(server_, tls_, publishRequest(server_.kind(), unread));
    Newcomer probe(server_, tls_, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    double rush_ms = 0;
    double slowest_ms = 0;
    measure(
        "connect", [&] { rush_ms = perform(Action::Connect); },
        [&] { slowest_ms = std::max(backend.stop(), probe.stop()); });
    result_.metrics["connect_ms"] = rush_ms;
    result_.metrics["newcomer_ms"] = slowest_ms;
  }

  void broadcast() {
    std::vector<uint32_t> times_us;
    measure("broadcast", [&] {
      Publisher publisher(poller_, server_.port(), tls_);
      for (size_t round = 0; round < kCrowdBroadcasts; ++round) {
        crowd_.start(Action::AwaitBroadcast);
        publisher.send(publishRequest(server_.kind(), users_.nextEvent(std::nullopt)), 1);
        const double time_ms = crowd_.await();
        times_us.push_back(static_cast<uint32_t>(time_ms * 1'000));
        publisher.drain();
        wait(kBroadcastIntervalMs - time_ms);
      }
    });
    result_.metrics["broadcast_ms"] = percentile(times_us, 0.5) / 1'000;
  }

  void catchUp() {
    perform(Action::Release);
    Publisher publisher(poller_, server_.port(), tls_);
    for (size_t i = 0; i < CrowdProcess::kBacklog; ++i) {
      publisher.send(publishRequest(server_.kind(), users_.nextEvent(std::nullopt)) + publishValueRequest(i), 2);
    }
    publisher.drain();
    measure("resume", [this] { result_.metrics["resume_ms"] = perform(Action::Resume); });
    perform(Action::Release);
    wait(kDisconnectMs);
    measure("values", [this] { result_.metrics["values_ms"] = perform(Action::LoadValues); });
  }

  /// Publishes private events to the connected users during `phase`, and then lets the next server run.
  void measure(const std::string& name, const std::function<void()>& phase, const std::function<void()>& finish = {}) {
    // Centrifugo closes connections that stay idle during the other servers' turns.
    Backend backend(poller_, server_, tls_, users_, connected_);
    std::vector<uint32_t> latencies;
    users_.onPrivateDelivery([&](size_t, uint32_t latency_us) { latencies.push_back(latency_us); });
    Stopwatch stopwatch(server_);
    backend.start(kPrivateEventsPerSecond);
    phase();
    stopwatch.stop();
    backend.stop();
    users_.awaitEvents(connected_);
    users_.onPrivateDelivery({});
    if (finish) finish();
    result_.metrics[name + "_p50_us"] = percentile(latencies, 0.5);
    result_.metrics[name + "_p99_us"] = percentile(latencies, 0.99);
    result_.metrics[name + "_cpu_ms"] = stopwatch.serverCpu() * 1'000;
    yield_();
  }

  double perform(Action action) {
    crowd_.start(action);
    return crowd_.await();
  }

  void wait(double time_ms) {
    for (const int64_t until = nowNs() + static_cast<int64_t>(time_ms * 1e6); nowNs() < until;) poller_.turn(1);
  }

  Server& server_;
  const Tls* tls_;
  const Sizes& sizes_;
  Yield yield_;
  Poller poller_;
  CrowdProcess crowd_;
  Users users_;
  std::vector<size_t> connected_;
  RowResult result_;
};

RowResults measureCrowd(const Servers& models, const Tls* tls, const Sizes& sizes) {
  return runInLockstep(models.size(), [&](size_t index, const Yield& yield) {
    const auto server = models[index]->production(tls != nullptr, valuesFlags());
    try {
      return CrowdScenario(*server, tls, sizes, yield).run();
    } catch (const std::exception& error) {
      throw std::runtime_error(std::string(nameOf(server->kind())) + ": " + error.what() + "; the server's output:\n" +
                               server->output());
    }
  });
}

}  // namespace

RowResults runCrowdPlain(const Servers& servers, const Sizes& sizes) { return measureCrowd(servers, nullptr, sizes); }

RowResults runCrowdTls(const Servers& servers, const Sizes& sizes) {
  const Tls tls;
  return measureCrowd(servers, &tls, sizes);
}

}  // namespace sse::bench
