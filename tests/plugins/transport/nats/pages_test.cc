#include "transport/nats/pages.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <doctest/doctest.h>
#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "log_tag.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace sse::nats;
using Json = nlohmann::json;

namespace {

constexpr const char* kNone = R"({"error":{"code":404,"err_code":10037,"description":"no message found"}})";

/// A stream that answers questions at once. Its consumers send what they have when the test says so.
struct OldStream {
  OldStream() {
    for (std::uint64_t i = 1; i <= 900; ++i)
      stream[i] = i % 3 == 0 ? "sse.c.a" : i % 3 == 1 ? "sse.c.b" : "sse.c.other";
    stream[500] = "sse.b";
  }

  Message answer(const std::string& what, const std::string& body) {
    if (!up) return {"answer", "", "broken"};
    if (what.find("INFO") != std::string::npos)
      return {"answer", "",
              Json{{"created", "x"}, {"config", Json::object()}, {"state", {{"first_seq", first}, {"last_seq", 900}}}}
                  .dump()};
    const auto wanted = Json::parse(body);
    if (what.find("CONSUMER") != std::string::npos) {
      consumers.push_back(wanted["config"]);
      return {"answer", "", follows ? R"({"num_pending":1})" : R"({"error":{"err_code":1,"description":"none"}})"};
    }
    ++questions;
    if (wanted.contains("last_by_subj")) {
      const auto subject = wanted["last_by_subj"].get<std::string>();
      const auto found =
          std::find_if(stream.rbegin(), stream.rend(), [&](const auto& each) { return each.second == subject; });
      return found == stream.rend() ? Message("answer", "", kNone) : messageOf(found->first);
    }
    const auto next = from(wanted["next_by_subj"], wanted["seq"]);
    return next == stream.end() ? Message("answer", "", kNone) : messageOf(next->first);
  }

  std::map<std::uint64_t, std::string>::iterator from(const std::string& subject, std::uint64_t number) {
    return std::find_if(stream.lower_bound(std::max(first, number)), stream.end(), [&](const auto& each) {
      return each.second == subject || (subject.ends_with('>') && each.second.starts_with(subject.substr(0, 4)));
    });
  }

  [[nodiscard]] Message messageOf(std::uint64_t number) {
    return {"answer", "", Json{{"message", {{"subject", stream[number]}, {"seq", number}, {"data", "eA=="}}}}.dump()};
  }

  /// Each consumer that somebody reads sends `most` messages at most. `skipped`: so many of them are lost on their way.
  void send(std::size_t most = 5'000, std::size_t skipped = 0) {
    for (const auto& [to, arrived] : std::map(inboxes)) {
      const auto consumer =
          std::ranges::find_if(consumers, [&](const Json& each) { return each["deliver_subject"] == to; });
      const std::string filter = (*consumer)["filter_subject"];
      const auto subject = filter.empty() ? "sse.>" : filter;
      std::vector<Message> messages;
      auto at = from(subject, (*consumer)["opt_start_seq"]);
      for (std::size_t sent = 1 + skipped; at != stream.end() && messages.size() < most; ++sent) {
        const auto next = from(subject, at->first + 1);
        const std::string pending = next == stream.end() ? ".0" : ".1";
        const auto place = std::to_string(at->first) + "." + std::to_string(sent) + ".1" + pending;
        messages.emplace_back(at->second, "$JS.ACK.sse.x.1." + place, "x");
        at = next;
      }
      arrived(std::move(messages));
    }
  }

  Connection::Inbox open(std::function<void(std::vector<Message>)> arrived) {
    const auto subject = "inbox." + std::to_string(++opened);
    inboxes[subject] = std::move(arrived);
    return {subject, Registration(std::shared_ptr<void>(nullptr, [this, subject](void*) { inboxes.erase(subject); }))};
  }

  /// Everything from `after` on, page by page.
  std::vector<std::uint64_t> readAll(std::uint64_t after, std::uint64_t until, std::vector<std::string> channels) {
    std::vector<std::uint64_t> numbers;
    while (after < until) {
      const auto& page = readPage(after, until, channels);
      REQUIRE_FALSE(page.failed);
      REQUIRE(page.upto > after);
      for (const auto& event : page.batch.events) numbers.push_back(event.id.number);
      after = page.upto;
    }
    return numbers;
  }

  const OlderEventsRead& readPage(std::uint64_t after, std::uint64_t until, const std::vector<std::string>& channels) {
    const auto before = read.size();
    pages.read({.ticket = before + 1, .channels = channels, .after = after, .until = until}, 900);
    for (int i = 0; i < 99 && read.size() == before && !inboxes.empty(); ++i) send();
    REQUIRE(read.size() == before + 1);
    return read.back();
  }

