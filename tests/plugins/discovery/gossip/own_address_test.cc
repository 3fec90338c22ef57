#include "discovery/gossip/own_address.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <map>

using namespace sse::gossip;

namespace {

/// A machine: its addresses, and from which of them it reaches others.
struct Machine {
  std::vector<std::string> own;
  std::map<std::string, std::string> routes;

  [[nodiscard]] std::string chooses(const std::string& told, std::vector<std::string> hosts,
                                    std::vector<std::string> members = {}) const {
    const auto source = [this](const std::string& to) {
      if (std::ranges::find(own, to) != own.end()) return to;
      const auto found = routes.find(to);
      return found == routes.end() ? std::string() : found->second;
    };
    return chooseAddress(told, {std::move(hosts), std::move(members), source, [this] { return own; }});
  }
};

/// A rented server with Docker, in a network with 203.0.113.6 and 2001:db8::6.
const Machine kServer{{"127.0.0.1", "203.0.113.5", "172.17.0.1", "::1", "2001:db8::5"},
                      {{"203.0.113.6", "203.0.113.5"}, {"2001:db8::6", "2001:db8::5"}, {"172.17.0.2", "172.17.0.1"}}};

}  // namespace

TEST_CASE("a node advertises the address that routes to the seed hosts, or else to the members") {
  CHECK(kServer.chooses("", {"203.0.113.6"}) == "203.0.113.5");
  CHECK(kServer.chooses("172.17.0.1", {"203.0.113.6"}) == "203.0.113.5");
  CHECK(kServer.chooses("172.17.0.1", {}, {"203.0.113.6"}) == "203.0.113.5");
  CHECK(kServer.chooses("203.0.113.5", {"203.0.113.6"}, {"172.17.0.2"}) == "203.0.113.5");
  CHECK(kServer.chooses("", {"172.17.0.2"}) == "172.17.0.1");
  CHECK(kServer.chooses("", {"2001:db8::6"}) == "2001:db8::5");
}

TEST_CASE("among several routes, the previously advertised address is kept, and otherwise IPv4 is preferred") {
  CHECK(kServer.chooses("", {"2001:db8::6", "203.0.113.6"}) == "203.0.113.5");
  CHECK(kServer.chooses("2001:db8::5", {"203.0.113.6", "2001:db8::6"}) == "2001:db8::5");
  CHECK(kServer.chooses("172.17.0.1", {"203.0.113.6", "172.17.0.2"}) == "172.17.0.1");
}

TEST_CASE("a node that is a seed host uses its listed address, and ignores its loopback route") {
  CHECK(kServer.chooses("", {"203.0.113.5"}) == "203.0.113.5");
  CHECK(kServer.chooses("172.17.0.1", {"203.0.113.5"}) == "203.0.113.5");
  CHECK(kServer.chooses("", {"172.17.0.1", "203.0.113.6"}) == "203.0.113.5");
  CHECK(kServer.chooses("", {"127.0.0.1"}) == "172.17.0.1");
}

TEST_CASE("a node without peers uses the first private address for as long as the machine has it") {
  CHECK(kServer.chooses("", {}) == "172.17.0.1");
  CHECK(kServer.chooses("203.0.113.5", {}) == "203.0.113.5");
  CHECK(kServer.chooses("10.0.0.5", {}) == "172.17.0.1");
  CHECK(Machine{{"127.0.0.1", "203.0.113.5", "2001:db8::5"}, {}}.chooses("", {}) == "203.0.113.5");
  CHECK(Machine{{"::1", "2001:db8::5"}, {}}.chooses("", {}) == "2001:db8::5");
  CHECK(Machine{}.chooses("", {}) == "127.0.0.1");
}

TEST_CASE("the address is kept during a network outage, and chosen once a network first appears") {
  const Machine cut{{"127.0.0.1", "172.17.0.1"}, {}};
  CHECK(cut.chooses("203.0.113.5", {"203.0.113.6"}) == "203.0.113.5");
  CHECK(cut.chooses("203.0.113.5", {}, {"203.0.113.6"}) == "203.0.113.5");
  CHECK(cut.chooses("203.0.113.5", {"203.0.113.5"}) == "203.0.113.5");
  CHECK(Machine{{"127.0.0.1"}, {}}.chooses("", {"203.0.113.6"}) == "127.0.0.1");
  CHECK(kServer.chooses("127.0.0.1", {"203.0.113.6"}) == "203.0.113.5");
  CHECK(Machine{{"127.0.0.1", "10.9.0.1"}, {}}.chooses("127.0.0.1", {}) == "10.9.0.1");
}

TEST_CASE("nodes on one machine adopt its new address") {
  const Machine moved{{"127.0.0.1", "10.9.0.9"}, {}};
  CHECK(moved.chooses("10.9.0.1", {"127.0.0.1"}, {"10.9.0.1"}) == "10.9.0.9");
  CHECK(moved.chooses("10.9.0.1", {}, {"10.9.0.1"}) == "10.9.0.9");
}

TEST_CASE("a node is exposed at its advertised public address, or else at a public listening address") {
  const std::vector<std::string> listens = {"127.0.0.1", "172.17.0.1", "203.0.113.5"};
  CHECK(openAddress("172.17.0.1", listens) == "203.0.113.5");
  CHECK(openAddress("203.0.113.9", listens) == "203.0.113.9");
  CHECK(openAddress("172.17.0.1", {"172.17.0.1"}).empty());
}

TEST_CASE("the kernel provides the source address, and a loopback address is not public") {
  CHECK(sourceTo("127.0.0.1") == "127.0.0.1");
  CHECK(sourceTo("no address").empty());
  CHECK(isPublic("203.0.113.5"));
  CHECK(isPublic("2001:db8::5"));
  for (const char* address :
       {"127.0.0.1", "::1", "10.0.0.1", "172.31.0.1", "100.64.0.1", "169.254.0.1", "fe80::1", "fd00::1", "0.0.0.0"}) {
    CAPTURE(address);
    CHECK_FALSE(isPublic(address));
  }
}
