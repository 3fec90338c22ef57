#include "archive/import_gate.h"

#include <atomic>
#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "core/channel/book.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

namespace sse::archive {
namespace {

/// Counts the events that are appended. It responds only to `catchUp`, when the test calls `caught_up`.
struct CountingLog final : publish::EventLog {
  void append(std::vector<Append> appends) override { appended += appends.size(); }
  void beforeLast(std::vector<std::string>, std::size_t, std::function<void(std::optional<std::uint64_t>)>,
                  channel::Requester) override {}
  void reaches(std::uint64_t, std::function<void(bool)>, channel::Requester) override {}
  void keepsAfter(std::uint64_t, std::function<void(std::optional<bool>)>, channel::Requester) override {}
  void recover(std::vector<std::string>, std::function<void(bool)>, channel::Requester) override {}
  void catchUp(std::function<void(bool)> done) override { caught_up = std::move(done); }

  std::size_t appended = 0;
  std::function<void(bool)> caught_up;
};

struct GatedNode {
  GatedNode() {
    shared.log = &log;
    gate.watch(bus);
  }
  void receive(const channel::EntryRef& entry, std::uint64_t number = 0) {
    auto event = entry->view();
    event.id.number = number;
    bus.publish(PeerEvents{.peer = "log", .batch = {{event}, nullptr}, .hole = {}});
    loop.run();
  }
  void receive(LogChanged::State state) {
    bus.publish(LogChanged{.state = state});
    loop.run();
  }
  void wait(Duration time) {
    loop.advance(time);
    loop.run();
  }
  void finishCatchUp(bool is_current) {
    if (const auto done = std::exchange(log.caught_up, nullptr)) done(is_current);
    loop.run();
  }
  [[nodiscard]] bool isBlocked() const { return !gate.problem().empty(); }

  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeMetrics metrics;
  test::Book book;
  CountingLog log;
  publish::Counters counters{metrics};
  std::atomic<publish::NodeState> state{publish::NodeState::Starting};
  publish::Shared shared{book.journal, counters, state};
  publish::Appender appender{shared, loop};
  int openings = 0;
  ImportGate gate{appender, [this](bool is_closed) { openings += is_closed ? 0 : 1; }};
};

TEST_CASE("a node is blocked from an import's first marker until its completion") {
  GatedNode node;
  CHECK_FALSE(node.isBlocked());
  node.receive(importMarker());
  node.receive(LogChanged::State::Current);
  CHECK(node.isBlocked());
  node.receive(importCompletion());
  CHECK_FALSE(node.isBlocked());
  CHECK(node.openings == 1);
}

TEST_CASE("a new event log unblocks a node only if it turns out to have no marker") {
  GatedNode node;
  node.receive(importMarker());
  node.receive(LogChanged::State::Entered);
  CHECK(node.isBlocked());
  node.receive(importMarker());
  node.receive(LogChanged::State::Current);
  CHECK(node.openings == 0);
  node.receive(LogChanged::State::Entered);
  node.receive(LogChanged::State::Current);
  CHECK_FALSE(node.isBlocked());
}

TEST_CASE("a blocked node renews the marker, but only while no import is writing one") {
  GatedNode node;
  const auto wait = [&node](Duration time) {
    node.wait(time);
    node.finishCatchUp(true);
  };
  for (int batch = 0; batch < 3; ++batch) {
    node.receive(importMarker());
    wait(ImportGate::kRenewalInterval / 2);
  }
  CHECK(node.log.appended == 0);
  wait(ImportGate::kRenewalInterval / 2);
  wait(ImportGate::kRenewalInterval);
  CHECK(node.log.appended == 2);
  node.receive(importCompletion());
  wait(ImportGate::kRenewalInterval);
  CHECK(node.log.appended == 2);
}

TEST_CASE("a node that lags does not renew the marker of an import that has completed") {
  GatedNode node;
  node.receive(importMarker());
  node.wait(ImportGate::kRenewalInterval);
  node.finishCatchUp(false);
  node.wait(ImportGate::kRenewalInterval);
  node.receive(importCompletion());
  node.finishCatchUp(true);
  CHECK(node.log.appended == 0);
}

TEST_CASE("a marker that a second peer passes on after the completion does not block a node") {
  GatedNode node;
  node.receive(importMarker(), 1);
  node.receive(importCompletion(), 9);
  node.receive(importMarker(), 5);
  CHECK_FALSE(node.isBlocked());
  node.receive(importMarker(), 10);
  CHECK(node.isBlocked());
}

}  // namespace
}  // namespace sse::archive
