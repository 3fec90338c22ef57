#include "transport/nats/jetstream.h"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

using namespace sse;
using namespace sse::nats;
using Json = nlohmann::json;

namespace {

const StreamConfig kTerms{"sse", Duration(86'400'000), 1 << 30};

Message answer(const Json& json) { return {"answer", "", json.dump()}; }

Json failure(int code) { return {{"error", {{"code", 500}, {"err_code", code}, {"description", "why"}}}}; }

/// What a server tells of a stream that the plugin has made.
Json streamInfo() {
  return {{"created", "2026-12-21T10:00:00.123456789Z"},
          {"config", Json::parse(newStream(kTerms, 1))},
          {"state", {{"first_seq", 5}, {"last_seq", 9}}}};
}

StreamState streamOf(const Json& json) {
  const auto stream = readStream(answer(json));
  REQUIRE(stream.ok());
  return *stream;
}

}  // namespace

TEST_CASE("a log's epoch is stored in the description, and depends on nothing else") {
  auto json = streamInfo();
  const auto first = streamOf(json);
  CHECK(first.named);
  CHECK(first.first == 5);
  CHECK(first.last == 9);
  json["state"]["last_seq"] = 10;
  json["config"]["max_age"] = 1;
  json["created"] = "2026-12-21T10:00:00.123456780Z";
  CHECK(streamOf(json).log == first.log);
  CHECK(streamOf(streamInfo()).log != first.log);
}

TEST_CASE("a new epoch changes only the stream's description") {
  auto json = streamInfo();
  json["config"]["a_later_setting"] = true;
  for (const std::string begin : {"log 2 ", "log 3 "}) {
    const auto before = streamOf(json);
    CHECK(renamed(before, before.log) == renamed(before, before.log));
    json["config"] = Json::parse(renamed(before, before.log));
    CHECK(json["config"]["description"].get<std::string>().starts_with(begin));
    CHECK(json["config"]["a_later_setting"] == true);
    CHECK(streamOf(json).log != before.log);
  }
}

TEST_CASE("the next epoch follows the newest one, even if the stream has reverted to an older one") {
  auto json = streamInfo();
  const auto first = streamOf(json);
  json["config"] = Json::parse(renamed(first, first.log));
  const auto second = streamOf(json);
  const auto restored = Json::parse(renamed(first, second.log));
  json["config"] = restored;
  const auto third = streamOf(json);
  CHECK(third.log != first.log);
  CHECK(third.log != second.log);
}

TEST_CASE("a server that has lost its quorum is not trusted") {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const auto told = [](const char* leader, const std::vector<std::int64_t>& ages) {
    auto json = streamInfo();
    auto& cluster = json["cluster"] = {{"name", "c"}, {"replicas", Json::array()}};
    if (*leader != 0) cluster["leader"] = leader;
    for (const auto age : ages) cluster["replicas"].push_back({{"name", "s"}, {"active", age}});
    return streamOf(json).led;
  };
  CHECK(told("s1", {}));
  CHECK(told("s1", {kSecond, 0}));
  CHECK(told("s1", {kSecond, 60 * kSecond}));
  CHECK_FALSE(told("s1", {4 * kSecond, 60 * kSecond}));
  CHECK_FALSE(told("s1", {4 * kSecond}));
  CHECK(told("s1", {0, 0, 9 * kSecond, 9 * kSecond}));
  CHECK_FALSE(told("s1", {0, 9 * kSecond, 9 * kSecond, 9 * kSecond}));
  CHECK_FALSE(told("", {0, 0, 0}));
}

TEST_CASE("the epoch of a foreign or restored stream is written into its description") {
  for (const auto& [is, becomes] : {std::pair{"", "log 1 "},
                                    {"log 2", "log 2 "},
                                    {"events of the shop", "events of the shop, log 1 "},
                                    {"events of the shop, log 9", "events of the shop, log 9 "},
                                    {"log of orders", "log of orders, log 1 "}}) {
    auto json = streamInfo();
    json["config"]["description"] = is;
    const auto before = streamOf(json);
    CHECK_FALSE(before.named);
    json["config"] = Json::parse(renamed(before, before.log));
    CHECK(json["config"]["description"] == becomes + std::string(text(before.log)));
    CHECK(streamOf(json).log == before.log);
    CHECK(streamOf(json).named);
  }
}

