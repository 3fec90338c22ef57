#include <ctime>
#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;
using test::draft;
using test::Positions;

namespace {

std::size_t footprint(std::string_view data) { return Entry::make(draft("a", data))->footprint(); }
std::uint64_t floorOf(Book& book, std::string_view channel) {
  return book.journal.listing().find(channel)->extent.floor;
}

}  // namespace

TEST_CASE("a channel keeps as many events as its history allows and raises its floor") {
  Book book(test::limits(3));
  for (int i = 0; i < 3; ++i) book.publish("a");
  CHECK(floorOf(book, "a") == 0);
  book.publish("b");
  book.publish("a");
  CHECK(floorOf(book, "a") == 1);
  CHECK(floorOf(book, "b") == 0);
  CHECK(book.journal.listing().find("a")->extent.oldest->position() == 2);
}

TEST_CASE("a channel keeps as many bytes as its history allows") {
  Limits limits;
  limits.history_bytes = 3 * footprint("x");
  Book book(limits);
  for (int i = 0; i < 5; ++i) book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.events == 3);
  CHECK(book.journal.listing().find("a")->extent.bytes == 3 * footprint("x"));
}

TEST_CASE("an event greater than the whole history takes the place of all others, and stays") {
  Limits limits;
  limits.history_bytes = limits.backlog_bytes = 2 * footprint("x");
  Book book(limits);
  for (int i = 0; i < 2; ++i) book.publish("a");
  book.publish("a", std::string(10'000, 'x'));
  CHECK(book.journal.listing().find("a")->extent.events == 1);
  CHECK(floorOf(book, "a") == 2);
  book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.events == 1);
  CHECK(floorOf(book, "a") == 3);
}

TEST_CASE("a history of no bytes keeps events only while there are readers") {
  Limits limits;
  limits.history_bytes = 0;
  limits.backlog_bytes = 10;
  Book book(limits);
  book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.events == 0);
  auto* log = book.join("a");
  book.publish("a");
  CHECK(book.positions({log}, 1) == Positions{2});
  book.journal.leave(log, 0, book.now);
  CHECK(book.journal.listing().find("a")->extent.events == 0);
}

TEST_CASE("without history a channel with readers keeps the backlog, and lets go when the last one leaves") {
  Limits limits;
  limits.burst = 1;
  limits.burst_us = 0;
  limits.burst_us = 0;
  limits.history_events = 0;
  limits.backlog_events = 4;
  Book book(limits);
  book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.events == 0);
  auto* log = book.join("a", 0);
  book.join("a", 1);
  for (int i = 0; i < 6; ++i) book.publish("a");
  CHECK(book.positions({log}, 3) == Positions{4, 5, 6, 7});
  book.journal.leave(log, 0, book.now);
  CHECK(book.journal.listing().find("a")->extent.events == 4);
  book.journal.leave(log, 1, book.now);
  CHECK(book.journal.listing().find("a")->extent.events == 0);
  CHECK(floorOf(book, "a") == 7);
}

TEST_CASE("events fall away when they are too old") {
  Limits limits;
  limits.history_age_ms = 1000;
  Book book(limits);
  book.publish("a");
  book.now += 600'000;
  book.publish("a");
  book.now += 400'000;
  CHECK_FALSE(book.journal.sweep(book.now, 100));
  CHECK(book.journal.listing().find("a")->extent.oldest->position() == 2);
  CHECK(floorOf(book, "a") == 1);
}

TEST_CASE("sweeping takes a bounded share and says when there is more") {
  Limits limits;
  limits.history_age_ms = 1;
  Book book(limits);
  for (int i = 0; i < 10; ++i) book.publish("a");
  book.now += 2'000;
  CHECK(book.journal.sweep(book.now, 4));
  CHECK(book.journal.listing().find("a")->extent.events == 6);
  CHECK(book.journal.sweep(book.now, 4));
  CHECK_FALSE(book.journal.sweep(book.now, 4));
  CHECK(book.journal.listing().find("a")->extent.events == 0);
}

TEST_CASE("what live readers may still need outlives a short history by a minute") {
  Limits limits;
  limits.history_age_ms = 1;
  Book book(limits);
  book.join("a");
  book.publish("a");
  book.now += 59'000'000;
  (void)book.journal.sweep(book.now, 100);
  CHECK(book.journal.listing().find("a")->extent.events == 1);
  book.now += 1'000'000;
  (void)book.journal.sweep(book.now, 100);
  CHECK(book.journal.listing().find("a")->extent.events == 0);
}

TEST_CASE("the node's budget takes the oldest of all channels") {
  Limits limits;
  limits.budget = 3 * footprint("x");
  Book book(limits);
  book.publish("a");
  book.publish("b");
  book.publish("a");
  book.publish("c");
  CHECK(book.journal.listing().totals().events == 3);
  CHECK(floorOf(book, "a") == 1);
  CHECK(floorOf(book, "b") == 0);
  book.publish("c");
  CHECK(floorOf(book, "b") == 2);
}

TEST_CASE("the newest event stays, whatever the budget") {
  Limits limits;
  limits.budget = 1;
  Book book(limits);
  for (int i = 0; i < 3; ++i) book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.newest->position() == 3);
  CHECK(book.journal.listing().totals().events == 1);
}

TEST_CASE("new limits hold from the next event on") {
  Book book;
  for (int i = 0; i < 5; ++i) book.publish("a");
  book.journal.setLimits(test::limits(2));
  book.publish("a");
  CHECK(book.journal.listing().find("a")->extent.events == 2);
}

