#include <doctest/doctest.h>

#include "config/registry.h"
#include "core/config/sample.h"
#include "sse/config.h"

namespace sse::config {
namespace {

constexpr Option kSharedUrl{.key = "db.url",
                            .type = OptionType::String,
                            .default_text = nullptr,
                            .help = "address",
                            .secret = true,
                            .reload = true};

Registry registryWithSecond(const Option& second) {
  Registry registry;
  registry.add("input/db", {&kSharedUrl, 1});
  registry.add("transport/db", {&second, 1});
  return registry;
}

}  // namespace

TEST_CASE("each plugin that declares an option receives its value and the name of its file") {
  Sources sources;
  const std::string path = sources.folder.file("url", "db://host");
  const auto loaded = sources.variable("DB_URL_FILE", path).load(registryWithSecond(kSharedUrl));
  REQUIRE(loaded.errors.empty());
  for (const char* owner : {"input/db", "transport/db"}) {
    const Settings settings(loaded.values.settingsJson(owner));
    CHECK(settings.string("db.url") == "db://host");
    CHECK(settings.string("db.url_file") == path);
  }
  CHECK(loaded.values.settingsJson("filter/db") == "{}");
}

TEST_CASE("a shared option has the first help text, and reloads only if each plugin can reload it") {
  CHECK(registryWithSecond(kSharedUrl).find("db.url")->reload);
  Option older = kSharedUrl;
  older.help = "another text";
  older.reload = false;
  const auto registry = registryWithSecond(older);
  CHECK(registry.owners() == Texts{"input/db", "transport/db"});
  CHECK(registry.find("db.url")->help == "address");
  CHECK(!registry.find("db.url")->reload);
  CHECK(!registry.find("db.url_file")->reload);
}

TEST_CASE("plugins cannot share an option that they define differently") {
  Option other = kSharedUrl;
  SUBCASE("type") { other.type = OptionType::List; }
  SUBCASE("secret") { other.secret = false; }
  SUBCASE("aliases") { other.aliases = "DATABASE_URL"; }
  SUBCASE("choices") { other.choices = "a,b"; }
  const auto registry = registryWithSecond(other);
  CHECK(registry.problems().size() == 1);
  CHECK(registry.owners() == Texts{"input/db"});
}

TEST_CASE("a plugin cannot share an option with the core or with itself") {
  for (const char* first : {"kernel", "input/db"}) {
    Registry registry;
    registry.add(first, {&kSharedUrl, 1});
    CHECK(!registry.add("input/db", {&kSharedUrl, 1}).empty());
  }
}

}  // namespace sse::config
