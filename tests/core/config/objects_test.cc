#include "config/value.h"
#include "core/config/sample.h"
#include "sse/config.h"

using namespace sse;
using namespace sse::config;

namespace {

constexpr Option kGroups{
    .key = "groups", .type = OptionType::List, .default_text = nullptr, .help = "groups of something"};
constexpr Option kMembers[] = {
    {.key = "name", .type = OptionType::String, .default_text = nullptr, .help = "the name"},
    {.key = "history.max_age", .type = OptionType::Duration, .default_text = nullptr, .help = "the age"},
    {.key = "mode", .type = OptionType::String, .default_text = "slow", .help = "the mode", .choices = "slow,fast"},
};

Registry withGroups() {
  auto registry = sampleRegistry();
  REQUIRE(registry.addObjects("core", kGroups, kMembers).empty());
  return registry;
}

std::vector<Settings> groupsOf(const Loaded& loaded) {
  CHECK(loaded.errors == Texts{});
  return loaded.values.objects("groups");
}

Texts errorsOf(const std::string& file) { return Sources().file(file).load(withGroups()).errors; }

}  // namespace

TEST_CASE("a list of objects is read from a file, with members in objects or with dots") {
  const auto groups = groupsOf(Sources()
                                   .file(R"({"groups": [{"name": "a", "history": {"max_age": "5s"}, "mode": "fast"},
                                                        {"name": "b", "history.max_age": "1m"}, {"name": "c"}]})")
                                   .load(withGroups()));
  REQUIRE(groups.size() == 3);
  CHECK(groups[0].string("name") == "a");
  CHECK(groups[0].duration("history.max_age").count() == 5000);
  CHECK(groups[0].string("mode") == "fast");
  CHECK(groups[1].duration("history.max_age").count() == 60'000);
  CHECK(groups[1].string("mode") == "slow");
  CHECK_FALSE(groups[2].has("history.max_age"));
}

TEST_CASE("a variable and a flag accept a list of objects as JSON") {
  const std::string text = R"([{"name": "a"}])";
  CHECK(groupsOf(Sources().variable("GROUPS", text).load(withGroups())).size() == 1);
  CHECK(groupsOf(Sources().flag("groups", text).load(withGroups())).size() == 1);
  CHECK(groupsOf(Sources().flag("groups", "[]").load(withGroups())).empty());
  CHECK(groupsOf(Sources().load(withGroups())).empty());
  CHECK(Sources().variable("SSE_CLUSTER_GROUPS", "a,b").load(withGroups()).errors ==
        Texts{"environment SSE_CLUSTER_GROUPS: expected a list of objects as JSON, got \"a,b\""});
}

TEST_CASE("an unprefixed variable that is not a list is ignored, because it may be another program's") {
  const auto loaded = Sources().variable("GROUPS", "a,b").load(withGroups());
  CHECK(groupsOf(loaded).empty());
  CHECK(loaded.warnings == Texts{"environment GROUPS: ignored: expected a list of objects as JSON, got \"a,b\""});
}

TEST_CASE("an error in an object is reported with its location") {
  CHECK(errorsOf(R"({"groups": "a"})") == Texts{"a.json:1: groups: expected a list of objects, got \"string\""});
  CHECK(errorsOf(R"({"groups": ["a"]})") == Texts{"a.json:1: groups: item 1: expected an object, got \"string\""});
  CHECK(errorsOf(R"({"groups": [{"name": "a"}, {"mode": "fast"}]})") ==
        Texts{"a.json:1: groups: item 2: expected name, got none"});
  CHECK(errorsOf(R"({"groups": [{"name": "a", "mode": "quick"}]})") ==
        Texts{"a.json:1: groups: item 1: mode: expected slow or fast, got \"quick\""});
  CHECK(errorsOf(R"({"groups": [{"name": "a", "history": {"maxage": "5s"}}]})") ==
        Texts{"a.json:1: groups: item 1: \"history.maxage\": unknown key; did you mean history.max_age?"});
  CHECK(errorsOf(R"({"groups": [{"name": "a", "histroy": {"max_age": "5s"}}]})") ==
        Texts{"a.json:1: groups: item 1: \"histroy.max_age\": unknown key; did you mean history.max_age?"});
  CHECK(errorsOf(R"({"groups": [{"name": "a", "histroy": {}}]})") ==
        Texts{"a.json:1: groups: item 1: \"histroy\": unknown key"});
  CHECK(errorsOf(R"({"groups": [{"name": "a", "name": "b"}]})") ==
        Texts{"a.json:1: duplicate key \"name\"; keep only one"});
}