TEST_CASE("an unused channel is forgotten and leaves its floor to all channels that are not there") {
  Limits limits;
  limits.history_age_ms = 1000;
  Book book(limits);
  book.publish("a");
  book.publish("b");
  auto* c = book.join("c");
  book.now += 60'000'000;
  (void)book.journal.sweep(book.now, 100);
  CHECK_FALSE(book.journal.listing().find("a"));
  CHECK(book.journal.listing().find("c"));
  CHECK(book.journal.listing().totals().channels == 1);
  auto* again = book.join("a");
  CHECK(book.journal.history().extent(again).floor == 2);
  CHECK(book.journal.history().extent(c).floor == 0);
  (void)book.positions({again}, 1);
  CHECK(book.answer.lost);
  (void)book.positions({again}, 2);
  CHECK_FALSE(book.answer.lost);
}

TEST_CASE("a channel that got an event lately is not forgotten") {
  Limits limits;
  limits.history_age_ms = 1000;
  Book book(limits);
  book.publish("a");
  book.now += 50'000'000;
  book.publish("a");
  book.now += 50'000'000;
  (void)book.journal.sweep(book.now, 100);
  CHECK(book.journal.listing().find("a"));
}

TEST_CASE("when limits.channels is reached the longest unused channel makes room") {
  Limits limits;
  limits.channels = 3;
  Book book(limits);
  book.publish("a");
  book.publish("b");
  book.publish("c");
  book.publish("a");
  book.publish("d");
  CHECK_FALSE(book.journal.listing().find("b"));
  CHECK(book.journal.listing().find("a"));
  CHECK(book.journal.listing().totals().channels == 3);
  // "c" makes room for it, and leaves a floor that is higher than the one "b" left.
  CHECK(book.journal.history().extent(book.join("b")).floor == 3);
}

TEST_CASE("when every channel has readers, another is refused") {
  Limits limits;
  limits.channels = 2;
  Book book(limits);
  auto* a = book.join("a");
  book.join("b");
  CHECK(book.journal.join("c", 0, book.now).log == nullptr);
  const auto refused = book.submit(draft("c", "x"));
  CHECK(refused.outcome == Submission::Outcome::Refused);
  CHECK(book.journal.head() == 0);
  CHECK(book.publish("b") == 1);
  CHECK(book.broadcast() == 2);
  book.journal.leave(a, 0, book.now);
  CHECK(book.join("c") != nullptr);
  CHECK_FALSE(book.journal.listing().find("a"));
}

TEST_CASE("a channel that was only read makes no channel with events go") {
  auto limits = test::limits(10);
  limits.channels = 20;
  Book book(limits);
  book.publish("a");
  for (int i = 0; i < 100; ++i) {
    auto* log = book.join("empty-" + std::to_string(i));
    REQUIRE(log != nullptr);
    book.journal.leave(log, 0, book.now);
  }
  CHECK(book.journal.listing().find("a")->extent.events == 1);
  CHECK(book.journal.listing().totals().channels == 1);
}

TEST_CASE("one id on many events costs no more than many ids") {
  Book book(test::limits(500));
  const auto fill = [&book](const std::string& id) {
    const auto begin = std::clock();
    for (int i = 0; i < 100'000; ++i) {
      const std::string channel = "c" + std::to_string(i % 100);
      auto what = test::draft(channel, "x");
      const std::string own = id.empty() ? std::to_string(i) : id;
      what.publisher_id = own;
      book.submit(what);
    }
    return std::clock() - begin;
  };
  // Of the processor's time: what else the machine does is not in it.
  const auto distinct = fill("");
  CHECK(fill("same") < 10 * distinct);
}

TEST_CASE("what a reader may not see is passed over a part at a time") {
  Book book(test::limits(10'000));
  std::vector<channel::Log*> logs;
  for (const char* name : {"a", "b", "c"}) {
    logs.push_back(book.join(name));
    for (int i = 0; i < 5000; ++i) book.target(name, "somebody");
  }
  const auto last = book.publish("b");
  std::uint64_t after = 0;
  int reads = 0;
  for (Positions got; got.empty() && reads < 10; ++reads) {
    got = book.positions(logs, after, "else");
    CHECK(book.answer.upto > after);
    after = book.answer.upto;
  }
  CHECK(reads == 4);
  CHECK(after == last);
}

TEST_CASE("a batch for many channels is kept and dropped as its events would be one by one") {
  auto limits = test::limits(2);
  limits.budget = 450 * footprint("x");
  Book together(limits);
  Book singly(limits);
  together.join("empty"), singly.join("empty");
  std::vector<Submission> batch;
  for (int i = 0; i < 2000; ++i) {
    const std::string name = i == 1999 ? "empty" : std::to_string(i % 3 == 0 ? i % 10 : i % 401);
    batch.push_back({Entry::make(draft(name, "x"))});
    singly.publish(name);
  }
  together.journal.append(batch, together.now);
  const auto totals = together.journal.listing().totals();
  CHECK(totals.lost.by_budget > 0);
  CHECK(totals.lost.by_channel > 0);
  for (const auto& listed : singly.journal.listing().page("", 1000)) {
    CHECK(floorOf(together, listed.name) == listed.extent.floor);
  }
  CHECK(totals.events == singly.journal.listing().totals().events);
}
