#include "filter/schema/schema_filter.h"

#include <atomic>
#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

#include "filter/schema/rules_file.h"

using namespace sse;
using namespace sse::schema;

namespace {

/// The plugin with a rules file.
struct Guarded {
  explicit Guarded(const std::string& rules) { REQUIRE(load(rules) == ""); }
  ~Guarded() { std::filesystem::remove(file); }

  /// Returns the error, or "".
  std::string load(const std::string& rules) {
    std::ofstream(file) << R"({"rules": [)" << rules << "]}";
    const auto loaded = filter.reload(Json{{"schema.file", file}}.dump());
    return loaded ? "" : loaded.error().text;
  }

  /// Returns the data that subscribers receive, or "rejected: " and the reason.
  std::string publish(FilterEvent event, const std::vector<std::string_view>& channels = {"chat/1"}) {
    event.channels = channels;
    const auto result = filter.check(event);
    return result.accepted ? result.data.value_or(std::string(event.data)) : "rejected: " + result.reason;
  }
  std::string asAda(std::string_view data) { return publish({.data = data, .identity = "ada"}); }

  SchemaFilter filter;
  std::string file = std::filesystem::temp_directory_path() / ("sse-schema-" + std::to_string(::getpid()));
};

bool isRejection(const std::string& outcome) { return outcome.starts_with("rejected: "); }

constexpr const char* kStampRule = R"({"channels": ["chat/*", "lobby"], "stamp": "user"})";

}  // namespace

TEST_CASE("the stamp adds or replaces one field, and keeps every other byte") {
  Guarded chat(kStampRule);
  CHECK(chat.asAda("{}") == R"({"user":"ada"})");
  CHECK(chat.asAda(" {\n} ") == " {\"user\":\"ada\"\n} ");
  CHECK(chat.asAda(R"({"a":{}})") == R"({"a":{},"user":"ada"})");
  CHECK(chat.asAda(R"({"n":123456789012345678901234567890,"f":1.10,"s":"\u00e9"})") ==
        R"({"n":123456789012345678901234567890,"f":1.10,"s":"\u00e9","user":"ada"})");
  CHECK(chat.asAda(R"({"user" : {"a":["}",","]} , "z":1})") == R"({"user" : "ada" , "z":1})");
  CHECK(chat.asAda(R"({"a":"\\","b":{"user":"x"},"us\u0065r":"bob"})") ==
        R"({"a":"\\","b":{"user":"x"},"us\u0065r":"ada"})");
  CHECK(chat.publish({.data = "{}", .identity = R"(x","admin":"1)"}) == R"({"user":"x\",\"admin\":\"1"})");
}

TEST_CASE("data in which a subscriber's parser could find another user is rejected") {
  Guarded chat(kStampRule);
  CHECK(chat.asAda(R"({"user":"ada","us\u0065r":"bob"})") ==
        "rejected: data/user: expected each field once, got a duplicate");
  CHECK(chat.asAda(R"({"a":[0,{"b":1,"b":2}]})") == "rejected: data/a/1/b: expected each field once, got a duplicate");
  CHECK(chat.asAda("[]") == "rejected: data: expected a JSON object, got array");
  CHECK(chat.asAda("{\n  x") == "rejected: data: expected JSON, got a syntax error at line 2, column 3");
  const std::vector<std::string> texts = {R"({"User":"bob"})",
                                          R"({"u\u017fer":"bob"})",
                                          R"({}{"user":"bob"})",
                                          std::string("{}\0{\"user\":\"bob\"}", 17),
                                          "\xEF\xBB\xBF{}",
                                          R"({/**/})",
                                          R"({"a":"\ud800"})",
                                          R"({"a":1e999})",
                                          ""};
  for (const auto& text : texts) CHECK_MESSAGE(isRejection(chat.asAda(text)), text);
  CHECK(isRejection(chat.publish({.data = "{}", .identity = "\xFF"})));
}

