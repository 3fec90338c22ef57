#include "memory/budget.h"

#include <doctest/doctest.h>

#include "support/fake_memory.h"

using namespace sse;
using memory::Pressure;
using test::FakeMemory;
using test::kMiB;

TEST_CASE("the pressure rises with the usage, and falls a little later") {
  FakeMemory node(100 * kMiB);
  const auto at = [&](std::size_t percent) {
    node.fillTo(percent);
    return node.budget.pressure();
  };
  CHECK(at(82) == Pressure::None);
  CHECK(at(83) == Pressure::RejectStreams);
  CHECK(at(86) == Pressure::CloseStalled);
  CHECK(at(88) == Pressure::EvictHistory);
  CHECK(at(91) == Pressure::RejectState);
  CHECK(at(96) == Pressure::MoveStreams);
  CHECK(at(90) == Pressure::RejectState);
  CHECK(at(82) == Pressure::RejectStreams);
  CHECK(at(81) == Pressure::None);
}

TEST_CASE("a full node replaces streams that have left, unless its usage rises") {
  FakeMemory node(100 * kMiB);
  const auto vacancies = [&](std::size_t streams) {
    node.budget.noteStreams(streams);
    int count = 0;
    while (node.budget.takeVacancy()) ++count;
    return count;
  };
  node.fillTo(84);
  CHECK(vacancies(1000) == 0);
  CHECK(vacancies(950) == 0);
  CHECK(vacancies(500) == 400);
  node.fillTo(85);
  CHECK(vacancies(500) == 0);

  node.fillTo(50);
  node.budget.noteStreams(500);
  node.fillTo(84);
  CHECK(vacancies(500) == 0);
}

TEST_CASE("a node that is full of connections has room for a page in each of them") {
  for (const std::size_t heap_per_connection : {300, 3'000, 37'000}) {
    FakeMemory node(128 * kMiB);
    std::size_t count = 0;
    for (; node.budget.pressure() < Pressure::RejectState; ++count) {
      node.budget.addConnections(1);
      node.resident += heap_per_connection;
      node.budget.sample();
    }
    CHECK(node.resident + count * (4096 + memory::pageSize()) + node.budget.queueLimit() < 128 * kMiB);
  }
}

TEST_CASE("surplus history does not reject streams, but delays no other level") {
  FakeMemory node(100 * kMiB);
  node.budget.noteSurplus(30 * kMiB, 80 * kMiB);
  node.fillTo(85);
  CHECK(node.budget.pressure() == Pressure::None);
  node.fillTo(86);
  CHECK(node.budget.pressure() == Pressure::CloseStalled);
  node.fillTo(84);
  node.budget.noteSurplus(0, 80 * kMiB);
  CHECK(node.budget.pressure() == Pressure::RejectStreams);
}

TEST_CASE("connections wait for one eviction at most, and are rejected if it frees nothing") {
  FakeMemory node(100 * kMiB);
  node.budget.noteSurplus(30 * kMiB, 80 * kMiB);
  node.fillTo(82);
  CHECK_FALSE(node.budget.awaitsEviction());
  node.fillTo(84);
  CHECK(node.budget.awaitsEviction());
  node.budget.noteSurplus(26 * kMiB, 84 * kMiB);
  CHECK(node.budget.pressure() == Pressure::RejectStreams);
  CHECK_FALSE(node.budget.awaitsEviction());
  node.fillTo(90);
  node.budget.noteSurplus(kMiB / 2, 84 * kMiB);
  CHECK_FALSE(node.budget.awaitsEviction());
}

TEST_CASE("a few connections count only with their sockets") {
  FakeMemory node(100 * kMiB);
  node.budget.addConnections(50);
  CHECK(node.budget.used() == 50 * memory::Budget::kSocketBytes);
}

