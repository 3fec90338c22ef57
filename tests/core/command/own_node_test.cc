#include "command/own_node.h"

#include <doctest/doctest.h>

#include "config/load.h"
#include "kernel/setup.h"

namespace sse::command {
namespace {

using Flags = std::vector<std::pair<std::string, std::string>>;

std::string addressBy(const Flags& flags, Port port = Port::Http) {
  config::Registry registry;
  kernel::addCoreTables(registry);
  config::Input input;
  input.flags = flags;
  const auto loaded = config::load(registry, input, config::Unknown::Error);
  REQUIRE(loaded.errors.empty());
  const auto address = addressOf(loaded.values, port);
  return address ? *address : address.error().text;
}

}  // namespace

TEST_CASE("the local node's URL follows its listening address") {
  CHECK(addressBy({}) == "http://127.0.0.1:8080");
  CHECK(addressBy({{"http.port", "9"}, {"http.address", "0.0.0.0"}}) == "http://127.0.0.1:9");
  CHECK(addressBy({{"http.address", "10.0.0.5"}}) == "http://10.0.0.5:8080");
  CHECK(addressBy({{"http.address", "::"}}) == "http://[::1]:8080");
  CHECK(addressBy({{"http.address", "fd00::5"}}) == "http://[fd00::5]:8080");
  CHECK(addressBy({{"tls.certificate", "a.pem"}}) == "https://127.0.0.1:8080");
}

TEST_CASE("health checks use the admin port if there is one, without TLS") {
  CHECK(addressBy({}, Port::Health) == "http://127.0.0.1:8080");
  const Flags admin{{"admin.port", "9"}, {"tls.certificate", "a.pem"}};
  CHECK(addressBy(admin, Port::Health) == "http://127.0.0.1:9");
  CHECK(addressBy(admin) == "https://127.0.0.1:8080");
}

TEST_CASE("a randomly assigned port causes an error") {
  CHECK(addressBy({{"http.port", "0"}}) ==
        "http.port: the port is 0, so it is chosen at startup; pass the node's URL instead");
}

}  // namespace sse::command
