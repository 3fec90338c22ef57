#include "bench/workload.h"

#include <algorithm>
#include <optional>
#include <stdexcept>

#include "bench/crowd.h"
#include "bench/h2_swarm.h"
#include "bench/scrape.h"
#include "bench/side.h"
#include "bench/tls.h"

namespace sse::bench {

namespace {

constexpr size_t kStreams = 200;

std::string channelOf(size_t subscriber) { return subscribeRequest(subscriber); }
std::string oneChannel(size_t) { return subscribeRequest(0); }

/// Sends one event at a time to all subscribers of a channel.
template <typename Subscribers>
class FanOut final : public Workload {
 public:
  template <typename... Connect>
  explicit FanOut(Server& server, Connect... connect) : Workload(server), swarm_(poller_, server.port()) {
    swarm_.connect(connect...);
    side_.publisher.emplace(poller_, server.port());
  }
  template <typename Request>
  FanOut(Server& server, Tls* tls, size_t count, Request request)
      : Workload(server), swarm_(poller_, server.port(), tls) {
    swarm_.connect(count, request);
    side_.publisher.emplace(poller_, server.port(), tls);
  }

  uint64_t turn(double seconds) override {
    const uint64_t before = side_.sequence;
    const int64_t end = nowNs() + static_cast<int64_t>(seconds * 1e9);
    do {
      if (!side_.round(requests_)) throw std::runtime_error("an event did not reach all subscribers");
    } while (nowNs() < end);
    return (side_.sequence - before) * swarm_.size();
  }

 private:
  Poller poller_;
  Subscribers swarm_;
  Side<Subscribers> side_{server_, swarm_};
  const PublishRequests requests_{server_.kind(), 64};
};

/// Runs FanOut over TLS 1.3, on a separate node.
class SecuredFanOut final : public Workload {
 public:
  SecuredFanOut(Server& server, size_t count)
      : Workload(server), node_(server.secured()), work_(*node_, &tls_, count, oneChannel) {}

  uint64_t turn(double seconds) override { return work_.turn(seconds); }
  double spent() const override { return work_.spent(); }

 private:
  Tls tls_;
  std::unique_ptr<Server> node_;
  FanOut<Swarm> work_;
};

/// Publishers that keep a window of requests in flight, on channels without subscribers.
class Publishing final : public Workload {
 public:
  /// If `channels` is 0, there is one channel per publisher.
  Publishing(Server& server, size_t publishers, size_t window, size_t channels = 0)
      : Workload(server), window_(window), crowd_(poller_, server, publishers, std::max(channels, publishers)) {}

  uint64_t turn(double seconds) override {
    const uint64_t before = crowd_.answered();
    crowd_.run(window_, seconds);
    return crowd_.answered() - before;
  }

 private:
  size_t window_;
  Poller poller_;
  Crowd crowd_;
};

/// Publishers at one node, and a subscriber for each channel at the same node or another one.
class Delivery : public Workload {
 public:
  Delivery(Server& server, const Server& reader, size_t channels, size_t window)
      : Workload(server), window_(window), swarm_(poller_, reader.port()) {
    swarm_.connect(channels, channelOf);
    crowd_.emplace(poller_, server, kPublishers, channels);
  }

  uint64_t turn(double seconds) override {
    const uint64_t before = crowd_->answered();
    crowd_->run(window_, seconds);
    swarm_.await(crowd_->answered());
    if (swarm_.tally().received != crowd_->answered()) throw std::runtime_error("events were lost or duplicated");
    return crowd_->answered() - before;
  }

 private:
  static constexpr size_t kPublishers = 4;

  size_t window_;
  Poller poller_;
  Swarm swarm_;
  std::optional<Crowd> crowd_;
};

/// Events published at one node and delivered by another one, which receives them through the relay.
class Relayed final : public Workload {
 public:
  explicit Relayed(Server& server) : Workload(server), follower_(server.follower()) {
    awaitMetric(server.port(), "sse_relay_links", 1);
    delivery_ = std::make_unique<Delivery>(server, *follower_, 4, 32);
  }

