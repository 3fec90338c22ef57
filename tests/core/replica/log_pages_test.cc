#include "replica/log_pages.h"

#include <doctest/doctest.h>

#include "sse/channel_pattern.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"

using namespace sse;
using conformance::tagOf;

namespace {

const std::string kRare = ChannelPattern::wildcard("rare/*")->name();

/// A log with the events 1 to 1,000, of which every hundredth is in `rare/1`. It gives ten at a time.
struct Log {
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  conformance::FakeMetrics cells;
  channel::PositionNames names{tagOf("here")};
  replica::LogPages pages{names, bus, loop, cells};
  std::shared_ptr<std::vector<OlderEventsWanted>> wanted = bus.record<OlderEventsWanted>();
  std::size_t answered = 0;

  Log() { names.follow(tagOf("log"), 5, 0); }

  void answer() {
    for (loop.run(); answered < wanted->size(); loop.run()) {
      const auto& question = (*wanted)[answered++];
      OlderEventsRead page{.ticket = question.ticket, .upto = std::min(question.after + 10, question.until)};
      for (auto number = question.after + 1; number <= std::min<std::uint64_t>(page.upto, 1000); ++number) {
        EventView event;
        event.id = {tagOf("log"), number};
        event.channel = number % 100 == 0 ? "rare/1" : "often";
        event.body = "data: x\n";
        page.batch.events.push_back(event);
      }
      bus.publish(std::move(page));
    }
  }
  /// Looks for `rare/*` after `from` until something is found. Gives its number.
  std::uint64_t search(std::uint64_t from) {
    std::uint64_t found = 0;
    while (found == 0 && from < 1000) {
      pages.read({{kRare}, from + 5, 1000 + 5}, [&](const channel::OlderEvents::Page& page) {
        from = page.upto - 5;
        if (!page.entries.empty()) found = page.entries.front()->identity().number;
      });
      answer();
    }
    return found;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Log, "streams with the same pattern share one search") {
  CHECK(search(0) == 100);
  CHECK(wanted->size() == 10);
  SUBCASE("a stream that starts later joins the search") {
    CHECK(search(35) == 100);
    CHECK(wanted->size() == 10);
    CHECK(search(100) == 200);
    CHECK(wanted->size() == 20);
  }
  SUBCASE("results are not reused after their channel was deleted") {
    PeerEvents deletion;
    deletion.batch.events.emplace_back().kind = EventKind::DeleteChannel;
    bus.publish(std::move(deletion));
    loop.run();
    CHECK(search(0) == 100);
    CHECK(wanted->size() == 20);
  }
  SUBCASE("results expire soon after the last page") {
    loop.advance(replica::LogPages::kSearchLifetime);
    CHECK(search(0) == 100);
    CHECK(wanted->size() == 20);
  }
}

TEST_CASE_FIXTURE(Log, "concurrent requests for the same page share one read") {
  int answers = 0;
  for (int i = 0; i < 20; ++i) {
    pages.read({{kRare}, 5, 1005}, [&](const channel::OlderEvents::Page& page) { answers += page.upto == 15 ? 1 : 0; });
  }
  answer();
  CHECK(answers == 20);
  CHECK(wanted->size() == 1);
}

TEST_CASE_FIXTURE(Log, "a page that was read before one of its channels was deleted is requested again") {
  int responses = 0;
  pages.read({{kRare}, 95, 1005}, [&](const channel::OlderEvents::Page&) { ++responses; });
  loop.run();
  PeerEvents message;
  auto& deletion = message.batch.events.emplace_back();
  deletion.kind = EventKind::DeleteChannel;
  deletion.id = {tagOf("log"), 1001};
  std::size_t requests = 0;
  SUBCASE("a channel of the page") { deletion.channel = "rare/1", requests = 2; }
  SUBCASE("but not for another channel") { deletion.channel = "rare/2", requests = 1; }
  bus.publish(std::move(message));
  answer();
  CHECK(responses == 1);
  CHECK(wanted->size() == requests);
}

TEST_CASE_FIXTURE(Log, "a scan reports matching deletions with the numbers that are missing before them") {
  std::vector<channel::OlderEvents::Page> results;
  const auto keep = [&](const channel::OlderEvents::Page& page) { results.push_back(page); };
  pages.read({{kRare}, 5, 1005}, keep);
  loop.run();
  OlderEventsRead response{.ticket = wanted->front().ticket, .upto = 8};
  for (const std::uint64_t number : {1, 4, 6, 7, 8}) {
    auto& event = response.batch.events.emplace_back();
    event.id = {tagOf("log"), number};
    event.kind = number < 7 ? EventKind::Channel : EventKind::DeleteChannel;
    event.channel = number == 7 ? "rare/1" : "often";
  }
  bus.publish(std::move(response));
  loop.run();
  // The cache serves these two.
  pages.read({{kRare}, 5 + 6, 1005}, keep);
  pages.read({{kRare}, 5 + 7, 1005}, keep);
  loop.run();

  REQUIRE(results.size() == 3);
  CHECK(results[2].deleted.empty());
  CHECK(results[0].first_missing == 5 + 2);
  CHECK(results[1].first_missing == 5 + 7);
  for (const auto& page : {results[0], results[1]}) {
    REQUIRE(page.deleted.size() == 1);
    const auto& [name, range] = page.deleted.front();
    CHECK(name == "rare/1");
    CHECK(std::vector{range.first, range.last, range.deletion} == std::vector<std::uint64_t>{5 + 2, 5 + 5, 5 + 7});
  }
}

TEST_CASE_FIXTURE(Log, "a query checks whether the log has reached a position") {
  std::optional<bool> reaches;
  const auto ask = [&](std::uint64_t number) { pages.reaches(number + 5, [&](bool answer) { reaches = answer; }); };
  SUBCASE("the log has the position") {
    ask(1000);
    answer();
    CHECK(reaches == true);
  }
  SUBCASE("the log does not have the position") {
    ask(1001);
    answer();
    CHECK(reaches == false);
  }
  SUBCASE("a client has invented the position") {
    ask(std::uint64_t{1} << 63);
    CHECK(reaches == false);
  }
  SUBCASE("the position is assumed to exist if the log does not respond") {
    ask(1001);
    loop.advance(replica::LogPages::kShortTimeout);
    CHECK(reaches == true);
  }
}

TEST_CASE_FIXTURE(Log, "the reads in flight follow their share of the memory") {
  constexpr auto kPage = replica::LogPages::kPageBytes;
  pages.limitBytes({.reads = 0});
  for (std::uint64_t after = 5; after < 105; ++after) pages.read({{"often"}, after, 1000}, [](const auto&) {});
  loop.run();
  CHECK(wanted->size() == replica::LogPages::kMinInFlight);
  pages.limitBytes({.reads = 4 * kPage});
  loop.run();
  CHECK(wanted->size() == 4);
  pages.limitBytes({.reads = 1000 * kPage});
  loop.run();
  CHECK(wanted->size() == replica::LogPages::kMaxInFlight);
}

TEST_CASE_FIXTURE(Log, "pages that have not been used yet take the memory of further reads") {
  constexpr auto kPage = replica::LogPages::kPageBytes;
  pages.limitBytes({.reads = 4 * kPage});
  const std::string body(kPage, 'x');
  const auto large_page = [&] {
    EventView event;
    event.channel = "often";
    event.body = body;
    return channel::OlderEvents::Page{.entries = {channel::Entry::make(event, 6)}};
  };
  std::vector<channel::OlderEvents::Page> unused;
  std::size_t reads = 0;
  SUBCASE("each page counts") { unused = {large_page(), large_page(), large_page()}, reads = 1; }
  SUBCASE("until no read fits") { unused = {large_page(), large_page(), large_page(), large_page()}, reads = 0; }
  SUBCASE("a page that streams share counts once") { unused.assign(100, large_page()), reads = 3; }
  for (auto& page : unused) pages.charge(page);
  for (std::uint64_t after = 5; after < 15; ++after) pages.read({{"often"}, after, 1000}, [](const auto&) {});
  loop.run();
  CHECK(wanted->size() == reads);
  unused.clear();
  loop.run();
  CHECK(wanted->size() == 4);
}

TEST_CASE_FIXTURE(Log, "with few reads in flight, one identity still leaves room for others") {
  pages.limitBytes({.reads = 4 * replica::LogPages::kPageBytes});
  const auto interest = std::make_shared<bool>();
  for (std::uint64_t after = 5; after < 15; ++after) {
    pages.read({{"often"}, after, 1000, {"bob", 0, interest}}, [](const auto&) {});
  }
  loop.run();
  CHECK(wanted->size() == 2);
}

TEST_CASE_FIXTURE(Log, "cached scans beyond their share of the memory are evicted, except for the newest") {
  CHECK(search(0) == 100);
  CHECK(search(500) == 600);
  const auto reads = wanted->size();
  pages.limitBytes({.scans = 1});
  CHECK(search(500) == 600);
  CHECK(wanted->size() == reads);
  CHECK(search(0) == 100);
  CHECK(wanted->size() == reads + 10);
}
