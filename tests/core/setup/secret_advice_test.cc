#include "setup/secret_advice.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"

using namespace sse;

namespace {

using SecretFlags = std::vector<std::pair<std::string, std::string>>;
using AdviceIds = std::vector<std::string>;

constexpr Option reloadingSecret(const char* key, OptionType type = OptionType::String) {
  return {.key = key, .type = type, .default_text = nullptr, .help = "a secret", .secret = true, .reload = true};
}

config::Values withSecrets(SecretFlags flags) {
  static constexpr std::array kRows = {reloadingSecret("jwt.secret"),
                                       reloadingSecret("jwt.previous_secret"),
                                       reloadingSecret("postgres.url"),
                                       reloadingSecret("gossip.secret_key"),
                                       reloadingSecret("kafka.secret_properties"),
                                       reloadingSecret("other.keys", OptionType::List)};
  config::Registry registry;
  kernel::addCoreTables(registry);
  registry.add("auth/sample", kRows);
  const test::Sample sample{std::move(flags)};
  return config::load(registry, sample.input(), config::Unknown::Error).values;
}

AdviceIds idsIn(const std::vector<setup::SecretAdvice>& advice) {
  AdviceIds ids;
  for (const auto& each : advice) ids.emplace_back(each.id);
  return ids;
}

AdviceIds idsFor(const char* key, const std::string& secret) {
  return idsIn(setup::adviceOnSecrets(withSecrets({{key, secret}})));
}

std::string textFor(const char* key, const std::string& secret) {
  return setup::adviceOnSecrets(withSecrets({{key, secret}})).at(0).text;
}

}  // namespace

TEST_CASE("a reference to a variable causes a warning that names the alternatives, and not the secret") {
  for (const char* secret : {"${NODES_SECRET}", "$NODES_SECRET", "$(NODES_SECRET)", "${nodes:-abc}", "a-${NODES}-b"}) {
    CAPTURE(secret);
    CHECK(idsFor("cluster.secret", secret) == AdviceIds{"secret-variable"});
    CHECK(textFor("cluster.secret", secret).find("NODES") == std::string::npos);
  }
  CHECK(textFor("jwt.secret", "${A}").ends_with("variable JWT_SECRET, or in a file named by jwt.secret_file"));
  CHECK(idsFor("postgres.url", "postgresql://nodes:${PASSWORD}@db/shop") == AdviceIds{"secret-variable"});
  CHECK(idsFor("other.keys", "one,${TWO}") == AdviceIds{"secret-variable"});
  for (const char* secret : {"$2b$12$abcdefgh", "pa$$word", "ends-with-$", "a${", "a${}b", "x${a b}", "$(", "$"}) {
    CAPTURE(secret);
    CHECK(idsFor("jwt.secret", secret).empty());
  }
}

TEST_CASE("an example secret from the documentation causes a warning") {
  CHECK(idsFor("cluster.secret", "REPLACE-BY-YOUR-RANDOM-SECRET") == AdviceIds{"secret-placeholder"});
  CHECK(idsFor("cluster.secret", "0123456789abcdef\nreplace-this-key") == AdviceIds{"secret-placeholder"});
  CHECK(idsFor("postgres.url", "postgresql://nodes:password@db/shop") == AdviceIds{"secret-placeholder"});
  CHECK(idsFor("postgres.url", "postgresql://nodes@db/shop?password=k3J9x").empty());
}

TEST_CASE("several lines cause a warning, unless they are the format or the secret is binary") {
  CHECK(idsFor("jwt.secret", "one\ntwo") == AdviceIds{"secret-lines"});
  CHECK(textFor("jwt.secret", "one\ntwo").ends_with("set jwt.previous_secret"));
  CHECK(textFor("gossip.secret_key", "one\ntwo").ends_with("with commas"));
  CHECK(idsFor("postgres.url", "postgresql://a/b ").empty());
  CHECK(idsFor("cluster.secret", "12345678\r\n87654321\n").empty());
  CHECK(idsFor("postgres.url", "host=db\ndbname=shop\n").empty());
  CHECK(idsFor("jwt.secret", "-----BEGIN KEY-----\nabc\n-----END KEY-----\n").empty());
  CHECK(idsFor("jwt.secret", "\x01z\nq\x7f ").empty());
}

TEST_CASE("white space at the end of any line of a list of secrets causes a warning") {
  CHECK(idsFor("cluster.secret", "12345678 \n87654321") == AdviceIds{"secret-white-space"});
  CHECK(idsFor("cluster.secret", "12345678\n87654321\t") == AdviceIds{"secret-white-space"});
  CHECK(idsFor("jwt.secret", " ") == AdviceIds{"secret-white-space"});
}

TEST_CASE("white space at the end of a line of Kafka properties causes no warning") {
  CHECK(idsFor("kafka.secret_properties", "security.protocol=SSL ").empty());
  CHECK(idsFor("kafka.secret_properties", "security.protocol=SSL \nclient.id=a").empty());
}

TEST_CASE("after a reload, the warning remains for a corrected secret that needs a restart") {
  const auto started = withSecrets({{"cluster.secret", "${CLUSTER}"}, {"jwt.secret", "${JWT}"}});
  const auto advice = setup::adviceOnReloadedSecrets(started, withSecrets({{"cluster.secret", "0123456789"}}));
  REQUIRE(advice.size() == 1);
  CHECK(advice[0].key == "cluster.secret");
  CHECK(setup::adviceOnReloadedSecrets(started, started).size() == 2);
}
