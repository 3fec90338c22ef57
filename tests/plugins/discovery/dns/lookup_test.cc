#include "discovery/dns/lookup.h"

#include <cstdlib>
#include <doctest/doctest.h>
#include <string>
#include <sys/wait.h>
#include <unistd.h>

#include "sse/conformance/poll_loop.h"
#include "support/dns_server.h"

using namespace sse;
using dns::Outcome;

namespace {

/// A server and what a lookup of several forms of a name finds out there.
struct World {
  conformance::PollLoop loop;
  test::DnsServer server{loop};

  Outcome look(std::vector<std::string> names, dns::Known known = {}) {
    auto resolver = dns::Resolver::make(loop, *dns::parseServer(server.address()), {Duration(100), 2});
    REQUIRE(resolver.ok());
    std::optional<Outcome> found;
    dns::Lookup lookup(std::move(*resolver), std::move(names), "http", std::move(known),
                       [&](Outcome outcome) { found = std::move(outcome); });
    lookup.start();
    CHECK(!found);
    REQUIRE(loop.runUntil([&] { return found.has_value(); }));
    return *found;
  }
};

}  // namespace

TEST_CASE("the first name of the search list that has records is taken") {
  World world;
  world.server.addresses("sse.b.test", {"10.0.0.1"});
  world.server.addresses("sse", {"10.0.0.2"});
  const auto outcome = world.look({"sse.a.test", "sse.b.test", "sse"});
  CHECK(outcome.kind == Outcome::Kind::Addresses);
  REQUIRE(outcome.places.size() == 1);
  CHECK(outcome.places[0].name == "sse.b.test");
  CHECK(outcome.places[0].addresses == std::vector<std::string>{"10.0.0.1"});
  CHECK(world.server.asked("sse", test::kDnsA) == 0);
}

TEST_CASE("service records are searched for as well") {
  World world;
  world.server.at("_http._tcp.sse.b.test", test::kDnsSrv).records = {
      test::dnsService("_http._tcp.sse.b.test", "n.test", 81, 60)};
  world.server.addresses("n.test", {"10.0.0.1"});
  const auto outcome = world.look({"sse.a.test", "sse.b.test"});
  CHECK(outcome.kind == Outcome::Kind::Services);
  CHECK(outcome.ttl == std::chrono::seconds(30));
}

TEST_CASE("where no name has records there is nothing") {
  World world;
  const auto outcome = world.look({"sse.a.test", "sse"});
  CHECK(outcome.kind == Outcome::Kind::Nothing);
  CHECK(outcome.ttl == std::chrono::seconds(30));
  CHECK(!outcome.problem.empty());
}

TEST_CASE("a name of the search list that fails does not hide the next, but then nothing is not believed") {
  World world;
  for (const auto type : {test::kDnsA, test::kDnsAaaa}) world.server.at("sse.a.test", type) = {2};
  const auto failed = world.look({"sse.a.test", "sse"});
  CHECK(failed.kind == Outcome::Kind::Failed);
  // c-ares 1.18 reports that it reached no server. Newer versions pass on the server's error.
  CAPTURE(failed.problem);
  CHECK((failed.problem.ends_with("returned an error") || failed.problem == ares_strerror(ARES_ESERVFAIL)));
  world.server.addresses("sse", {"10.0.0.2"});
  CHECK(world.look({"sse.a.test", "sse"}).kind == Outcome::Kind::Addresses);
}

TEST_CASE("where the name that had records last fails, no other takes its place") {
  World world;
  for (const auto type : {test::kDnsA, test::kDnsAaaa, test::kDnsSrv}) {
    world.server.at(type == test::kDnsSrv ? "_http._tcp.sse.a.test" : "sse.a.test", type) = {2};
  }
  world.server.addresses("sse", {"10.0.0.2"});
  CHECK(world.look({"sse.a.test", "sse"}, {"sse.a.test"}).kind == Outcome::Kind::Failed);
  const auto other = world.look({"sse.a.test", "sse"}, {"sse"});
  CHECK(other.kind == Outcome::Kind::Addresses);
  CHECK(other.name == "sse");
}

TEST_CASE("where no server answers the other names are not asked") {
  World world;
  world.server.mode = test::DnsServer::Mode::Silent;
  CHECK(world.look({"sse.a.test", "sse"}).kind == Outcome::Kind::Failed);
  CHECK(world.server.asked("sse.a.test", test::kDnsA) == 2);
  CHECK(world.server.asked("sse", test::kDnsA) == 0);
}

TEST_CASE("the search list of the C library has the first six configured domains and the ndots option") {
  constexpr const char* kInChild = "SSE_TEST_SEARCH_LIST";
  if (std::getenv(kInChild) != nullptr) {
    const auto list = dns::searchListOfLibc();
    CHECK(list.domains == std::vector<std::string>{"a.test", "b.test", "c.test", "d.test", "e.test", "f.test"});
    CHECK(list.ndots == 4);
    return;
  }
  // glibc caches its resolver configuration, including the environment, so this test runs again in a new process.
  const auto filter = std::string("--test-case=") + doctest::getContextOptions()->currentTest->m_name;
  const pid_t child = ::fork();
  if (child == 0) {
    ::setenv(kInChild, "1", 1);
    ::setenv("LOCALDOMAIN", "a.test b.test c.test d.test e.test f.test g.test", 1);
    ::setenv("RES_OPTIONS", "ndots:4", 1);
    ::execl("/proc/self/exe", "test", filter.c_str(), "--no-skipped-summary", nullptr);
    ::_exit(127);
  }
  REQUIRE(child > 0);
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}
