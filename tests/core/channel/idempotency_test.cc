#include "channel/idempotency.h"

#include <doctest/doctest.h>
#include <map>
#include <random>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;
using test::draft;

namespace {

Submission publish(Book& book, std::string_view key, std::string_view content) {
  const auto bytes = idempotencyKey("a", "me", key, content);
  auto what = draft("a", content);
  what.idempotency = bytes;
  return book.submit(what);
}

}  // namespace

TEST_CASE("a publish with a known key is answered as the first and appended once") {
  Book book;
  const auto first = publish(book, "k", "x");
  const auto second = publish(book, "k", "x");
  CHECK(first.outcome == Submission::Outcome::Appended);
  CHECK(second.outcome == Submission::Outcome::Repeated);
  CHECK(second.identity == first.identity);
  CHECK(book.journal.head() == 1);
  CHECK(publish(book, "other", "x").outcome == Submission::Outcome::Appended);
}

TEST_CASE("a known key with another content is a conflict") {
  Book book;
  publish(book, "k", "x");
  CHECK(publish(book, "k", "y").outcome == Submission::Outcome::Conflict);
  CHECK(book.journal.head() == 1);
}

TEST_CASE("a repeat within one append is a repeat") {
  Book book;
  const auto bytes = idempotencyKey("a", "me", "k", "x");
  auto what = draft("a", "x");
  what.idempotency = bytes;
  std::vector<Submission> two(2);
  for (auto& one : two) one.entry = Entry::make(what);
  book.journal.append(two, book.now);
  CHECK(two[1].outcome == Submission::Outcome::Repeated);
  CHECK(two[1].identity == two[0].identity);
}

TEST_CASE("a key is known for two minutes") {
  Book book;
  publish(book, "k", "x");
  book.now += IdempotencyIndex::kLifeUs - 1;
  CHECK(publish(book, "k", "x").outcome == Submission::Outcome::Repeated);
  book.now += 1;
  CHECK(publish(book, "k", "y").outcome == Submission::Outcome::Appended);
  CHECK(publish(book, "k", "y").outcome == Submission::Outcome::Repeated);
}

TEST_CASE("a refused publish leaves its key free") {
  Limits limits;
  limits.channels = 1;
  Book book(limits);
  auto* b = book.join("b");
  CHECK(publish(book, "k", "x").outcome == Submission::Outcome::Refused);
  book.journal.leave(b, 0, book.now);
  CHECK(publish(book, "k", "x").outcome == Submission::Outcome::Appended);
}

TEST_CASE("keys differ by channel, publisher, key and content, however their parts are cut") {
  const auto base = idempotencyKey("a", "b", "c", "d");
  CHECK(base.size() == IdempotencyIndex::kSize);
  CHECK(base == idempotencyKey("a", "b", "c", "d"));
  const auto scope = [](const std::string& key) { return key.substr(0, IdempotencyIndex::kScope); };
  CHECK(scope(base) == scope(idempotencyKey("a", "b", "c", "other")));
  CHECK(base != idempotencyKey("a", "b", "c", "other"));
  CHECK(scope(base) != scope(idempotencyKey("x", "b", "c", "d")));
  CHECK(scope(base) != scope(idempotencyKey("ab", "", "c", "d")));
  CHECK(scope(base) != scope(idempotencyKey("a", "bc", "", "d")));
}

TEST_CASE("the oldest keys make room") {
  IdempotencyIndex index;
  const auto key = [](std::size_t i) { return idempotencyKey("a", "me", std::to_string(i), ""); };
  for (std::size_t i = 0; i <= IdempotencyIndex::kMaxKeys; ++i) index.remember(key(i), {test::kHere, i}, 1);
  CHECK_FALSE(index.find(key(0), 1));
  CHECK(index.find(key(1), 1)->identity.number == 1);
  CHECK(index.find(key(IdempotencyIndex::kMaxKeys), 1));
}

TEST_CASE("a sweep frees the keys that exceed the memory limit or have expired, and counts only the former") {
  IdempotencyIndex index;
  const auto empty = index.memoryUsage();
  const auto key = [](std::size_t i) { return idempotencyKey("a", "me", std::to_string(i), ""); };
  constexpr std::size_t kKeys = 50'000;
  for (std::size_t i = 1; i <= kKeys; ++i) index.remember(key(i), {test::kHere, i}, 1);
  const auto limit = index.memoryUsage() / 10;
  index.limitMemory(limit);
  index.sweep(2);
  CHECK(index.memoryUsage() <= limit);
  const auto evicted = index.evicted();
  CHECK_FALSE(index.find(key(evicted), 2));
  CHECK(index.find(key(evicted + 1), 2));
  CHECK(index.find(key(kKeys), 2));

  index.sweep(1 + IdempotencyIndex::kLifeUs);
  CHECK(index.memoryUsage() == empty);
  CHECK(index.evicted() == evicted);
}

TEST_CASE("keys of inputs push out each other, and none of a publisher") {
  IdempotencyIndex index;
  const auto mine = idempotencyKey("a", "me", "1", "");
  const auto key = [](std::size_t i) { return inputKey("input/db", std::to_string(i), ""); };
  index.remember(mine, {test::kHere, 1}, 1);
  for (std::size_t i = 0; i <= IdempotencyIndex::kMaxKeys; ++i) index.remember(key(i), {test::kHere, i}, 1);
  CHECK(index.find(mine, 1));
  CHECK_FALSE(index.find(key(0), 1));
  CHECK(index.find(key(1), 1));
}

TEST_CASE("the index agrees with a map while keys are added, replaced and expire") {
  IdempotencyIndex index;
  std::map<std::string, std::pair<std::uint64_t, std::int64_t>> model;
  std::mt19937 random(1);
  const auto any_key = [&random] { return std::to_string(random() % 3000); };
  std::int64_t now = 0;
  int mismatches = 0;
  for (std::uint64_t number = 1; number <= 50'000; ++number) {
    now += static_cast<std::int64_t>(random() % 3) * IdempotencyIndex::kLifeUs / 2000;
    const auto added = any_key();
    index.remember(added, {test::kHere, number}, now);
    model[added] = {number, now + IdempotencyIndex::kLifeUs};
    if (number % 5000 == 0) now += IdempotencyIndex::kLifeUs * 9 / 10;
    if (number % 100 == 0) index.sweep(now);
    const auto wanted = any_key();
    const auto [expected, until] = model[wanted];
    const auto known = index.find(wanted, now);
    if ((known ? known->identity.number : 0) != (until > now ? expected : 0)) ++mismatches;
  }
  CHECK(mismatches == 0);
}

TEST_CASE("no publisher can find the key of another one") {
  // Made to be taken for the other by a hash that can be turned around.
  const std::string made(
      "\x3f\x3f\x3f\x3f\x3f\x3f\x3f\xc0\x75\x69\x25\xa6\xe3\x4a\x63\xb6"
      "\xaf\x9b\x6d\xbb\xaa\xc6\x5c\x84\x4a\x91\x2e\x62\x8d\x84\xb7");
  const std::string_view orders("orders\0", 7);
  const auto theirs = idempotencyKey(orders, "boss", "order-1001", "ship order 1001");
  CHECK(idempotencyKey({"pub/x\0", 6}, "weak", made, "").substr(0, 16) != theirs.substr(0, 16));
  CHECK(idempotencyKey(orders, "boss", "order-1001", "ship order 1001") == theirs);
  CHECK(idempotencyKey(orders, "boss", "order-1001", "ship order 1002") != theirs);
}
