#include "config/registry.h"

#include <algorithm>
#include <doctest/doctest.h>

#include "core/config/sample.h"

namespace sse::config {
namespace {

/// The problems of a table of one row.
Texts problemsOf(const Option& option) { return checkTable("p", std::span(&option, 1)); }

Option good() { return {.key = "p.x", .type = OptionType::Integer, .default_text = "1", .help = "help"}; }

}  // namespace

TEST_CASE("a row is found by its key and by its aliases") {
  const auto registry = sampleRegistry();
  CHECK(registry.problems().empty());
  REQUIRE(registry.find("http.port") != nullptr);
  CHECK(registry.find("http.server.port") == registry.find("http.port"));
  CHECK(registry.find("gossip.secretKey")->key == "gossip.secret_key");
  CHECK(registry.find("http") == nullptr);
  CHECK(registry.isGroup("http"));
  CHECK(registry.isGroup("http.server.cors"));
  CHECK(!registry.isGroup("http.port"));
}

TEST_CASE("variables derive from key and aliases, upper-case aliases are variables") {
  const auto registry = sampleRegistry();
  CHECK(registry.find("http.port")->variables == Texts{"HTTP_PORT", "HTTP_SERVER_PORT"});
  CHECK(registry.find("http.cors.enabled")->variables ==
        Texts{"HTTP_CORS_ENABLED", "HTTP_SERVER_CORS_ENABLED", "HTTP_SERVER_ENABLE_CORS"});
  CHECK(registry.find("gossip.secret_key")->variables == Texts{"GOSSIP_SECRET_KEY", "GOSSIP_SECRETKEY"});
  CHECK(variableName("a-b.c_d") == "A_B_C_D");
}

TEST_CASE("a secret gets a twin that names a file") {
  const auto registry = sampleRegistry();
  const auto* twin = registry.find("gossip.secret_key_file");
  REQUIRE(twin != nullptr);
  CHECK(twin->file_of == "gossip.secret_key");
  CHECK(twin->owner == "gossip");
  CHECK(twin->type == OptionType::String);
  CHECK(!twin->secret);
  CHECK(twin->variables == Texts{"GOSSIP_SECRET_KEY_FILE"});
}

TEST_CASE("a good table has no problems") { CHECK(problemsOf(good()).empty()); }

TEST_CASE("illegal keys are refused") {
  for (const char* key : {"P.x", "p..x", ".p", "p.", "p x", "1p", "p.1", "p/x", "p.\xc3\xa4"}) {
    auto option = good();
    option.key = key;
    CAPTURE(key);
    CHECK(!problemsOf(option).empty());
  }
  auto option = good();
  option.key = nullptr;
  CHECK(problemsOf(option) == Texts{"p: option \"\": expected a key, got none"});
  option.key = "config";
  CHECK(problemsOf(option) ==
        Texts{"p: option \"config\": this key is reserved for a command-line flag; choose another"});
}

TEST_CASE("a default must be a legal value of its own row") {
  auto option = good();
  option.max = 0;
  CHECK(problemsOf(option) == Texts{"p: option \"p.x\": default: expected a whole number of at most 0, got \"1\""});
  option = {.key = "p.x", .type = OptionType::String, .default_text = "c", .help = "help", .choices = "a,b"};
  CHECK(problemsOf(option) == Texts{"p: option \"p.x\": default: expected a or b, got \"c\""});
}

TEST_CASE("tables that contradict themselves are refused") {
  auto option = good();
  option.help = nullptr;
  CHECK(problemsOf(option) == Texts{"p: option \"p.x\": expected a help text, got none"});
  option = good();
  option.default_text = nullptr;
  option.min = 2;
  option.max = 1;
  CHECK(problemsOf(option).size() == 1);
  option = good();
  option.choices = "1,2";
  CHECK(problemsOf(option).size() == 1);
  option = good();
  option.secret = true;
  CHECK(problemsOf(option).size() == 2);
  option = good();
  option.type = static_cast<OptionType>(77);  // NOLINT(clang-analyzer-optin.core.EnumCastOutOfRange)
  CHECK(problemsOf(option).size() == 1);
  option = good();
  option.aliases = "a b,C-D";
  CHECK(problemsOf(option).size() == 3);
}

TEST_CASE("a name that another row has is refused, and nothing of the table is taken") {
  auto registry = sampleRegistry();
  const auto rows = registry.rows().size();
  const Option same_key[] = {good(),
                             {.key = "http.port", .type = OptionType::String, .default_text = nullptr, .help = "x"}};
  CHECK(registry.add("p", same_key) ==
        Texts{"p: option \"http.port\": key \"http.port\" is already used by option \"http.port\" of core"});
  const Option alias[] = {
      {.key = "p.y", .type = OptionType::String, .default_text = nullptr, .help = "x", .aliases = "gossip.port"}};
  CHECK(registry.add("p", alias) ==
        Texts{"p: option \"p.y\": alias \"gossip.port\" is already used by option \"gossip.port\" of gossip"});
  const Option variable[] = {{.key = "gossip-port", .type = OptionType::String, .default_text = nullptr, .help = "x"}};
  CHECK(registry.add("p", variable) == Texts{"p: option \"gossip-port\": environment variable \"GOSSIP_PORT\" is "
                                             "already used by option \"gossip.port\" of gossip"});
  const Option twice[] = {good(), good()};
  CHECK(registry.add("p", twice) == Texts{"p: option \"p.x\": key \"p.x\" is already used by option \"p.x\" of p"});
  CHECK(registry.rows().size() == rows);
  CHECK(registry.problems().size() == 4);
}

TEST_CASE("a suggestion is a key, also where an alias is meant") {
  const auto registry = sampleRegistry();
  CHECK(registry.suggestion("gossip.prot") == "gossip.port");
  CHECK(registry.suggestion("gossip.secretkey") == "gossip.secret_key");
  CHECK(registry.suggestion("relay.timeout").empty());
}

TEST_CASE("a piece of a key leads to the key") {
  const auto registry = sampleRegistry();
  CHECK(registry.suggestion("port") == "http.port");
  CHECK(registry.suggestion("gossip.secret") == "gossip.secret_key");
  CHECK(registry.suggestion("secret") == "gossip.secret_key");
  CHECK(registry.suggestion("http.port_number") == "http.port");
  CHECK(registry.suggestion("po").empty());
  CHECK(registry.suggestion("host") == "gossip.hosts");  // there is no http.address
}

TEST_CASE("the end of a key leads to it, though another key differs in fewer letters") {
  Registry registry;
  const Option options[] = {
      {.key = "console.enabled", .type = OptionType::Boolean, .default_text = "false", .help = "x"},
      {.key = "http.cors.enabled", .type = OptionType::Boolean, .default_text = "false", .help = "x"}};
  REQUIRE(registry.add("p", options).empty());
  CHECK(registry.suggestion("cors.enabled") == "http.cors.enabled");
  CHECK(registry.suggestion("Cors.Enabled") == "http.cors.enabled");
  CHECK(registry.suggestion("consol.enabled") == "console.enabled");
}

TEST_CASE("a section is a group of keys, a table, or one option") {
  const auto registry = sampleRegistry();
  const auto keys = [&registry](std::string_view name) {
    std::vector<std::string> found;
    const auto section = registry.section(name);
    for (const auto& row : section.rows()) found.push_back(row.key);
    return found;
  };
  using Texts = std::vector<std::string>;
  CHECK(keys("http") == Texts{"http.port", "http.cors.enabled"});
  CHECK(keys("http.cors") == Texts{"http.cors.enabled"});
  CHECK(keys("auth") == Texts{"auth", "auth.cookie"});
  CHECK(keys("http.server.port") == Texts{"http.port"});
  CHECK(keys("core").size() == coreRegistry().rows().size());
  CHECK(keys("htp").empty());
}

}  // namespace sse::config
