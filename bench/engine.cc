// Compares nodes that store events in NATS or Redis with direct clients of the same server. It measures publish
// latency, and the rate at which three readers receive a node's events. The storage server runs on one CPU, and
// everything else on another.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <stdexcept>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/engine_client.h"
#include "bench/publisher.h"
#include "bench/row.h"
#include "bench/scrape.h"
#include "bench/sockets.h"

namespace {

using namespace sse::bench;

constexpr const char* kUsage = R"(usage: sse-bench-engine nats|redis [--runs N] [--events N]
  --runs N     alternating runs (3)
  --events N   events of a run (100000)
)";

constexpr size_t kReaders = 3;
constexpr size_t kChannels = 500;  // a node retains 1,000 events per channel
constexpr size_t kSamples = 2'000;
constexpr size_t kPublishers = 16;
constexpr size_t kBatch = 100;
constexpr useconds_t kSettleUs = 300'000;

struct Options {
  Engine engine = Engine::Nats;
  std::string name;
  size_t runs = 3;
  size_t events = 100'000;
};

/// Measured values by name.
using Figures = std::map<std::string, double>;

/// Runs a function in a child process and collects its numeric result.
class Child {
 public:
  explicit Child(const std::function<double()>& work) {
    int ends[2];
    if (pipe(ends) != 0) throw std::runtime_error("no pipe");
    pid_ = fork();
    if (pid_ == 0) {
      double answer = -1;
      try {
        answer = work();
      } catch (const std::exception& problem) {
        std::cerr << problem.what() << std::endl;
      }
      _exit(write(ends[1], &answer, sizeof answer) == sizeof answer ? 0 : 1);
    }
    close(ends[1]);
    answer_ = ends[0];
  }

  /// Waits for the child. Throws std::runtime_error if it failed.
  double result() const {
    double answer = -1;
    const ssize_t got = read(answer_, &answer, sizeof answer);
    close(answer_);
    waitpid(pid_, nullptr, 0);
    if (got != sizeof answer || answer < 0) throw std::runtime_error("a client of the engine broke");
    return answer;
  }

 private:
  pid_t pid_;
  int answer_;
};

Child runClient(const EngineServer& server, const std::function<double(EngineClient&)>& work) {
  return Child([&] { return work(*EngineClient::connect(server.engine(), server.port())); });
}

double medianWait(const std::function<void()>& publish) {
  std::vector<uint32_t> waits;
  for (size_t i = 0; i < kSamples; ++i) {
    const int64_t sent = nowNs();
    publish();
    waits.push_back(static_cast<uint32_t>(nowNs() - sent));
  }
  return percentile(waits, 0.5) / 1e3;
}

double secondsSince(int64_t started) { return static_cast<double>(nowNs() - started) / 1e9; }

/// A request that publishes kBatch events of 64 bytes.
std::string batch(size_t first) {
  std::string body;
  for (size_t i = first; i < first + kBatch; ++i) {
    body += R"({"channel":"c)" + std::to_string(i % kChannels) + R"(","data":")" + std::string(62, 'x') + "\"}\n";
  }
  return "POST /publish HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n\r\n" + body;
}

void publishMany(uint16_t port, size_t count) {
  Poller poller;
  std::vector<std::unique_ptr<Publisher>> publishers;
  size_t sent = 0;
  const auto next = [&](Publisher& publisher) {
    if (sent >= count) return;
    publisher.send(batch(sent), 1);
    sent += kBatch;
  };
  for (size_t i = 0; i < kPublishers; ++i) {
    publishers.push_back(std::make_unique<Publisher>(poller, port));
    Publisher& publisher = *publishers.back();
    publisher.onAnswers([&](uint64_t) { next(publisher); });
    next(publisher);
  }
  for (const auto& publisher : publishers) publisher->drain();
}

/// A storage server and the nodes that use it.
class Cluster {
 public:
  Cluster(const Options& options, const Programs& programs, int server_cpu, int own_cpu)
      : engine_(options.engine, server_cpu), programs_(programs), cpu_(own_cpu) {
    programs_.transport = options.name;
    programs_.engine = "127.0.0.1:" + std::to_string(engine_.port());
  }

  const EngineServer& engine() const { return engine_; }
  const Server& add() { return *nodes_.emplace_back(std::make_unique<Server>(ServerKind::Ours, programs_, cpu_)); }
  /// Waits until every node has `count` events.
  void await(size_t count) const {
    for (const auto& node : nodes_) awaitMetric(node->port(), "sse_channel_events", static_cast<double>(count));
  }

