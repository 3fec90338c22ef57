#include "transport/redis/event_texts.h"

#include <doctest/doctest.h>

#include "reply_text.h"

using namespace sse;
using namespace sse::redis;
using sse::test::replyOf;

namespace {

/// An entry of the log as the server sends it.
redis::Reply entryOf(std::string_view id, const std::vector<std::string_view>& texts) {
  return replyOf("*2\r\n" + test::bulk(id) + test::array(texts));
}

}  // namespace

TEST_CASE("an event of every kind is read as it was stored") {
  for (const auto kind : {EventKind::Channel, EventKind::Client, EventKind::Broadcast, EventKind::DeleteChannel,
                          EventKind::CloseClient}) {
    EventView event;
    event.kind = kind;
    if (kind != EventKind::Broadcast) event.channel = "a b";
    if (kind == EventKind::Client || kind == EventKind::CloseClient) event.client = "body";
    event.publisher_id = "id";
    event.body = "event: e\r\ndata: \n";
    std::vector<std::string_view> texts;
    appendTexts(event, "aaaaaaaa.7", texts);
    const auto entry = entryOf("43-1766394187123", texts);
    const auto stored = storedEventOf(*entry);
    REQUIRE(stored);
    CHECK(stored->by == "aaaaaaaa.7");
    CHECK(stored->event.id.number == 43);
    CHECK(stored->event.kind == kind);
    CHECK(stored->event.channel == event.channel);
    CHECK(stored->event.client == event.client);
    CHECK(stored->event.publisher_id == event.publisher_id);
    CHECK(stored->event.body == event.body);
  }
}

TEST_CASE("a mark is stored after the channels and before the body, where scripts look, and a key is not stored") {
  EventView event;
  event.kind = EventKind::Several;
  event.channel = "a";
  event.more_channels = "b\n";
  event.idempotency = "0123456789abcdef012345678";
  std::vector<std::string_view> texts;
  appendTexts(event, "n.7", texts);
  const std::vector<std::string_view> expected{"several",         "a",  "also", "b\n",  "mark",
                                               event.idempotency, "by", "n.7",  "body", ""};
  CHECK(texts == expected);
  CHECK(storedEventOf(*entryOf("43-1", texts))->event.idempotency == event.idempotency);

  event.idempotency.remove_suffix(1);
  texts.clear();
  appendTexts(event, "n.7", texts);
  CHECK(texts.size() == expected.size() - 2);
}

TEST_CASE("an event of an unknown kind becomes a hole, and is never delivered") {
  const auto entry = entryOf("43-1", {"private", "news", "by", "aaaaaaaa.7", "body", "data: secret\n"});
  const auto stored = storedEventOf(*entry);
  REQUIRE(stored);
  CHECK(stored->event.kind == EventKind::Hole);
  CHECK(stored->event.id.number == 43);
  CHECK(stored->event.channel.empty());
  CHECK(stored->event.body.empty());
}

TEST_CASE("unknown fields of a known kind are ignored") {
  const auto entry = entryOf("43-1", {"event", "news", "colour", "red", "body", "data: 1\n"});
  const auto stored = storedEventOf(*entry);
  REQUIRE(stored);
  CHECK(stored->event.body == "data: 1\n");
}

TEST_CASE("an entry that is not an event is skipped") {
  for (const auto* text : {"$2\r\nhi\r\n", "*0\r\n", "*-1\r\n", ":7\r\n", "*2\r\n$3\r\n1-1\r\n*0\r\n",
                           "*2\r\n$1\r\nx\r\n*2\r\n$5\r\nevent\r\n$1\r\nc\r\n", "*2\r\n:1\r\n:2\r\n"}) {
    CHECK_FALSE(storedEventOf(*replyOf(text)));
  }
}

TEST_CASE("the bytes of an Idempotency-Key are written in hexadecimal") {
  CHECK(hexOf(std::string_view("\0\xAF", 2)) == "00af");
}