TEST_CASE("a rule covers its channels, events with several channels, and broadcasts") {
  Guarded chat(kStampRule);
  const FilterEvent event{.data = "{}", .identity = "ada"};
  CHECK(chat.publish(event, {"news", "lobby2"}) == "{}");
  CHECK(chat.publish({.data = "not JSON"}, {"news"}) == "not JSON");
  CHECK(chat.publish(event, {"lobby"}) == R"({"user":"ada"})");
  CHECK(chat.publish(event, {"news", "chat/1"}) == R"({"user":"ada"})");
  CHECK(chat.publish(event, {}) == R"({"user":"ada"})");
  CHECK(chat.publish({.client = "tab", .data = "{}", .identity = "ada"}) == R"({"user":"ada"})");
}

TEST_CASE("what cannot be stamped or checked is rejected") {
  using Type = FilterEvent::Type;
  Guarded chat(kStampRule);
  CHECK(chat.publish({.data = "{}"}).starts_with("rejected: expected an authenticated publisher"));
  CHECK(chat.publish({.data = "{}", .input = "postgres"}).ends_with("trusted_inputs"));
  CHECK(isRejection(chat.publish({.data = "{}", .identity = "ada", .may_rewrite = false})));
  for (const auto type : {Type::RunText, Type::RunEnding, Type::StreamBytes, Type::Removal})
    CHECK(isRejection(chat.publish({.type = type, .data = R"({"user":"ada"})", .identity = "ada"})));
  CHECK(chat.publish({.type = Type::RunEvent, .data = "{}", .identity = "ada"}) == R"({"user":"ada"})");
}