TEST_CASE("a neighbor in the cgroup counts only as far as it leaves less room than the node's limit") {
  FakeMemory node(100 * kMiB);
  node.fillTo(20);
  const auto used_with = [&](const memory::CgroupUsage& cgroup) {
    node.budget.noteCgroup(cgroup, 5 * kMiB);
    return node.budget.used() / kMiB;
  };
  CHECK(used_with({}) == 20);
  CHECK(used_with({.limit = 100 * kMiB, .fixed = 15 * kMiB, .kernel_caches = 60 * kMiB}) == 20);
  CHECK(used_with({.limit = 100 * kMiB, .fixed = 65 * kMiB}) == 70);
  CHECK(used_with({.limit = 100 * kMiB, .fixed = 15 * kMiB, .socket_queues = 30 * kMiB}) == 50);
  CHECK(used_with({.limit = 4000 * kMiB, .fixed = 3500 * kMiB}) == 20);
  CHECK(used_with({.limit = 4000 * kMiB, .fixed = 3985 * kMiB}) == 90);
  CHECK(node.budget.pressure() == Pressure::EvictHistory);
  CHECK(used_with({.limit = 50 * kMiB, .fixed = 15 * kMiB}) == 20);
}

TEST_CASE("the pages that are set aside for connections do not count again when the kernel charges them") {
  FakeMemory node(1000 * kMiB);
  node.fillTo(2);
  node.budget.addConnections(10'000);
  const auto idle = node.budget.used();
  node.budget.noteCgroup({.limit = 1000 * kMiB,
                          .fixed = node.resident + 10'000 * std::size_t{3'000},
                          .kernel_caches = 10'000 * std::size_t{1'000},
                          .socket_queues = 10'000 * memory::pageSize()},
                         0);
  CHECK(node.budget.used() == idle);
}

TEST_CASE("socket queues can close stalled connections, but never evict history") {
  FakeMemory node(100 * kMiB);
  node.fillTo(50);
  node.budget.addQueued(48 * kMiB);
  CHECK(node.budget.pressure() == Pressure::CloseStalled);
  CHECK(node.budget.hasRoom(10 * kMiB, Pressure::RejectState));
}

TEST_CASE("socket queues keep some room on a full node") {
  FakeMemory node(100 * kMiB);
  node.fillTo(50);
  CHECK(node.budget.queueLimit() == 41 * kMiB);
  node.fillTo(95);
  CHECK(node.budget.queueLimit() == 3 * kMiB);
}

TEST_CASE("a burst is noticed without waiting for the periodic sample") {
  FakeMemory node(100 * kMiB);
  node.fillTo(80);
  while (node.budget.pressure() == Pressure::None) {
    node.resident += 40'000;
    node.budget.noteGrowth(40'000);
    REQUIRE(node.resident < 84 * kMiB);
  }
}

TEST_CASE("the retry delay grows with the number of rejected clients, up to a maximum, and then recovers") {
  FakeMemory node;
  const Clock::time_point now{std::chrono::hours(1)};
  const auto after = [&](int clients) {
    Duration delay{};
    while (clients-- > 0) delay = node.budget.nextRetryDelay(now);
    return delay;
  };
  CHECK(after(1) == Duration(5'000));
  CHECK(after(1'000) == Duration(15'000));
  CHECK(after(100'000) == Duration(40'000));
  CHECK(node.budget.nextRetryDelay(now + Duration(60'000)) == Duration(5'000));
}

TEST_CASE("the buffer budget follows from the limit, whatever the number of loops, and shrinks under pressure") {
  CHECK(FakeMemory(16'000 * kMiB, 63).budget.buffers().limit() == 128 * kMiB);
  FakeMemory node(96 * kMiB, 63);
  CHECK(node.budget.buffers().limit() == 12 * kMiB);
  node.fillTo(87);
  CHECK(node.budget.buffers().limit() == 3 * kMiB);
}

TEST_CASE("responses get shorter as the buffer budget fills") {
  FakeMemory node;
  auto& buffers = node.budget.buffers();
  CHECK(buffers.responseSize() > kMiB);
  {
    const memory::Charge polls(buffers, memory::Use::Poll, 95 * kMiB);
    CHECK(buffers.responseSize() == kMiB / 8);
    CHECK(buffers.acceptsWork());
  }
  CHECK(buffers.used() == 0);
}

TEST_CASE("the responses that all loops begin at the same moment fit into the buffer budget together") {
  for (const std::size_t loops : {1U, 8U, 32U, 63U}) {
    CAPTURE(loops);
    FakeMemory node(96 * kMiB, loops);
    auto& buffers = node.budget.buffers();
    const memory::Charge earlier(buffers, memory::Use::Response, 4 * kMiB);
    // A loop charges a response only after it has copied the events, so all loops can see the same free room.
    const memory::Charge polls(buffers, memory::Use::Poll, loops * buffers.responseSize());
    CHECK(buffers.used() < buffers.limit());
  }
}