  uint64_t turn(double seconds) override { return delivery_->turn(seconds); }
  double spent() const override { return Workload::spent() + static_cast<double>(follower_->process().cpuNs()) / 1e3; }

 private:
  std::unique_ptr<Server> follower_;
  std::unique_ptr<Delivery> delivery_;
};

/// Subscribers that connect, a few hundred at a time, and then disconnect.
class Visiting final : public Workload {
 public:
  Visiting(Server& server, size_t count) : Workload(server), count_(count) {}

  uint64_t turn(double seconds) override {
    uint64_t visits = 0;
    for (const int64_t end = nowNs() + static_cast<int64_t>(seconds * 1e9); visits == 0 || nowNs() < end;) {
      Swarm swarm(poller_, server_.port());
      swarm.connectQueued(count_, oneChannel, server_.process());
      visits += count_;
    }
    return visits;
  }

 private:
  size_t count_;
  Poller poller_;
};

/// Measures the memory of idle subscribers. A few hundred connect in each turn and stay connected.
class Staying final : public Workload {
 public:
  Staying(Server& server, size_t count) : Workload(server), count_(count) {}

  uint64_t turn(double) override {
    swarms_.push_back(std::make_unique<Swarm>(poller_, server_.port()));
    swarms_.back()->connect(count_, oneChannel);
    return count_;
  }
  double spent() const override { return static_cast<double>(server_.process().anonymousBytes()); }

 private:
  size_t count_;
  Poller poller_;
  std::vector<std::unique_ptr<Swarm>> swarms_;
};

using Begun = std::unique_ptr<Workload>;

Begun fanOut(Server& server, const Sizes& sizes) {
  return std::make_unique<FanOut<Swarm>>(server, sizes.fanout, oneChannel);
}
Begun fanOutHttp2(Server& server, const Sizes& sizes) {
  return std::make_unique<FanOut<H2Swarm>>(server, sizes.http2, kStreams);
}
Begun many(Server& server, const Sizes& sizes) {
  return std::make_unique<Delivery>(server, server, sizes.channels, 16);
}
Begun manyUnread(Server& server, const Sizes& sizes) {
  return std::make_unique<Publishing>(server, 4, 16, sizes.channels);
}
Begun publishPipelined(Server& server, const Sizes&) { return std::make_unique<Publishing>(server, 4, 32); }
Begun publishSingly(Server& server, const Sizes&) { return std::make_unique<Publishing>(server, 32, 1); }
Begun publishAlone(Server& server, const Sizes&) { return std::make_unique<Publishing>(server, 1, 1); }
Begun secured(Server& server, const Sizes& sizes) { return std::make_unique<SecuredFanOut>(server, sizes.tls); }
Begun relay(Server& server, const Sizes&) { return std::make_unique<Relayed>(server); }
Begun connect(Server& server, const Sizes& sizes) { return std::make_unique<Visiting>(server, sizes.idle); }
Begun idle(Server& server, const Sizes& sizes) { return std::make_unique<Staying>(server, sizes.idle); }

}  // namespace

const std::vector<HotPath>& hotPaths() {
  static const std::vector<HotPath> table = {
      {"fanout-64", "CPU per event, µs", fanOut, true},
      {"http2", "CPU per event, µs", fanOutHttp2},
      {"tls", "CPU per event, µs", secured},
      {"many", "CPU per publish and delivery, µs", many, true},
      {"many-unread", "CPU per publish, µs", manyUnread, true},
      {"publish-4x32", "CPU per publish, µs", publishPipelined, true},
      {"publish-32x1", "CPU per publish, µs", publishSingly, true},
      {"publish-1x1", "CPU per publish, µs", publishAlone, true},
      {"relay", "CPU of both nodes per event, µs", relay},
      {"connect", "CPU per subscriber, µs", connect, true},
      {"idle", "bytes per subscriber", idle},
  };
  return table;
}

}  // namespace sse::bench
