#include "channel/policies.h"

#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;

namespace {

constexpr std::int64_t kASecond = 1'000'000;

Limits grouped(const std::vector<std::string>& patterns, std::vector<Policy> policies) {
  auto limits = test::limits(5);
  limits.groups = match::PatternList(patterns);
  limits.policies = std::move(policies);
  limits.ages_differ = true;
  return limits;
}

std::size_t eventsOf(const Book& book, std::string_view channel) {
  const auto listed = book.journal.listing().find(channel);
  return listed ? listed->extent.events : 0;
}

}  // namespace

TEST_CASE("a group of channels has a history of its own") {
  Book book(grouped({"prices/*", "big"}, {{.events = 1}, {.events = 8}}));
  for (const auto* channel : {"prices/eur", "big", "news"}) {
    for (int i = 0; i < 10; ++i) book.publish(channel);
  }
  CHECK(eventsOf(book, "prices/eur") == 1);
  CHECK(eventsOf(book, "big") == 8);
  CHECK(eventsOf(book, "news") == 5);
}

TEST_CASE("channel groups are updated together with the limits") {
  Book book(test::limits(5));
  for (int i = 0; i < 5; ++i) book.publish("prices/eur");
  book.journal.setLimits(grouped({"prices/*"}, {{.events = 2}}));
  book.publish("prices/eur");
  CHECK(eventsOf(book, "prices/eur") == 2);
}

TEST_CASE("a group's events can expire earlier or later than the node's default") {
  // The node keeps events for ten minutes.
  Book book(grouped({"short", "long"}, {{.age_ms = 90'000}, {.age_ms = 3'600'000}}));
  for (const auto* channel : {"long", "short", "news"}) book.publish(channel);
  const auto after = [&](std::int64_t seconds) {
    book.now += seconds * kASecond;
    while (book.journal.sweep(book.now, 100)) continue;
  };
  after(89);
  CHECK(eventsOf(book, "short") == 1);
  after(1);
  CHECK(eventsOf(book, "short") == 0);
  CHECK(eventsOf(book, "news") == 1);
  after(510);
  CHECK(eventsOf(book, "news") == 0);
  CHECK(eventsOf(book, "long") == 1);
  after(2999);
  CHECK(eventsOf(book, "long") == 1);
  after(1);
  CHECK(eventsOf(book, "long") == 0);
  after(3600);
  CHECK(book.journal.listing().totals().channels == 0);
}

TEST_CASE("each event in a group expires according to its own age") {
  Book book(grouped({"short"}, {{.age_ms = 90'000}}));
  book.publish("short", "1");
  book.now += 60 * kASecond;
  book.publish("short", "2");
  book.now += 30 * kASecond;
  while (book.journal.sweep(book.now, 100)) continue;
  CHECK(eventsOf(book, "short") == 1);
  book.now += 60 * kASecond;
  while (book.journal.sweep(book.now, 100)) continue;
  CHECK(eventsOf(book, "short") == 0);
}

TEST_CASE("a pattern's readers get the policy of the group that has all its channels") {
  Book book(grouped({"prices/*"}, {{.events = 2}}));
  const auto of = [&](std::string_view pattern) {
    const auto name = ChannelPattern::wildcard(pattern)->name();
    const auto joined = book.journal.join(name, 0, book.now);
    for (int i = 0; i < 5; ++i) book.publish("prices/eur");
    book.journal.leave(joined.log, 0, book.now);
    return eventsOf(book, name);
  };
  CHECK(of("*") == 5);
  CHECK(of("prices/*") == 2);
}
