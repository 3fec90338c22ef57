// What has just come is kept beyond the history.
#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;

namespace {

Limits shortHistory() {
  Limits limits;
  limits.history_events = 3;
  limits.backlog_events = 2;
  limits.burst = 10;
  return limits;
}

std::uint64_t lagFloorOf(Book& book) {
  std::vector<Fresh> fresh;
  std::vector<EntryRef> entries;
  book.journal.takeNews(0, fresh, entries);
  return book.journal.lagFloor(fresh.at(0).log);
}

std::size_t kept(const Book& book) { return book.journal.listing().find("a")->extent.events; }

}  // namespace

TEST_CASE("what comes at once is kept whole, up to a limit, for three seconds") {
  Book book(shortHistory());
  book.join("a");
  for (int i = 0; i < 15; ++i) book.publish("a");
  CHECK(kept(book) == 15);
  for (int i = 0; i < 15; ++i) book.publish("a");
  CHECK(kept(book) == 20);
  book.now += 2'999'999;
  (void)book.journal.sweep(book.now, 1);
  CHECK(kept(book) == 20);
  SUBCASE("then swept, a bounded share at a time") {
    CHECK(book.journal.sweep(++book.now, 10));
    CHECK(kept(book) == 10);
    (void)book.journal.sweep(book.now, 10);
  }
  SUBCASE("or until the next event") {
    ++book.now;
    book.publish("a");
  }
  CHECK(kept(book) == 3);
}

TEST_CASE("what comes at once takes no other channel's room") {
  auto limits = shortHistory();
  limits.burst = 1000;
  Book book(limits);
  book.publish("quiet");
  limits.budget = 100 * book.journal.listing().totals().bytes;
  book.journal.setLimits(limits);
  book.join("a");
  for (int i = 0; i < 200; ++i) book.publish("a");
  CHECK(book.journal.listing().find("quiet")->extent.events == 1);
  CHECK(kept(book) > 50);
}

TEST_CASE("nobody lags behind what has just come") {
  Book book(shortHistory());
  book.join("a");
  for (int i = 0; i < 15; ++i) book.publish("a");
  CHECK(lagFloorOf(book) == 0);
  book.now += 3'000'000;
  book.publish("a");
  CHECK(lagFloorOf(book) > 0);
}

TEST_CASE("a channel that had no event gives no gap once others were forgotten") {
  auto limits = shortHistory();
  limits.channels = 3;
  Book book(limits);
  auto* quiet = book.join("quiet");
  const auto before = book.journal.head();
  for (const char* name : {"b", "c", "d", "e"}) book.publish(name);
  book.journal.leave(quiet, 0, book.now);
  (void)book.positions({book.join("quiet")}, before);
  CHECK_FALSE(book.answer.lost);
}

TEST_CASE("without room for more, what a peer has not read is kept as a backlog") {
  auto limits = shortHistory();
  limits.history_events = 0;
  Book book(limits);
  (void)book.journal.read(0, Scope::Own, 10, 1000);
  book.publish("a");
  limits.budget = book.journal.listing().totals().bytes * 3;
  book.journal.setLimits(limits);
  for (int i = 0; i < 5; ++i) book.publish("a");
  CHECK(kept(book) == 2);
}
