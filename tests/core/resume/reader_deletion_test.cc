// The reader's rules for deleted channels. tests/simulator/reader_rules.test.mjs checks that each rule has a test.
#include <cstdint>
#include <doctest/doctest.h>
#include <initializer_list>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "core/channel/book.h"
#include "core/resume/reading_client.h"
#include "resume/reader.h"
#include "sse/channel_pattern.h"
#include "sse/event.h"

using namespace sse;
using test::ReadingClient;

namespace {

std::string patternNamed(const char* text) { return ChannelPattern::wildcard(text)->name(); }

/// A journal with a view of `j/*`. The data of each event is its number.
struct Jobs {
  explicit Jobs(bool follows_log = false) {
    if (follows_log) book.journal.follow(test::kFar, 0, book.now);
    book.join(patternNamed("j/*"));
  }

  [[nodiscard]] std::uint64_t at(std::uint64_t number) const { return book.journal.names().base() + number; }
  ReadingClient open(std::uint64_t after = 0, const std::vector<std::string>& channels = {patternNamed("j/*")}) {
    return {book, channels, at(after)};
  }

  /// Publishes to each channel in turn, or deletes it if its name follows a minus sign.
  void play(std::initializer_list<std::string> steps) {
    for (const auto& step : steps) {
      const auto data = std::to_string(++newest);
      const bool deletes = step.starts_with('-');
      const auto name = step.substr(deletes ? 1 : 0);
      auto draft = test::draft(name, data);
      if (deletes) draft.kind = EventKind::DeleteChannel;
      if (!book.journal.names().followsLog()) {
        book.submit(draft);
        continue;
      }
      const auto entry = channel::Entry::make(draft);
      auto event = entry->view();
      event.id = {test::kFar, newest};
      book.journal.appendForeign({&event, 1}, book.now);
    }
  }

  test::Book book;
  std::uint64_t newest = 0;
};

}  // namespace

TEST_SUITE_BEGIN("reader");

TEST_CASE_FIXTURE(Jobs, "a pattern has a gap at the first and at the last deleted event") {
  play({"j/a", "j/x", "j/a", "j/x", "j/a", "j/x", "j/a", "-j/x", "j/a"});
  CHECK(open().round() == "1 gap:j/*@2 3 5 gap:j/*@6 7 9");
  CHECK(open(3).round() == "gap:j/*@4 5 gap:j/*@6 7 9");
  CHECK(open(6).round() == "7 9");

  auto client = open();
  client.round(nullptr, 0);
  CHECK(client.state.gaps.front().event.last_event_id == "1-here0000");
  CHECK(client.state.gaps.front().event.oldest_id == "3-here0000");
}

TEST_CASE_FIXTURE(Jobs, "deleted events without another event between them are one gap for each pattern") {
  book.join(patternNamed("*"));
  play({"j/x", "j/y", "j/x", "j/a", "-j/x", "-j/y"});
  CHECK(open().round() == "gap:j/*@3 4");
  CHECK(open(0, {patternNamed("j/*"), patternNamed("*")}).round() == "gap:j/* gap:*@3 4");
}

TEST_CASE_FIXTURE(Jobs, "the gaps of a deletion are sent once, however the rounds are cut") {
  play({"j/a", "j/x", "j/a", "j/a", "j/a", "j/x", "j/a", "-j/x"});
  auto client = open();
  SUBCASE("by the socket") {
    CHECK(client.round(nullptr, 2) == "1 gap:j/*@2");
    CHECK(client.state.isNeeded(client.subscriber.cursor));
    CHECK(client.round(nullptr, 1) == "3");
    CHECK(client.round() == "4 5 gap:j/*@6 7");
  }
  SUBCASE("by the size of a read") {
    client.subscriber.max_events = 2;
    CHECK(client.round() == "1 gap:j/*@2 3");
    CHECK(client.state.gaps.empty());
    CHECK(client.round() == "4 5");
    CHECK(client.round() == "gap:j/*@6 7");
  }
}

TEST_CASE_FIXTURE(Jobs, "a client has not missed deleted events that it has or did not request") {
  auto earlier = open();
  play({"j/x", "j/a", "-j/x"});
  auto client = open();
  SUBCASE("it has them from another node") { client.state.had = {{test::kHere, 1}}; }
  SUBCASE("it requested only retained events") { client.state.as_kept = earlier.state.as_kept = true; }
  CHECK(client.round() == "2");
  CHECK(earlier.round() == "gap:j/*@1 2");

  auto later = open();
  later.state.since = {1, 0};
  CHECK(later.round() == "2");
}

