// A journal that follows the log of a transport.
#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;
using test::Positions;

namespace {

const Tag kLog = test::tagNamed("log");
const Tag kNextLog = test::tagNamed("next");

std::string idOf(const Book& book, std::uint64_t position) {
  const auto name = book.journal.names().nameOf(position);
  return std::to_string(name.number) + "-" + std::string(text(name.origin));
}

}  // namespace

TEST_CASE("events keep their log numbers, even if some numbers are skipped") {
  Book book;
  book.journal.follow(kLog, 40, book.now);
  CHECK(book.fromPeer(kLog, 41, "a") == 0);
  CHECK(book.fromPeer(kLog, 45, "a") == 0);
  CHECK(idOf(book, book.journal.head()) == "45-log00000");
  const auto first = *book.journal.names().positionOf({kLog, 41});
  CHECK(book.positions({book.join("a")}, first - 1) == Positions{first, first + 4});
  CHECK_FALSE(book.journal.names().positionOf({test::kHere, 41}));
}

TEST_CASE("a loss that an earlier gap already covers does not shift the IDs of later events") {
  Book book;
  book.journal.follow(kLog, 40, book.now);
  book.journal.appendHole({kLog, 100}, false, book.now);
  for (const std::uint64_t number : {45, 100}) book.journal.appendHole({kLog, number}, false, book.now);
  book.fromPeer(kLog, 101, "a");
  CHECK(idOf(book, book.journal.head()) == "101-log00000");
}

TEST_CASE("a duplicate event is not added") {
  Book book;
  book.journal.follow(kLog, 40, book.now);
  book.fromPeer(kLog, 41, "a");
  CHECK(book.fromPeer(kLog, 41, "a") == 1);
  CHECK(book.fromPeer(kLog, 40, "a") == 1);
}

TEST_CASE("events that are only in the log count as evicted in every channel") {
  Book book;
  book.journal.follow(kLog, 40, book.now);
  book.fromPeer(kLog, 41, "a");
  const auto start = *book.journal.names().positionOf({kLog, 40});
  book.positions({book.join("a")}, start);
  CHECK_FALSE(book.answer.lost);
  book.positions({book.join("a")}, start - 1);
  CHECK(book.answer.lost);
  book.positions({book.join("new")}, start - 1);
  CHECK(book.answer.lost);
}

TEST_CASE("readers are notified when the log is replaced") {
  Book book;
  auto* log = book.join("a");
  book.journal.follow(kLog, 0, book.now);
  book.fromPeer(kLog, 1, "a");
  const auto old = book.journal.head();
  book.woken.clear();
  book.journal.follow(kNextLog, 7, book.now);
  CHECK(book.journal.listing().totals().events == 1);
  CHECK(idOf(book, old) == "1-log00000");
  CHECK(idOf(book, book.journal.head()) == "7-next0000");
  CHECK_FALSE(book.journal.names().positionOf({kLog, 1}));
  const auto lost = book.positions({log}, book.journal.names().start() - 1);
  CHECK(lost == Positions{book.journal.head()});
  book.fromPeer(kNextLog, 8, "a");
  CHECK(idOf(book, book.journal.head()) == "8-next0000");
}