TEST_CASE("event names, IDs, size and removals follow the rule") {
  Guarded chat(kStampRule);
  CHECK(!isRejection(chat.publish({.event = "message", .data = "{}", .identity = "ada"})));
  CHECK(chat.publish({.event = "system", .data = "{}", .identity = "ada"}) ==
        R"(rejected: event: expected one of ["message"], got "system")");
  CHECK(chat.asAda("{}" + std::string(16'383, ' ')) == "rejected: data: expected at most 16384 bytes, got 16385");
  CHECK(chat.publish({.id = "7", .data = "{}", .identity = "ada"}).starts_with("rejected: id: "));
  CHECK(chat.publish({.data = "{}", .identity = "ada", .sets_retry = true}).starts_with("rejected: retry: "));

  REQUIRE(chat.load(R"({"channels": ["*"], "stamp": "user", "events": ["typing"], "allow_removal": true})") == "");
  CHECK(!isRejection(chat.publish({.event = "typing", .data = "{}", .identity = "ada"})));
  CHECK(isRejection(chat.asAda("{}")));
  CHECK(chat.publish({.type = FilterEvent::Type::Removal, .identity = "ada"}) == "");
  CHECK(isRejection(chat.publish({.type = FilterEvent::Type::Removal})));

  REQUIRE(chat.load(R"({"channels": ["*"], "schema": true, "events": ["*"], "max_bytes": 2, "allow_id": true})") == "");
  CHECK(chat.publish({.id = "7", .event = "any", .data = "12"}) == "12");
  CHECK(isRejection(chat.publish({.data = "123"})));
}

TEST_CASE("the wildcard allows the event names error and end only in a run") {
  Guarded chat(R"({"channels": ["*"], "schema": true, "events": ["*"], "allow_runs": true})");
  for (const char* name : {"error", "end"}) {
    CHECK(isRejection(chat.publish({.event = name, .data = "1"})));
    CHECK(chat.publish({.type = FilterEvent::Type::RunEvent, .event = name, .data = "1"}) == "1");
  }
}

TEST_CASE("a trusted publisher is exempt only from the rule that lists it, and users are not inputs") {
  Guarded chat(R"({"channels": ["chat/*"], "stamp": "user", "trusted_users": ["api"], "trusted_inputs": ["postgres"]},
                  {"channels": ["chat/*"], "schema": {"required": ["user"]}})");
  constexpr const char* kAsBob = R"({"user":"bob"})";
  CHECK(chat.publish({.data = kAsBob, .identity = "api"}) == kAsBob);
  CHECK(chat.publish({.data = kAsBob, .input = "postgres"}) == kAsBob);
  CHECK(chat.publish({.data = "{}", .identity = "api"}) == "rejected: data/user: this field is required");
  CHECK(chat.publish({.data = kAsBob, .identity = "postgres"}) == R"({"user":"postgres"})");
  CHECK(isRejection(chat.publish({.data = kAsBob, .input = "api"})));
}

TEST_CASE("every schema sees the stamps of all rules") {
  Guarded chat(R"({"channels": ["a"], "stamp": "user", "schema": {"properties": {"by": {"const": "ada"}}}},
                  {"channels": ["b"], "stamp": "by"})");
  CHECK(chat.publish({.data = R"({"by":1})", .identity = "ada"}, {"a", "b"}) == R"({"by":"ada","user":"ada"})");
  CHECK(chat.publish({.data = "{}", .identity = "bob"}, {"a", "b"}) == R"(rejected: data/by: expected "ada")");
}

TEST_CASE("a failed reload keeps the rules, and a concurrent check sees either the old or the new ones") {
  Guarded chat(kStampRule);
  CHECK(chat.load("{").starts_with("schema.file: " + chat.file + ": expected JSON"));
  CHECK(chat.asAda("{}") == R"({"user":"ada"})");
  std::atomic<bool> done = false;
  std::atomic<int> wrong = 0;
  std::thread publisher([&] {
    while (!done) {
      const auto data = chat.asAda("{}");
      if (data != R"({"user":"ada"})" && data != R"({"by":"ada"})") ++wrong;
    }
  });
  for (int i = 0; i < 50; ++i) CHECK(chat.load(i % 2 == 0 ? kStampRule : R"({"channels":["*"],"stamp":"by"})") == "");
  done = true;
  publisher.join();
  CHECK(wrong == 0);
  CHECK(chat.asAda("{}") == R"({"by":"ada"})");
}

TEST_CASE("a mistake in the rules is reported with its location") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"stamp": "user"})", "/rules/0/channels: expected at least one"},
      {R"({"channels": "a", "stamp": "user"})", "/rules/0/channels: expected an array"},
      {R"({"channels": ["user/{sub}"], "stamp": "user"})", "/rules/0/channels: {sub} cannot be used"},
      {R"({"channels": ["a"]})", "/rules/0: expected schema, stamp or both"},
      {R"({"channels": ["a"], "stamps": "user"})", "/rules/0/stamps: unknown field"},
      {R"({"channels": ["a"], "stamp": "author.id"})", "/rules/0/stamp: expected the name of a top-level field"},
      {R"({"channels": ["a"], "stamp": "a", "stamp": "b"})", "/rules/0/stamp: expected each field once"},
      {R"({"channels": ["a"], "stamp": "a", "trusted_users": [""]})", "/rules/0/trusted_users: expected an array"},
      {R"({"channels": ["a"], "stamp": "a", "max_bytes": 2000000})", "/rules/0/max_bytes: expected a whole number"},
      {R"({"channels": ["a"], "stamp": "a", "schema": {"additionalProperties": false}})",
       R"(/rules/0/schema: the schema validates the stamped data, so add "a")"},
      {R"({"channels": ["a"], "schema": "chat.json"})", "/rules/0/schema: expected a schema"},
  };
  for (const auto& [rule, expected] : cases) {
    const auto rules = parseRules(R"({"rules": [)" + rule + "]}");
    const auto error = rules ? "accepted" : rules.error().text;
    CHECK_MESSAGE(error.starts_with(expected), error);
  }
  CHECK(!parseRules("[]").ok());
  CHECK(parseRules("# comment\n{\"rules\": [] // comment\n}").ok());
}
