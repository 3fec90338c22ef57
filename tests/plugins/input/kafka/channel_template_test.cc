#include "input/kafka/channel_template.h"

#include <doctest/doctest.h>
#include <string>
#include <string_view>

namespace sse::kafka {
namespace {

std::string expanded(std::string_view text, std::string_view key, std::string_view tenant = "acme") {
  const auto parsed = ChannelTemplate::parse(text);
  if (!parsed) return parsed.error().text;
  const auto channel = parsed->expand([&](ChannelTemplate::Field field, const std::string& header) -> std::string_view {
    if (field == ChannelTemplate::Field::Topic) return "shop.orders";
    if (field == ChannelTemplate::Field::Key) return key;
    return header == "tenant" ? tenant : "";
  });
  return channel ? *channel : channel.error().text;
}

TEST_CASE("a template combines fixed text with the topic, the key and headers") {
  CHECK(expanded("news", "") == "news");
  CHECK(expanded("{topic}", "") == "shop.orders");
  CHECK(expanded("kafka-{topic}/{header.tenant}:id-{key}/state", "a-1_b.c~") ==
        "kafka-shop.orders/acme:id-a-1_b.c~/state");
}

TEST_CASE("a value cannot add a separator, a wildcard or a control character to the channel") {
  CHECK(expanded("orders/{key}", "../admin/*") == "orders/..%2Fadmin%2F%2A");
  CHECK(expanded("orders/{key}", std::string_view("\0\x01\n\xff", 4)) == "orders/%00%01%0A%FF");
  CHECK(expanded("t/{header.tenant}/{key}", "c", "a/b") != expanded("t/{header.tenant}/{key}", "b/c", "a"));
  CHECK(expanded("orders/{key}", "%2F") != expanded("orders/{key}", "/"));
}

TEST_CASE("a template in which a value could select an unrelated channel is rejected") {
  for (const char* text : {"{key}", "user{key}", "{header.tenant}/a", "{topic}.{key}", "t/{header.tenant}-{key}",
                           "t/{key}%{header.tenant}", "t/{key}{topic}"}) {
    CHECK(expanded(text, "k").find("expected a separator") != std::string::npos);
  }
}

TEST_CASE("a malformed placeholder is rejected") {
  for (const char* text : {"a/{", "a/}", "a/{key", "a/{}", "a/{value}", "a/{header.}", "a/{header.x", "a/{key.}",
                           "a/{raw:}", "a/{raw:topic}"}) {
    CHECK(expanded(text, "k").starts_with("kafka.channel: expected {topic}, {key}, {json:key}, {key.FIELD} or"));
  }
  CHECK_FALSE(ChannelTemplate::parse("").ok());
}

TEST_CASE("a record without a field that the template uses has no channel") {
  CHECK(expanded("orders/{key}", "").find("with a key") != std::string::npos);
  CHECK(expanded("orders/{header.region}", "k").find("with the header region") != std::string::npos);
}

TEST_CASE("a template can use the fields of a JSON key") {
  CHECK(expanded("o/{key.shop}/{key.id}", R"({"id":7,"shop":"a/b"})") == "o/a%2Fb/7");
  CHECK(expanded("o/{key.user.id}", R"({"schema":null,"payload":{"user":{"id":-1}}})") == "o/-1");
  CHECK(expanded("o/{key.payload}", R"({"schema":{"type":"int32"},"payload":5})") == "o/5");
  CHECK(expanded("o/{key.id}", R"({"id":18446744073709551615})") == "o/18446744073709551615");
  CHECK(expanded("o/{key}", R"({"id":2})") == "o/%7B%22id%22%3A2%7D");
}

TEST_CASE("a template can use an array element, and a field with a dot in its name") {
  CHECK(expanded("u/{key.1}/{key.0}", R"([42,"eu"])") == "u/eu/42");
  CHECK(expanded("u/{key.0}", R"({"schema":null,"payload":[42]})") == "u/42");
  CHECK(expanded("u/{key.pk.id}", R"({"database":"shop","table":"users","pk.id":42})") == "u/42");
  CHECK(expanded("u/{key.a.b.0.c.d}", R"({"a":{"b":1},"a.b":[{"c.d":42}]})") == "u/42");
  for (const char* text : {"u/{key.1}", "u/{key.-1}", "u/{key.0x}", "u/{key.0.}", "u/{key.18446744073709551616}"}) {
    CHECK(expanded(text, "[42]").ends_with("the field is missing"));
  }
}

TEST_CASE("brackets are part of a field's name, and the error for a missing field shows the syntax for arrays") {
  CHECK(expanded("u/{key.items[0].id}", R"({"items[0]":{"id":42}})") == "u/42");
  CHECK(expanded("u/{key.items[0].id}", R"({"items":[{"id":42}]})").ends_with("as in {key.items.0.id}"));
  CHECK(expanded("u/{key.items.0.id}", R"({"items":[{"id":42}]})") == "u/42");
}

TEST_CASE("a template can use a key that is a JSON scalar") {
  for (const char* key : {"42", R"("42")", R"( "4\u0032" )", R"({"schema":{"type":"string"},"payload":"42"})"}) {
    CHECK(expanded("u/{json:key}", key) == "u/42");
  }
  CHECK(expanded("u/{json:key}", R"("a/b")") == "u/a%2Fb");
  CHECK(expanded("u/{raw:json:key}", R"("a@b")") == "u/a@b");
  CHECK(expanded("u/{raw:json:key}", R"("a\/b")").find("could select another channel") != std::string::npos);
  for (const char* key : {"ann", "null", "1.5", R"("")", "[42]", R"({"id":42})"}) {
    CHECK(expanded("u/{json:key}", key).starts_with("kafka.channel: expected a JSON scalar"));
  }
  CHECK(expanded("u/{json:key}", std::string_view("4\0x", 3)).find("is binary") != std::string::npos);
}

TEST_CASE("the templates of version 0.4.0 keep their channels") {
  CHECK(expanded("u/{key}", R"("42")") == "u/%2242%22");
  CHECK(expanded("u/{key.pk.id}", R"({"pk.id":1,"pk":{"id":2}})") == "u/2");
  CHECK(expanded("u/{key.0}", R"({"0":3})") == "u/3");
  CHECK(expanded("u/{key.schema}", R"({"schema":"shop","payload":[1]})") == "u/shop");
}

TEST_CASE("a key field that does not identify a row is rejected") {
  for (const char* key : {"7", "{", "{}", R"({"id":null})", R"({"id":""})", R"({"id":[1]})", R"({"id":1.5})",
                          R"({"id":18446744073709551616})"}) {
    CHECK(expanded("o/{key.id}", key).starts_with("kafka.channel: expected a JSON key with the field id, but"));
  }
  const auto nested = R"({"id":)" + std::string(100'000, '[') + std::string(100'000, ']') + '}';
  CHECK(expanded("o/{key.id.x}", nested).ends_with("the field is missing"));
}

TEST_CASE("a raw placeholder inserts a user ID unchanged") {
  for (const char* user : {"ann+1@example.com", "auth0|123", "urn:a", "a%2Fb", "用户"}) {
    CHECK(expanded("用户/{raw:key}", user) == std::string("用户/") + user);
  }
  CHECK(expanded("u/{raw:header.tenant}/{raw:key.id}", R"({"id":"a@b"})", "x|y") == "u/x|y/a@b");
}

TEST_CASE("a raw value cannot select the channel of another user") {
  for (const char* key : {"ann/inbox", "ann:inbox", "ann#", "*", "a\n"}) {
    CHECK(expanded("user:{raw:key}#state", key).find("could select another channel") != std::string::npos);
  }
  CHECK(expanded("u/{raw:key.id}", R"({"id":"a\u002fb"})").find("could select another channel") != std::string::npos);
  for (const char* text : {"{raw:key}", "user-{raw:key}", "u/{raw:key}é{header.tenant}"}) {
    CHECK(expanded(text, "k").find("expected a separator") != std::string::npos);
  }
}

}  // namespace
}  // namespace sse::kafka
