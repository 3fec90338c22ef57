#include "memory/buffer_list.h"

#include <deque>
#include <doctest/doctest.h>
#include <memory>
#include <random>

#include "sse/conformance/fake_loop.h"
#include "support/fake_memory.h"

using namespace sse;
using memory::Buffer;
using memory::BufferList;
using memory::Use;

namespace {

/// A request or response, which records what the list does to it.
struct Transfer {
  Transfer(BufferList& list, Use use, std::size_t bytes)
      : buffer(std::make_unique<Buffer>(list, Buffer::Callbacks{[this] { buffer.reset(); }, [this] { ++proceeded; }})) {
    buffer->set(use, bytes);
  }
  [[nodiscard]] bool isDropped() const { return buffer == nullptr; }

  std::unique_ptr<Buffer> buffer;
  int proceeded = 0;
};

/// Two loops that share a buffer budget of 16 MiB.
struct TwoLoops {
  Transfer& add(BufferList& on, Use use, std::size_t bytes) {
    loop.advance(Duration(1));
    auto& transfer = transfers.emplace_back(on, use, bytes);
    on.enforce();
    return transfer;
  }
  /// Begins a body of 1 MiB.
  Transfer& upload(Buffer::Reserved expected) {
    auto& transfer = add(list, Use::Request, Buffer::kUnreservedBytes);
    CHECK(transfer.buffer->reserve(test::kMiB) == expected);
    return transfer;
  }
  void fillReservations() {
    for (int i = 0; i < 4; ++i) upload(Buffer::Reserved::Yes);
  }

  test::FakeMemory node{128 * test::kMiB, 2};
  memory::BufferBudget& budget = node.budget.buffers();
  conformance::FakeLoop loop;
  BufferList list{node.budget, loop};
  BufferList other{node.budget, loop};
  std::deque<Transfer> transfers;
};

}  // namespace

TEST_CASE_FIXTURE(TwoLoops, "over the budget, the buffer that has gone longest without progress is dropped") {
  for (int i = 0; i < 16; ++i) add(list, Use::Request, test::kMiB);
  transfers[0].buffer->noteTransfer(Buffer::kProgressBytes);
  transfers[1].buffer->noteTransfer(1);
  add(list, Use::Request, test::kMiB);
  CHECK_FALSE(transfers[0].isDropped());
  CHECK(transfers[1].isDropped());
  CHECK(budget.used() == 16 * test::kMiB);
  CHECK(node.budget.limited().buffers_dropped.value() == 1);
}

TEST_CASE_FIXTURE(TwoLoops, "a flood of requests drops no response") {
  const auto& first = add(list, Use::Response, test::kMiB);
  const auto& second = add(list, Use::Response, test::kMiB);
  for (int i = 0; i < 160; ++i) add(list, Use::Request, test::kMiB);
  CHECK_FALSE(first.isDropped());
  CHECK_FALSE(second.isDropped());
}

TEST_CASE_FIXTURE(TwoLoops, "the loop that has filled the budget makes room, and not the one that exceeds it") {
  for (int i = 0; i < 16; ++i) add(other, Use::Request, test::kMiB);
  const auto& first = add(list, Use::Request, test::kMiB);
  add(list, Use::Request, test::kMiB);
  loop.advance(Duration(50));
  CHECK_FALSE(first.isDropped());
  CHECK(budget.used() == 16 * test::kMiB);
}

TEST_CASE_FIXTURE(TwoLoops, "a single response may exceed the budget while its client reads") {
  auto& large = add(list, Use::Response, 20 * test::kMiB);
  for (int second = 0; second < 5; ++second) {
    loop.advance(Duration(1'000));
    REQUIRE_FALSE(large.isDropped());
    large.buffer->noteTransfer(Buffer::kProgressBytes);
  }
  loop.advance(BufferList::kStaleTime + Duration(50));
  CHECK(large.isDropped());
}

TEST_CASE_FIXTURE(TwoLoops, "a stalled buffer stays while the budget has room") {
  const auto& stalled = add(list, Use::Request, test::kMiB);
  loop.advance(Duration(60'000));
  CHECK_FALSE(stalled.isDropped());
}

TEST_CASE_FIXTURE(TwoLoops, "a large body waits for another to finish, and a small one does not") {
  fillReservations();
  const auto& waiting = upload(Buffer::Reserved::Later);
  CHECK(add(list, Use::Request, 1).buffer->reserve(Buffer::kSmallBody) == Buffer::Reserved::Yes);
  CHECK(waiting.proceeded == 0);
  transfers[0].buffer.reset();
  list.enforce();
  CHECK(waiting.proceeded == 1);
}

TEST_CASE_FIXTURE(TwoLoops, "slow uploads delay the oldest and the newest body by one reservation at most") {
  fillReservations();
  const auto& oldest = upload(Buffer::Reserved::Later);
  for (int i = 0; i < 200; ++i) upload(Buffer::Reserved::Later);
  const auto& newest = upload(Buffer::Reserved::Later);
  loop.advance(BufferList::kReservationTime);
  CHECK(oldest.proceeded == 1);
  CHECK(newest.proceeded == 1);
  loop.advance(BufferList::kMaxWait);
  CHECK(transfers[100].isDropped());
}

TEST_CASE_FIXTURE(TwoLoops, "a large body is rejected while accepted work fills the budget, or memory is nearly full") {
  {
    const memory::Charge waiting(budget, Use::Waiting, 12 * test::kMiB);
    upload(Buffer::Reserved::Rejected);
  }
  node.fillTo(90);
  upload(Buffer::Reserved::Rejected);
  node.fillTo(50);
  upload(Buffer::Reserved::Yes);
  CHECK(node.budget.limited().bodies_rejected.value() == 2);
}

TEST_CASE_FIXTURE(TwoLoops, "after any sequence of operations, the budget holds and every byte is returned") {
  std::seed_seq seed{99};
  std::mt19937 random(seed);
  for (int step = 0; step < 5'000; ++step) {
    const Use use = random() % 2 == 0 ? Use::Request : Use::Response;
    add(random() % 2 == 0 ? list : other, use, random() % (256 << 10));
    auto& buffer = transfers[transfers.size() - 1 - random() % std::min<std::size_t>(transfers.size(), 100)].buffer;
    if (!buffer) continue;
    switch (random() % 4) {
      case 0: buffer.reset(); break;
      case 1: buffer->set(use, random() % (256 << 10)); break;
      case 2: buffer->noteTransfer(random() % (32 << 10)); break;
      default:
        if (!buffer->hasRequestedRoom()) (void)buffer->reserve(random() % test::kMiB);
    }
    list.enforce();
    other.enforce();
    REQUIRE(budget.used() <= budget.limit() + test::kMiB);
  }
  transfers.clear();
  for (const Use use : {Use::Request, Use::Response, Use::Reservation}) CHECK(budget.used(use) == 0);
  CHECK(budget.used() == 0);
}