TEST_CASE_FIXTURE(Jobs, "a live stream receives deleted events, and a slow one receives a gap") {
  auto live = open();
  auto slow = open();
  live.becomeLive();
  slow.becomeLive();
  slow.subscriber.pace = resume::Pace::Slow;
  play({"j/x", "-j/x", "j/a"});
  CHECK(live.round() == "1 3");
  CHECK(slow.round() == "gap:j/*@2 3");
}

TEST_CASE("with an event log, a stream that resumes before a deletion may have passed its events") {
  Jobs jobs(true);
  auto live = jobs.open();
  live.becomeLive();
  jobs.play({"j/x", "j/a"});
  CHECK(live.round() == "1 2");
  auto fresh = jobs.open(2);
  fresh.subscriber.resumed = false;
  jobs.play({"-j/x", "j/a"});
  for (auto* log : live.logs) jobs.book.journal.releaseDeleted(log, 0, jobs.at(3));

  CHECK(jobs.open(2).round() == "gap:j/*@3 4");
  CHECK(jobs.open(3).round() == "4");
  CHECK(live.round() == "4");
  CHECK(fresh.round() == "4");
}

TEST_CASE("a deletion in a page is a gap for the patterns that match its channel") {
  Jobs jobs(true);
  jobs.play({"j/x", "j/k"});  // without the deletion, so that only `deleted` can cause a gap
  const resume::Reader::Page page{.upto = jobs.at(2), .deleted = {{"j/x", {jobs.at(2), jobs.at(1), jobs.at(1)}}}};
  CHECK(jobs.open(0, {"j/x", patternNamed("k/*"), patternNamed("j/*")}).round(page) == "gap:j/*@2");
}

TEST_CASE("a deletion beyond a page is a gap in that page, once") {
  Jobs jobs(true);
  jobs.play({"j/k", "j/x", "j/k", "j/x", "j/k", "-j/x"});
  const auto page = [&jobs](std::uint64_t number, std::uint64_t missing = 0) {
    const auto data = std::to_string(number);
    const auto entry = channel::Entry::make(channel::Entry::make(test::draft("j/k", data))->view(), jobs.at(number));
    return resume::Reader::Page{
        .entries = {entry}, .upto = jobs.at(number), .first_missing = missing != 0 ? jobs.at(missing) : 0};
  };

  SUBCASE("for a pattern, where the first number is missing") {
    for (const char* pattern : {"j/*", "j*"}) {  // the view of the second is created after the deletion
      auto client = jobs.open(0, {patternNamed(pattern)});
      CHECK(client.round(page(1)) == "1");
      CHECK(client.round(page(3, 2)) == std::string("gap:") + pattern + "@2 3");
      CHECK(client.round(page(5, 4)) == "5");
    }
    CHECK(jobs.open(1, {patternNamed("j/k*")}).round(page(3, 2)) == "3");
  }
  SUBCASE("for a channel, before the events of other channels and not again at the deletion") {
    auto client = jobs.open(1, {"j/k", "j/x"});
    CHECK(client.round(page(3)) == "gap:j/x@2 3");
    CHECK(client.round(page(5)) == "5");
    auto draft = test::draft("j/x", "");
    draft.kind = EventKind::DeleteChannel;
    const auto deletion = channel::Entry::make(channel::Entry::make(draft)->view(), jobs.at(6));
    CHECK(client.round({.entries = {deletion}, .upto = jobs.at(6)}).empty());
    CHECK(jobs.open(1, {"j/x"}).round({.upto = jobs.at(3)}).empty());
  }
  SUBCASE("for a single channel, before a broadcast") {
    const auto broadcast = channel::Entry::make(channel::Entry::make(test::draft("", "all"))->view(), jobs.at(3));
    CHECK(jobs.open(1, {"j/x"}).round({.entries = {broadcast}, .upto = jobs.at(3)}) == "gap:j/x@2 all");
  }
}

TEST_CASE("a deletion that a page omits is a gap, because a later deletion that the node lacks has removed it") {
  Jobs jobs(true);
  jobs.play({"j/k", "j/x", "j/k", "-j/x"});
  const auto kept = channel::Entry::make(channel::Entry::make(test::draft("j/k", "3"))->view(), jobs.at(3));
  CHECK(jobs.open(1, {"j/k", "j/x"}).round({.entries = {kept}, .upto = jobs.at(4)}) == "gap:j/x@2 3");
  CHECK(jobs.open(1, {"j/x"}).round({.upto = jobs.at(4)}) == "gap:j/x@4");
}

TEST_CASE("a client that resumes from the ID of a deletion's gap advances") {
  Jobs jobs;
  jobs.play({"j/k", "j/x", "j/k", "j/x", "j/k", "-j/x"});
  CHECK(jobs.open(1).round() == "gap:j/*@2 3 gap:j/*@4 5");
  CHECK(jobs.open(2).round() == "3 gap:j/*@4 5");
  CHECK(jobs.open(4).round() == "5");
}

TEST_SUITE_END();
