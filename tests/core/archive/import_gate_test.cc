#include "archive/import_gate.h"

#include <atomic>
#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "core/channel/book.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

namespace sse::archive {
namespace {

/// Counts the events that are appended, and never responds.
struct CountingLog final : publish::EventLog {
  void append(std::vector<Append> appends) override { appended += appends.size(); }
  void beforeLast(std::vector<std::string>, std::size_t, std::function<void(std::uint64_t)>) override {}
  void reaches(std::uint64_t, std::function<void(bool)>) override {}
  void recover(std::vector<std::string>, std::function<void(bool)>) override {}
  void catchUp(std::function<void(bool)>) override {}

  std::size_t appended = 0;
};

struct GatedNode {
  GatedNode() {
    shared.log = &log;
    gate.watch(bus);
  }
  void receive(const channel::EntryRef& entry) {
    bus.publish(PeerEvents{.peer = "log", .batch = {{entry->view()}, nullptr}, .hole = {}});
    loop.run();
  }
  void receive(LogChanged::State state) {
    bus.publish(LogChanged{.state = state});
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
  ImportGate gate{appender, [this] { ++openings; }};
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
    node.loop.advance(time);
    node.loop.run();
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

}  // namespace
}  // namespace sse::archive