  std::map<std::uint64_t, std::string> stream;
  std::uint64_t first = 1;
  bool up = true;
  bool follows = true;
  int questions = 0;
  int opened = 0;
  std::vector<Json> consumers;
  std::map<std::string, std::function<void(std::vector<Message>)>> inboxes;
  std::vector<OlderEventsRead> read;
  conformance::FakeLoop loop;
  Pages pages{{"sse", loop,
               [this](const std::string& what, const std::string& body,
                      const std::function<void(const Message&)>& done) { done(answer(what, body)); },
               [this](auto arrived) { return open(std::move(arrived)); }},
              [this](OlderEventsRead page) { read.push_back(std::move(page)); }};
};

std::vector<std::uint64_t> numbersOf(const OlderEventsRead& page) {
  std::vector<std::uint64_t> numbers;
  for (const auto& event : page.batch.events) numbers.push_back(event.id.number);
  return numbers;
}

}  // namespace

TEST_CASE("pages contain exactly the channels' events and the broadcasts, in order") {
  for (const bool follows : {true, false}) {
    OldStream world;
    world.follows = follows;
    world.pages.begin(kLog);
    std::vector<std::uint64_t> expected;
    for (std::uint64_t i = 11; i <= 890; ++i) {
      if (world.stream[i] != "sse.c.other") expected.push_back(i);
    }
    CHECK(world.readAll(10, 890, {"a", "b"}) == expected);
    CHECK(world.read.size() > 1);
    CHECK(std::ranges::all_of(world.read, [](const auto& page) { return page.lost == 0; }));
    CHECK(world.inboxes.empty());
    CHECK(world.readAll(10, 890, {std::string(kEveryChannel)}).size() == 880);
  }
}

TEST_CASE("many events are read with a consumer, and few with direct requests") {
  OldStream world;
  world.pages.begin(kLog);
  CHECK(world.readAll(0, 900, {"a"}).size() == 301);
  CHECK(world.consumers.size() == 1);
  CHECK(world.questions < 20);
  world.questions = 0;
  CHECK(world.readAll(889, 900, {"a", "b", "none"}).size() == 7);
  CHECK(world.consumers.size() == 1);
  CHECK(world.questions < 20);
}

TEST_CASE("a read of the whole stream is unlikely to give up on consumers because one of three servers is down") {
  OldStream world;
  world.follows = false;
  world.pages.begin(kLog);
  CHECK(world.readAll(0, 900, {std::string(kEveryChannel)}).size() == 900);
  const double chance_that_all_fail = std::pow(1.0 / 3, static_cast<double>(world.consumers.size()));
  CHECK(chance_that_all_fail < 1e-5);
  CHECK(world.consumers.size() < 20);
}

