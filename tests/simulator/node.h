#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "replica/ordered_log.h"
#include "replica/replica.h"
#include "simulator/rng.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_logger.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

namespace sse::simulator {

inline constexpr Duration kTick{250};
inline constexpr Duration kPeerTimeout{1000};

/// One process of a node: the product's replica, on a loop that the simulation drives.
struct Node {
  struct Parts {
    Tag tag;
    channel::Limits limits;
    Duration age;  ///< of the simulation
    Rng& rng;
    Metrics& metrics;
    std::function<bool(const Tag& peer)> linked;
    std::function<void()> appended;  ///< the journal has new events of this node
  };

  explicit Node(const Parts& parts)
      : started(startAt(parts.age)),
        replica({.tag = parts.tag,
                 .limits = parts.limits,
                 .peer_timeout = kPeerTimeout,
                 .state = state,
                 .bus = bus,
                 .control = loop,
                 .log = logger,
                 .metrics = parts.metrics,
                 .linked = parts.linked,
                 .now_us = [this] { return nowUs(); },
                 .unix_ms = [this] { return nowUs() / 1000; },
                 .random = [&rng = parts.rng] { return rng.next(); }}),
        appender(shared, loop, parts.appended),
        appended_(parts.appended) {
    shared.peers.follow(bus, true);
    replica.tick();
    scheduleTick();
  }

  /// Calls `current` when the node may start serving.
  void followLog(std::function<void()> current = [] {}) {
    replica.useLog({.log = true}, logger, std::move(current));
    log = replica.log();
  }
  /// Delivers a message of the transport.
  template <typename Message>
  void receive(Message message) {
    bus.publish(std::move(message));
    loop.run();
  }
  [[nodiscard]] std::int64_t nowUs() const { return base::microseconds(loop.now()); }

  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeLogger logger;
  const std::int64_t started;
  std::atomic<publish::NodeState> state{publish::NodeState::Starting};
  replica::Replica replica;
  channel::Journal& journal = replica.journal();
  resume::OtherNodes& others = replica.others();
  publish::Shared& shared = replica.publishing();
  publish::Appender appender;  ///< of an event loop, which serves the clients
  replica::OrderedLog* log = nullptr;
  std::vector<Registration> registrations;  ///< of its transport
  bool cut = false;                         ///< from its peers, or from the log

 private:
  std::int64_t startAt(Duration age) {
    loop.advance(age);
    return nowUs();
  }

  void scheduleTick() {
    ticker_ = loop.after(kTick, [this] {
      scheduleTick();
      replica.tick();
      // The tick may have ended the run of a lost writer, using the replica's own Appender.
      appended_();
    });
  }

  const std::function<void()> appended_;
  Registration ticker_;
};

}  // namespace sse::simulator