 private:
  EngineServer engine_;
  Programs programs_;
  int cpu_;
  std::vector<std::unique_ptr<Server>> nodes_;
};

void measureWaits(Cluster cluster, Figures& bare, Figures& nodes) {
  constexpr const char* kName = "publish p50, µs";
  const std::string event(64, 'x');
  bare[kName] = runClient(cluster.engine(), [&](EngineClient& client) {
                  client.makeLog();
                  return medianWait([&] { client.publish(event); });
                }).result();
  Poller poller;
  const PublishRequests requests(ServerKind::Ours, 64);
  Publisher publisher(poller, cluster.add().port());
  size_t sequence = 0;
  nodes[kName] = medianWait([&] {
    std::string out;
    requests.append(out, 0, ++sequence);
    publisher.send(out, 1);
    publisher.drain();
  });
}

double bareRate(Cluster cluster, size_t events) {
  const uint16_t port = cluster.add().port();
  std::vector<Child> readers;
  readers.reserve(kReaders);
  for (size_t i = 0; i < kReaders; ++i) {
    readers.push_back(runClient(cluster.engine(), [&](EngineClient& client) {
      client.read(events);
      return static_cast<double>(nowNs());
    }));
  }
  usleep(kSettleUs);
  const int64_t started = nowNs();
  publishMany(port, events);
  double last = 0;
  for (const Child& reader : readers) last = std::max(last, reader.result());
  return static_cast<double>(events) / ((last - static_cast<double>(started)) / 1e9);
}

double nodeRate(Cluster cluster, size_t events, Figures& figures) {
  const uint16_t port = cluster.add().port();
  for (size_t i = 0; i < kReaders; ++i) cluster.add();
  const int64_t started = nowNs();
  publishMany(port, events);
  cluster.await(events);
  const double rate = static_cast<double>(events) / secondsSince(started);
  const int64_t late = nowNs();
  cluster.add();
  figures["startup time of a new node (s)"] = secondsSince(late);
  return rate;
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

[[noreturn]] void usage(const std::string& problem) {
  std::cerr << problem << "\n" << kUsage;
  std::exit(64);
}

Options parse(const std::vector<std::string>& arguments) {
  Options options;
  if (arguments.empty()) usage("expected nats or redis");
  options.name = arguments[0];
  if (options.name != "nats" && options.name != "redis") usage("expected nats or redis, got " + options.name);
  options.engine = options.name == "nats" ? Engine::Nats : Engine::Redis;
  for (size_t i = 1; i + 1 < arguments.size(); i += 2) {
    const size_t count = std::strtoul(arguments[i + 1].c_str(), nullptr, 10);
    if (count == 0 || count > 400'000) usage(arguments[i] + ": expected 1 to 400000, got " + arguments[i + 1]);
    if (arguments[i] == "--runs")
      options.runs = count;
    else if (arguments[i] == "--events")
      options.events = count;
    else
      usage("unknown option " + arguments[i]);
  }
  return options;
}

}  // namespace

int main(int argc, char** argv) {
  const Options options = parse({argv + 1, argv + argc});
  killServersOnSignals();
  const std::vector<int> cpus = allowedCpus();
  pinTo(cpus.front());
  const std::filesystem::path folder = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  Programs programs;
  programs.ours = folder / "sse-cluster";
  programs.plugins = folder.parent_path() / "plugins";

  std::map<std::string, std::map<std::string, std::vector<double>>> all;
  for (size_t run = 0; run < options.runs; ++run) {
    Figures bare;
    Figures nodes;
    const auto cluster = [&] { return Cluster(options, programs, cpus.back(), cpus.front()); };
    measureWaits(cluster(), bare, nodes);
    bare["events/s"] = bareRate(cluster(), options.events);
    nodes["events/s"] = nodeRate(cluster(), options.events, nodes);
    for (const auto& [name, value] : bare) all[name]["bare"].push_back(value);
    for (const auto& [name, value] : nodes) all[name]["nodes"].push_back(value);
    for (const auto& [name, value] : bare) all[name]["nodes / bare"].push_back(nodes[name] / value);
  }
  std::cout << options.name << ", medians of " << options.runs << " runs with " << options.events << " events\n";
  for (const auto& [name, columns] : all) {
    std::cout << name;
    for (const auto& [column, values] : columns) std::cout << " | " << column << " " << median(values);
    std::cout << "\n";
  }
}
