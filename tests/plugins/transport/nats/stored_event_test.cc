#include "transport/nats/stored_event.h"

#include <doctest/doctest.h>
#include <string>
#include <utility>

#include "log_tag.h"
#include "transport/nats/names.h"

using namespace sse;
using namespace sse::nats;
using Entry = conformance::FakeJournal::Entry;

namespace {

const Publish kPublish{conformance::tagOf("nodenode"), 42};

/// A message as the server hands it over.
Message plain(const std::string& subject, const std::string& text) { return {subject, "", text}; }

Entry readBack(Message message) {
  StoredEvents events("sse", kLog);
  events.add(7, std::move(message));
  const auto batch = events.take();
  REQUIRE(batch.events.size() == 1);
  return Entry::of(batch.events[0]);
}

}  // namespace

TEST_CASE("a name survives encoding in a subject, and most names need no escapes") {
  for (const std::string name :
       {"news", "orders.42", "a/b c?&=", ".a..b.", "*", ">", "t\xC3\xA4xt", "a=20b", "\x01\x7f"}) {
    CAPTURE(name);
    const auto part = subjectPart(name);
    CHECK(textOf(part) == name);
    CHECK(part.find_first_of(" *>\t\r\n") == std::string::npos);
    CHECK(("." + part + ".").find("..") == std::string::npos);
  }
  CHECK(subjectPart("orders/42.new") == "orders/42.new");
  CHECK(subjectPart("a b") == "a=20b");
}

TEST_CASE("an event is stored and read back as it was") {
  for (const Entry& event :
       {Entry{.channel = "a/b c?&=", .publisher_id = "order 17", .body = "event: e\ndata: 1\nretry: 5\n"},
        Entry{.kind = EventKind::Client, .channel = "c", .client = "client 1", .body = "data: 2\n"},
        Entry{.kind = EventKind::Broadcast, .body = "data: 3\n"},
        Entry{.kind = EventKind::DeleteChannel, .channel = "c"},
        Entry{.kind = EventKind::CloseClient, .channel = "c", .client = "client 1"},
        Entry{.kind = EventKind::Several,
              .channel = "a b",
              .body = "data: 4\n",
              .more_channels = "c=d\n \nt\xC3\xA4xt\n"},
        Entry{.kind = EventKind::Restricted, .channel = "c", .body = "data: 5\n"},
        Entry{.kind = EventKind::Restricted, .channel = "c", .body = "data: 6\n", .more_channels = "d\n"}}) {
    CAPTURE(event.body);
    const auto back = readBack(stored("sse", event.view(), kPublish, ""));
    CHECK(back.id == Identity{kLog, 7});
    CHECK(back.kind == event.kind);
    CHECK(back.channel == event.channel);
    CHECK(back.client == event.client);
    CHECK(back.publisher_id == event.publisher_id);
    CHECK(back.body == event.body);
    CHECK(back.more_channels == event.more_channels);
  }
}

TEST_CASE("a mark is restored from the headers, but a key is not") {
  Entry event{.channel = "c", .idempotency = std::string(24, '\xAF')};
  CHECK(readBack(stored("sse", event.view(), kPublish, "")).idempotency.empty());
  event.idempotency += '\0';
  CHECK(readBack(stored("sse", event.view(), kPublish, "")).idempotency == event.idempotency);
}

TEST_CASE("foreign headers are not parsed as a mark") {
  const std::string digits(32, 'A');
  const auto mark_of = [](const char* origin, const std::string& name, const std::string& content) {
    auto message = plain("sse.c.news", "data: 1\n");
    if (*origin != 0) message.set("Sse", origin);
    message.set("Nats-Msg-Id", name);
    message.set("Sse-Content", content);
    return readBack(std::move(message)).idempotency;
  };
  CHECK(mark_of("0.nodenode.1", digits, digits).size() == 32);
  CHECK(mark_of("", digits, digits).empty());
  CHECK(mark_of("0.nodenode.1", "AA", digits + digits).empty());
  CHECK(mark_of("0.nodenode.1", digits, digits + "A").empty());
  CHECK(mark_of("0.nodenode.1", digits, digits + "Ax").empty());
}

TEST_CASE("a multi-channel event with one channel is stored in the format of older versions") {
  const Entry event{.kind = EventKind::Several, .channel = "\x02room/1", .body = "data: 1\n"};
  auto message = stored("sse", event.view(), kPublish, "");
  CHECK(message.subject() == "sse.c.=02room/1");
  CHECK(readBack(std::move(message)).kind == EventKind::Channel);
}

TEST_CASE("a stored event names the publish that it comes from") {
  StoredEvents events("sse", kLog);
  const auto publish = events.add(1, stored("sse", Entry{.channel = "c"}.view(), kPublish, ""));
  REQUIRE(publish);
  CHECK(publish->node == kPublish.node);
  CHECK(publish->ticket == kPublish.ticket);
}

TEST_CASE("a retry is detected by its key, and different content by its digest") {
  const std::string key(16, 'k');
  const Entry event{.channel = "c", .idempotency = key + "11111111"};
  const auto message = stored("sse", event.view(), kPublish, "");
  CHECK(message.header("Nats-Msg-Id") == hexOf(key));
  CHECK(hasContent(message, event.idempotency));
  CHECK_FALSE(hasContent(message, key + "22222222"));
}

TEST_CASE("text of another program becomes an event's data, line by line") {
  CHECK(readBack(plain("sse.c.news", "hello")).body == "data: hello\n");
  CHECK(readBack(plain("sse.c.news", "a\r\nb\rc\n")).body == "data: a\ndata: b\ndata: c\ndata: \n");
  CHECK(readBack(plain("sse.c.orders.42", "")).channel == "orders.42");
  CHECK(readBack(plain("sse.b", "hello")).kind == EventKind::Broadcast);
  StoredEvents events("sse", kLog);
  events.add(1, plain("sse.x", ""));
  events.add(2, plain("sse.else", "hello"));
  CHECK(events.size() == 0);
}

TEST_CASE("an event of an unknown kind becomes a hole, and is never delivered") {
  for (const std::string subject : {"sse.c.news", "sse.b", "sse.p.news"}) {
    for (const std::string mark : {"6.nodenode.1", "5.nodenode.1", "99999.nodenode.1.more"}) {
      auto message = plain(subject, "data: secret\n");
      message.set("Sse", mark);
      const auto event = readBack(std::move(message));
      CHECK(event.kind == EventKind::Hole);
      CHECK(event.body.empty());
    }
  }
}

TEST_CASE("a permission error is matched by its subject, which may be truncated") {
  const std::string text = R"(Permissions Violation for Publish to "sse.c.news")";
  CHECK(forbids(text, "sse.c.news"));
  CHECK_FALSE(forbids(text, "sse.c.new"));
  CHECK_FALSE(forbids(text, "sse.c.news.today"));
  CHECK(forbids(text.substr(0, text.size() - 2), "sse.c.news"));
  CHECK_FALSE(forbids(R"(Permissions Violation for Subscription to "sse.c.news")", "sse.c.news"));
  CHECK_FALSE(forbids("", "sse.c.news"));
}