TEST_CASE("a differently configured stream is reported with the expected settings") {
  auto json = streamInfo();
  CHECK(differences(streamOf(json), kTerms).empty());
  json["config"]["num_replicas"] = 3;
  json["config"]["duplicate_window"] = 600'000'000'000;
  CHECK(differences(streamOf(json), kTerms).empty());
  json["config"]["max_msgs_per_subject"] = 100;
  json["config"]["duplicate_window"] = 1'000'000'000;
  const auto found = differences(streamOf(json), kTerms);
  REQUIRE(found.size() == 2);
  CHECK(found[0] == "max_msgs_per_subject: expected -1, got 100");
  CHECK(found[1].find("duplicate_window: expected at least") == 0);
}

TEST_CASE("JetStream errors are classified as temporary or permanent") {
  CHECK(readStream(answer(failure(10059))).error().code == Code::NotFound);
  CHECK(readFound(answer(failure(10037))).error().code == Code::NotFound);
  CHECK(readFound(answer(failure(10059))).error().code == Code::Unavailable);
  CHECK(readOutcome(answer(failure(10074))).error().code == Code::Unsupported);
  CHECK(readAcknowledgement(answer(failure(10054))).problem.code == Code::TooLarge);
  CHECK(readAcknowledgement(answer(failure(10008))).problem.code == Code::Unavailable);
  Message nobody("answer", "", "");
  nobody.set("Status", "503");
  CHECK(readAcknowledgement(nobody).problem.code == Code::Unavailable);
}

TEST_CASE("a malformed response is an error") {
  for (const auto* text : {"", "{", "[]", "7", "{}", R"({"error":7})", R"({"seq":"x"})", R"({"message":{}})"}) {
    CAPTURE(text);
    const Message message("answer", "", text);
    CHECK(readAcknowledgement(message).number == 0);
    CHECK_FALSE(readStream(message).ok());
    CHECK_FALSE(readFound(message).ok());
  }
}

TEST_CASE("an acknowledgement has the number, and says if the message was a duplicate") {
  CHECK(readAcknowledgement(answer({{"stream", "sse"}, {"seq", 7}})).number == 7);
  const auto repeated = readAcknowledgement(answer({{"stream", "sse"}, {"seq", 7}, {"duplicate", true}}));
  CHECK(repeated.number == 7);
  CHECK(repeated.repeated);
}

TEST_CASE("a full server is distinguished from a temporarily unavailable one") {
  const auto code_of = [](int number, const char* text) {
    auto json = failure(number);
    json["error"]["description"] = text;
    return readAcknowledgement(answer(json)).problem.code;
  };
  CHECK(code_of(10077, "no space left on device") == Code::LimitReached);
  CHECK(code_of(10077, "maximum messages exceeded") == Code::LimitReached);
  CHECK(code_of(10023, "insufficient resources") == Code::LimitReached);
  CHECK(code_of(10077, "store is closed") == Code::Unavailable);
}

TEST_CASE("the position of a message is read from its reply subject, of older and of newer servers") {
  for (const auto* reply : {"$JS.ACK.sse.consumer.1.17.5.1700000000000000000.3",
                            "$JS.ACK.domain.account.sse.consumer.1.17.5.1700000000000000000.3",
                            "$JS.ACK.domain.account.sse.consumer.1.17.5.1700000000000000000.3.random"}) {
    CAPTURE(reply);
    const auto place = placeOf(reply);
    REQUIRE(place);
    CHECK(place->number == 17);
    CHECK(place->sent == 5);
    CHECK(place->time == 1'700'000'000'000'000'000);
    CHECK(place->pending == 3);
  }
  for (const auto* reply : {"", "$JS.FC.sse.consumer.x", "$JS.ACK.", "$JS.ACK.a.b.c"}) CHECK_FALSE(placeOf(reply));
}

TEST_CASE("a requested message has its payload and headers") {
  const auto found = readFound(answer({{"message",
                                        {{"subject", "sse.c.news"},
                                         {"seq", 7},
                                         {"hdrs", "TkFUUy8xLjANClNzZTogMC5hLjENClNzZS1JZDogIHgNCg0K"},
                                         {"data", "aGVsbG8="}}}}));
  REQUIRE(found.ok());
  CHECK(found->number == 7);
  CHECK(found->message.subject() == "sse.c.news");
  CHECK(found->message.data() == "hello");
  CHECK(found->message.header("Sse") == "0.a.1");
}
