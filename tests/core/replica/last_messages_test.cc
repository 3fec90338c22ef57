#include "replica/last_messages.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <map>
#include <string>

#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_loop.h"
#include "sse/presence.h"

using namespace sse;
using replica::LastMessages;

namespace {

struct SearchedLog {
  std::map<std::uint64_t, std::string> channel_at;
  std::uint64_t head = 0;
  std::uint64_t lost = 0;
  std::size_t page_size = 8;
  std::size_t reads = 0;
  std::size_t failing_read = 0;

  void append(std::size_t count, const std::string& name = "news") {
    for (std::size_t i = 0; i < count; ++i) channel_at[++head] = name;
  }
  void appendJoins(std::size_t count) { append(count, std::string(kPresenceOf) + "news"); }

  LastMessages::Page readPage(std::uint64_t after, std::uint64_t until) {
    LastMessages::Page page{.upto = until, .lost = lost > after ? lost : 0, .failed = ++reads == failing_read};
    auto next = channel_at.upper_bound(std::max(after, lost));
    for (; next != channel_at.end() && next->first <= page.upto; ++next) {
      EventView event;
      event.id = {conformance::tagOf("log"), next->first};
      event.channel = next->second;
      event.body = "data: x\n";
      page.entries.push_back(channel::Entry::make(event, next->first));
      if (page.entries.size() == page_size) page.upto = next->first;
    }
    return page;
  }

  /// Returns the position before the last `count` messages, or -1 if the search fails.
  std::int64_t before(std::size_t count) {
    conformance::FakeLoop loop;
    std::optional<std::int64_t> result;
    const auto read_page = [&](std::uint64_t after, std::uint64_t until, const auto& done) {
      loop.post([done, page = readPage(after, until)] { done(page); });
    };
    const auto on_found = [&](std::optional<std::uint64_t> position) {
      result = position ? static_cast<std::int64_t>(*position) : -1;
    };
    std::make_shared<LastMessages>(0, read_page, on_found)->find(count, head);
    for (std::size_t i = 0; !result && i <= LastMessages::kMaxPages; ++i) loop.run();
    return result.value();
  }
};

}  // namespace

TEST_CASE_FIXTURE(SearchedLog, "the last messages are found without reading the whole log") {
  append(20'000);
  SUBCASE("at its end") {}
  SUBCASE("before many joins") { appendJoins(300); }
  SUBCASE("before a large range of unused positions") { head += std::uint64_t{1} << 40; }
  SUBCASE("if each event fills a page") { page_size = 1; }
  append(2);
  CHECK(before(50) == 20'000 - 48);
  CHECK(reads < 150);
}

TEST_CASE_FIXTURE(SearchedLog, "a search for more messages than the log has ends at its oldest event") {
  CHECK(before(5) == 0);
  append(100);
  CHECK(before(500) == 0);
  lost = 95;
  reads = 0;
  CHECK(before(10) <= 95);
  CHECK(reads == 1);
}

TEST_CASE_FIXTURE(SearchedLog, "a failed read fails the search for the last messages") {
  append(100);
  failing_read = 2;
  CHECK(before(50) == -1);
}

TEST_CASE_FIXTURE(SearchedLog, "the search for the last messages ends at its page limit") {
  page_size = 1;
  append(5);
  appendJoins(10 * LastMessages::kMaxPages);
  append(1);
  const auto position = before(2);
  CHECK(position >= 5);
  CHECK(position < static_cast<std::int64_t>(head));
  CHECK(reads == LastMessages::kMaxPages);
}
