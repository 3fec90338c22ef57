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
  for (const char* text : {"a/{", "a/}", "a/{key", "a/{}", "a/{value}", "a/{header.}", "a/{header.x"}) {
    CHECK(expanded(text, "k").starts_with("kafka.channel: expected {topic}, {key} or {header.NAME}"));
  }
  CHECK_FALSE(ChannelTemplate::parse("").ok());
}

TEST_CASE("a record without a field that the template uses has no channel") {
  CHECK(expanded("orders/{key}", "").find("with a key") != std::string::npos);
  CHECK(expanded("orders/{header.region}", "k").find("with the header region") != std::string::npos);
}

}  // namespace
}  // namespace sse::kafka