TEST_CASE("messages that a consumer did not deliver are requested directly") {
  OldStream world;
  world.pages.begin(kLog);
  world.pages.read({.ticket = 1, .channels = {"a"}, .after = 0, .until = 900}, 900);
  REQUIRE(world.inboxes.size() == 1);
  SUBCASE("a message is missing in front of the others") { world.send(5'000, 1); }
  SUBCASE("the consumer is slow, so the next one has no filter") {
    world.send(5);
    CHECK(world.inboxes.size() == 1);
    world.loop.advance(Turns::kSlow);
    REQUIRE(world.inboxes.size() == 1);
    CHECK(world.consumers.back()["filter_subject"] == "");
  }
  SUBCASE("the consumer sends nothing") { world.loop.advance(Turns::kTimeout); }
  for (int i = 0; i < 9 && !world.inboxes.empty(); ++i) world.send();
  REQUIRE(world.read.size() == 1);
  const auto numbers = numbersOf(world.read[0]);
  REQUIRE(numbers.size() == 256);
  for (std::uint64_t i = 0; i < 100; ++i) CHECK(numbers[i] == 3 * (i + 1));
}

TEST_CASE("two consumers at a time serve all clients, also where one is forgotten or falls silent") {
  OldStream world;
  world.pages.begin(kLog);
  for (std::uint64_t ticket = 1; ticket <= 70; ++ticket) {
    world.pages.read({.ticket = ticket, .channels = {"a"}, .after = ticket, .until = 900}, 900);
    CHECK(world.inboxes.size() <= Turns::kLimit);
  }
  world.loop.advance(Turns::kTimeout);
  for (int i = 0; i < 99 && !world.inboxes.empty(); ++i) world.send();
  // The kernel asks for 64 at a time.
  CHECK(world.read.size() == 64);
  CHECK(std::ranges::none_of(world.read, &OlderEventsRead::failed));
}

TEST_CASE("a page reports evicted events") {
  OldStream world;
  world.first = 100;
  world.pages.begin(kLog);
  CHECK(world.readPage(10, 200, {"a"}).lost == 99);
  CHECK(world.readPage(99, 200, {"a"}).lost == 0);
}

TEST_CASE("an eviction during a read is reported before the remaining events") {
  OldStream world;
  world.pages.begin(kLog);
  world.pages.read({.ticket = 1, .channels = {"a"}, .after = 0, .until = 900}, 900);
  REQUIRE(world.inboxes.size() == 1);
  world.first = 301;
  world.send();
  REQUIRE(world.read.size() == 1);
  const auto page = world.read[0];
  const auto behind = world.readPage(page.upto, 900, {"a"});
  // What was read before that, then the loss, then the rest.
  CHECK(numbersOf(page) == std::vector<std::uint64_t>{3, 6, 9, 12});
  CHECK(page.lost == 0);
  CHECK(behind.lost == 300);
  CHECK(numbersOf(behind).front() == 303);
}

TEST_CASE("prefetched events are discarded when their channel is deleted") {
  OldStream world;
  world.pages.begin(kLog);
  const auto upto = world.readPage(0, 900, {"a"}).upto;
  const auto asked = world.questions;
  std::erase_if(world.stream, [](const auto& each) { return each.second == "sse.c.a"; });
  SUBCASE("another channel is deleted") {
    world.pages.forget("b", 901);
    CHECK(world.readPage(upto, 900, {"a"}).batch.events.size() > 10);
    CHECK(world.questions <= asked + 2);
  }
  SUBCASE("this channel is deleted") {
    world.pages.forget("a", 901);
    CHECK(world.readPage(upto, 900, {"a"}).batch.events.empty());
  }
}

TEST_CASE("the last events of channels are counted over all of them") {
  OldStream world;
  world.pages.begin(kLog);
  const auto before = [&world](std::vector<std::string> channels, std::uint64_t until, std::size_t last) {
    const auto ticket = world.read.size() + 1;
    world.pages.read({.ticket = ticket, .channels = std::move(channels), .until = until, .last = last}, 900);
    while (world.read.size() < ticket && !world.inboxes.empty()) world.send();
    REQUIRE(world.read.size() == ticket);
    CHECK_FALSE(world.read.back().failed);
    return world.read.back().upto;
  };
  CHECK(before({"a", "b"}, 900, 1) == 899);
  CHECK(before({"a", "b"}, 900, 3) == 896);
  CHECK(before({"b"}, 900, 1) == 897);
  CHECK(before({"none"}, 900, 5) == 499);
  CHECK(before({"a"}, 900, 5'000) == 2);
  // Older ranges are searched until there are enough events.
  CHECK(before({"a"}, 10'895, 5) == 887);
  CHECK(before({"a"}, 5'000'000, 5) == 887);
  CHECK(before({"none"}, 20'000, 5) == 499);
  world.stream.erase(500);
  CHECK(before({"none"}, 20'000, 5) == 10'000);
  // The result is also exact if an older range has very many events of the channel.
  for (std::uint64_t i = 1'000; i <= 12'000; ++i) world.stream[i] = "sse.c.a";
  CHECK(before({"a"}, 30'000, 5) == 11'995);
}

TEST_CASE("few requests for large messages are in flight, and lost ones do not block the others") {
  conformance::FakeLoop loop;
  std::deque<Connection::Answer> in_flight;
  const auto send = [&](const auto&, const auto&, Connection::Answer answer) {
    in_flight.push_back(std::move(answer));
  };
  RequestWindow window({"sse", loop, send, {}});
  const auto asking = window.asking();
  for (int i = 0; i < 1000; ++i) asking.ask(asking.api("STREAM.MSG.GET"), "", [](const Message&) {});
  CHECK(in_flight.size() == RequestWindow::kInitial);
  const auto respond = [&](int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i) {
      const auto answer = in_flight.front();
      in_flight.pop_front();
      answer(Message("answer", "", std::string(bytes, 'x')));
    }
  };
  respond(10, 600'000);
  CHECK(in_flight.size() == RequestWindow::kMin);
  in_flight.clear();
  loop.advance(RequestWindow::kTimeout);
  REQUIRE(in_flight.size() == RequestWindow::kMin);
  respond(300, 100);
  CHECK(in_flight.size() == RequestWindow::kMax);
}

TEST_CASE("an unreadable page fails, and a page without a connection waits for the reconnect") {
  OldStream world;
  world.pages.read({1, {"a"}, 10, 20}, 900);
  CHECK(world.read.empty());
  world.pages.begin(kLog);
  REQUIRE(world.read.size() == 1);
  CHECK_FALSE(world.read[0].failed);
  world.up = false;
  world.pages.read({2, {"a"}, 10, 20}, 900);
  REQUIRE(world.read.size() == 2);
  CHECK(world.read[1].failed);
}

TEST_CASE("a consumer that jumps ahead to a new message leaves nothing out") {
  OldStream world;
  world.pages.begin(kLog);
  world.pages.read({.ticket = 1, .channels = {std::string(kEveryChannel)}, .after = 0, .until = 100}, 900);
  REQUIRE(world.inboxes.size() == 1);
  world.consumers.back()["opt_start_seq"] = 900;
  for (int i = 0; i < 9 && !world.inboxes.empty(); ++i) world.send();
  REQUIRE(world.read.size() == 1);
  CHECK(numbersOf(world.read[0]).size() == 100);
}

TEST_CASE("the events of a deleted channel are dropped even if the server has failed to remove them") {
  OldStream world;
  world.pages.begin(kLog);
  world.pages.forget("a", 7);
  const std::vector<std::uint64_t> expected{1, 2, 4, 5, 7, 8, 9};
  CHECK(world.readAll(0, 9, {std::string(kEveryChannel)}) == expected);
  CHECK(world.readAll(0, 12, {"a"}) == std::vector<std::uint64_t>{9, 12});
}
