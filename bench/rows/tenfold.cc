// Measures the cost of ten times as many channels, retained events or peers, alternating a small and a large node.
#include <algorithm>
#include <array>
#include <chrono>
#include <random>
#include <stdexcept>
#include <sys/socket.h>
#include <thread>

#include "bench/h2_swarm.h"
#include "bench/publisher.h"
#include "bench/row.h"
#include "bench/scrape.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr size_t kTimes = 10;
constexpr size_t kBatch = 128;  ///< publishes per write; a low overhead makes scaling costs easier to see

std::string ownChannel(size_t reader) { return "/subscribe/" + std::to_string(reader); }

std::string digitsOf(uint64_t sequence) {
  const std::string digits = std::to_string(sequence);
  return std::string(kMarkerDigits - digits.size(), '0') + digits;
}

/// Publishes 64-byte events to random channels. Sequential access would follow the channels' order in memory, which
/// would let the CPU prefetch them.
class Events {
 public:
  /// If `ids` is true, each event carries its sequence number within the channel as the publisher's ID.
  explicit Events(size_t channels, bool ids = false) : next_(channels), ids_(ids) {}

  /// Publishes `count` events in one write, and waits for the responses.
  void publish(Publisher& publisher, size_t count) {
    std::string out;
    for (size_t i = 0; i < count; ++i, ++total_) append(out, total_ < next_.size() ? total_ : chance_() % next_.size());
    publisher.send(out, count);
    publisher.drain();
  }

  /// Returns true once every channel has an event. Until then, channels are chosen in order.
  bool reachedAll() const { return total_ >= next_.size(); }
  uint64_t total() const { return total_; }
  /// Returns the next sequence number of each channel.
  const std::vector<uint64_t>& next() const { return next_; }

 private:
  void append(std::string& out, size_t channel) {
    const std::string digits = digitsOf(next_[channel]++);
    const std::string body =
        (ids_ ? R"({"id":")" + digits + R"(","data":")" : R"({"data":")") + filling_ + kMarker + digits + "\"}";
    out += "POST /publish/" + std::to_string(channel);
    out += " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ";
    out += std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  const std::string filling_ = std::string(64 - kMarkerDigits - 3, 'x');
  std::vector<uint64_t> next_;
  bool ids_;
  uint64_t total_ = 0;
  std::mt19937_64 chance_;
};

/// Waits until the readers have `total` events, each once and in order. Throws std::runtime_error otherwise.
template <typename Readers>
void expect(Readers& readers, uint64_t total) {
  if (!readers.await(total) || readers.tally().wrong() > 0) throw std::runtime_error("events were lost or duplicated");
}

/// Returns the initial position that the server sends to a new stream.
std::string positionOf(const Server& server) {
  const int fd = connectTo(server.port());
  sendAll(fd, subscribeRequest(0));
  std::string text(4096, '\0');
  recv(fd, text.data(), text.size(), 0);
  closeHard(fd);
  const size_t id = text.find("\nid: ");
  if (id == std::string::npos) throw std::runtime_error("a stream began without a position");
  return text.substr(id + 5, text.find('\n', id + 5) - id - 5);
}

struct Shape {
  size_t budget_kib;
  size_t connections;  ///< equal for the small and the large node, so that both make the same system calls
  size_t streams;      ///< streams per connection, each with its own channel
  bool read;           ///< if false, the channels are created but no streams are opened
};

/// A node whose history budget is full, so that each new event evicts the oldest event of all.
class FullBudget {
 public:
  FullBudget(const Server& model, const Shape& shape)
      : node(model.twin({"--history.budget", std::to_string(std::max<size_t>(shape.budget_kib, 1024)) + "KiB",
                         "--history.max_events", "1000000", "--history.max_bytes", "1GiB"})),
        events_(shape.connections * shape.streams) {
    if (shape.read) readers_.connect(shape.connections, shape.streams, ownChannel);
    publisher_.emplace(poller_, node->port());
    while (!events_.reachedAll()) publish();
    bytes = node->process().anonymousBytes();
    while (metricOf(node->port(), "sse_channel_evicted_total{by=\"budget\"}") == 0) {
      for (size_t i = 0; i < 100; ++i) publish();
    }
  }

  uint64_t publish() {
    events_.publish(*publisher_, kBatch);
    if (readers_.size() > 0) expect(readers_, events_.total());
    return kBatch;
  }

  std::unique_ptr<Server> node;
  uint64_t bytes = 0;  ///< memory with one event per channel; a full budget would hide the channels' cost

 private:
  Events events_;
  Poller poller_;
  H2Swarm readers_{poller_, node->port()};
  std::optional<Publisher> publisher_;
};

/// A node whose channels are full, so that each new event evicts the oldest event of its channel.
class FullChannels {
 public:
  FullChannels(const Server& model, const Sizes& sizes, size_t times, bool ids)
      : node(model.twin({"--history.budget", "4GiB", "--history.max_events", std::to_string(kKept * times)})),
        events_(std::max<size_t>(sizes.channels / 10, 1), ids),
        ids_(ids) {
    while (std::ranges::min(events_.next()) <= kKept * times) publish();
    bytes = node->process().anonymousBytes();
  }

  uint64_t publish() {
    events_.publish(publisher_, kBatch);
    return kBatch;
  }

  /// Simulates a disconnect during which the reader of each channel misses about kMissed events.
  void leave() {
    position_ = positionOf(*node);
    missed_from_ = events_.next();
    for (missed_ = 0; missed_ < kMissed * missed_from_.size();) missed_ += publish();
  }

  /// Reconnects all readers. They resume from a publisher's ID if the events have one.
  uint64_t resume() {
    Swarm readers(poller_, node->port());
    readers.connect(
        missed_from_.size(),
        [this](size_t i) { return subscribeRequest(i, ids_ ? digitsOf(missed_from_[i] - 1) : position_); },
        [this](size_t i) { return missed_from_[i]; });
    expect(readers, missed_);
    return missed_;
  }

  std::unique_ptr<Server> node;
  uint64_t bytes = 0;

 private:
  static constexpr size_t kKept = 100;  // events retained per channel on the small node
  static constexpr size_t kMissed = 40;

  Events events_;
  bool ids_;
  Poller poller_;
  Publisher publisher_{poller_, node->port()};
  std::string position_;
  std::vector<uint64_t> missed_from_;  // by channel
  uint64_t missed_ = 0;
};

/// A node with one reader per channel, fully meshed with its peers. The peers run on the client's CPU, because real
/// peers would not disturb the node's CPU caches.
class Cluster {
 public:
  Cluster(const Server& model, size_t peers) : node(model.gossiper(0)) {
    while (peers_.size() < peers) peers_.push_back(model.gossiper(node->gossipPort(), allowedCpus().front()));
    awaitMetric(node->port(), "sse_relay_links", 2.0 * static_cast<double>(peers));
    for (const auto& peer : peers_) awaitMetric(peer->port(), "sse_relay_links", 2.0 * static_cast<double>(peers));
    for (const auto& peer : peers_) at_peers_.push_back(std::make_unique<Publisher>(poller_, peer->port()));
    readers_.connect(1, kChannels, ownChannel);
    far_readers_.emplace(poller_, peers_.back()->port());
    far_readers_->connect(1, kChannels, ownChannel);
    at_node_.emplace(poller_, node->port());
    publish();  // the connection would time out without a first request
    while (std::ranges::min(events_.next()) < kKept) round(*at_peers_[turn_++ % peers]);
    bytes = node->process().anonymousBytes();
  }

  uint64_t publish() { return paced(*at_node_); }
  /// Publishes one round on the next peer, in round-robin order.
  uint64_t receive() { return paced(*at_peers_[turn_++ % at_peers_.size()]); }

  /// Returns the CPU microseconds per second with only one round every 100 ms. This is a fixed cost: peers report their
  /// positions four times a second while the positions change, regardless of the number of events.
  double standingCost(double seconds) {
    const auto before = node->process().cpuNs();
    const int64_t begin = nowNs();
    do {
      receive();
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    } while (static_cast<double>(nowNs() - begin) < seconds * 1e9);
    return static_cast<double>(node->process().cpuNs() - before) * 1e6 / static_cast<double>(nowNs() - begin);
  }

  std::unique_ptr<Server> node;
  uint64_t bytes = 0;

 private:
  static constexpr size_t kChannels = 32;
  static constexpr size_t kKept = 1'000;  // history.max_events
  static constexpr size_t kRound = 32;    // events in a message between nodes, however many peers there are
  static constexpr std::chrono::milliseconds kRoundEvery{4};

  /// Runs rounds at the same pace in both clusters. Many peers on one CPU need longer for a round, and a node that has
  /// slept for longer runs more slowly.
  uint64_t paced(Publisher& publisher) {
    const auto next = std::chrono::steady_clock::now() + kRoundEvery;
    round(publisher);
    std::this_thread::sleep_until(next);
    return kRound;
  }

  void round(Publisher& publisher) {
    events_.publish(publisher, kRound);
    expect(readers_, events_.total());
    expect(*far_readers_, events_.total());
  }

  std::vector<std::unique_ptr<Server>> peers_;
  Events events_{kChannels};
  Poller poller_;
  H2Swarm readers_{poller_, node->port()};
  std::optional<H2Swarm> far_readers_;
  std::optional<Publisher> at_node_;
  std::vector<std::unique_ptr<Publisher>> at_peers_;
  size_t turn_ = 0;
};

/// One value for the small node, followed by one for the large node.
template <typename Value>
using Both = std::array<Value, 2>;

struct Cost {
  double all = 0;
  double control = 0;  ///< the control thread's share of `all`
  double seconds = 0;  ///< wall-clock time
};

/// Runs `work` on both nodes in alternating turns, and returns the CPU time per event in microseconds. This includes
/// what a node does between its turns.
template <typename Case>
Both<Cost> inTurns(Both<Case>& cases, uint64_t (Case::*work)(), const Sizes& sizes) {
  constexpr size_t kTurns = 16;
  const auto spent = [&](size_t i) {
    const Process& process = cases[i].node->process();
    return Cost{static_cast<double>(process.cpuNs()) / 1e3, static_cast<double>(process.cpuNs("sse-control")) / 1e3};
  };
  const Both<Cost> before{spent(0), spent(1)};
  const int64_t begin = nowNs();
  Both<double> events{};
  for (size_t turn = 0; turn < 2 * kTurns; ++turn) {
    const int64_t end = nowNs() + static_cast<int64_t>(sizes.seconds * 1e9 / kTurns);
    while (nowNs() < end) events[turn % 2] += static_cast<double>((cases[turn % 2].*work)());
  }
  const auto cost = [&](size_t i) {
    const Cost now = spent(i);
    return Cost{(now.all - before[i].all) / events[i], (now.control - before[i].control) / events[i],
                static_cast<double>(nowNs() - begin) / 1e9 / events[i]};
  };
  return {cost(0), cost(1)};
}

void note(RowResult& result, const std::string& name, double small, double large) {
  result.metrics[name + "_small"] = small;
  result.metrics[name + "_large"] = large;
  result.metrics[name + "_ratio"] = large / small;
}

void noteCpu(RowResult& result, const std::string& name, const Both<Cost>& costs) {
  note(result, name + "_cpu", costs[0].all, costs[1].all);
}

/// Records the memory use of both nodes, in MB.
template <typename Case>
void noteMemory(RowResult& result, const std::string& name, const Both<Case>& cases) {
  note(result, name + "_memory", static_cast<double>(cases[0].bytes) / 1e6, static_cast<double>(cases[1].bytes) / 1e6);
}

void growChannels(const Server& model, const Sizes& sizes, bool read, RowResult& result) {
  const std::string name = read ? "readers" : "channels";
  const auto shape = [&](size_t times) {  // 64 MiB for 10,000 channels
    return Shape{sizes.channels * 64 * 1024 / 10'000, (sizes.channels + 19) / 20, 20 * times, read};
  };
  Both<FullBudget> cases{FullBudget(model, shape(1)), FullBudget(model, shape(kTimes))};
  noteCpu(result, name, inTurns(cases, &FullBudget::publish, sizes));
  noteMemory(result, name, cases);
}

void growHistory(const Server& model, const Sizes& sizes, bool ids, RowResult& result) {
  const std::string name = ids ? "ids" : "history";
  Both<FullChannels> cases{FullChannels(model, sizes, 1, ids), FullChannels(model, sizes, kTimes, ids)};
  noteCpu(result, name, inTurns(cases, &FullChannels::publish, sizes));
  for (auto& each : cases) each.leave();
  noteCpu(result, name + "_resume", inTurns(cases, &FullChannels::resume, sizes));
  noteMemory(result, name, cases);
}

/// Measures ten times as much history in channels that have readers. The size is set with `history.budget`, because
/// such channels may exceed their own limits to retain the events of the last three seconds.
void growReadHistory(const Server& model, const Sizes& sizes, RowResult& result) {
  const auto shape = [&](size_t times) {  // ten events for each of sizes.channels
    return Shape{sizes.channels * 3 * times, (sizes.channels + 1'999) / 2'000, 200, true};
  };
  Both<FullBudget> cases{FullBudget(model, shape(1)), FullBudget(model, shape(kTimes))};
  noteCpu(result, "history_read", inTurns(cases, &FullBudget::publish, sizes));
}

/// Measures ten times as many peers. The control thread sends a node's own events to its peers, so its CPU time is
/// reported separately, per peer.
void growPeers(const Server& model, const Sizes& sizes, RowResult& result) {
  Both<Cluster> cases{Cluster(model, sizes.peers), Cluster(model, sizes.peers * kTimes)};
  const auto peers = static_cast<double>(sizes.peers);
  const auto [few, many] = inTurns(cases, &Cluster::receive, sizes);
  const double fewer = cases[0].standingCost(sizes.seconds);
  const double more_peers = cases[1].standingCost(sizes.seconds) - fewer;
  result.metrics["peer_us_per_s"] = more_peers / (peers * (kTimes - 1));
  note(result, "receive_all_cpu", few.all, many.all);
  note(result, "receive_cpu", few.all, many.all - more_peers * many.seconds);
  const auto [small, large] = inTurns(cases, &Cluster::publish, sizes);
  note(result, "publish_cpu", small.all - small.control, large.all - large.control);
  note(result, "send_cpu", small.control / peers, large.control / peers / kTimes);
  noteMemory(result, "peers", cases);
}

}  // namespace

RowResult runTenfold(Server& server, const Sizes& sizes) {
  RowResult result;
  for (const bool read : {false, true}) growChannels(server, sizes, read, result);
  for (const bool ids : {false, true}) growHistory(server, sizes, ids, result);
  growReadHistory(server, sizes, result);
  growPeers(server, sizes, result);
  return result;
}

}  // namespace sse::bench
