#include "setup/derived.h"

#include <doctest/doctest.h>

#include "core/kernel/sample_values.h"

using namespace sse;

namespace {

/// What gossip is told to bind to; empty: all addresses.
std::string boundWith(std::vector<std::pair<std::string, std::string>> flags) {
  auto values = test::Sample{std::move(flags)}.values();
  setup::derive(values);
  return values.string("gossip.bind");
}

}  // namespace

TEST_CASE("gossip stays on a loopback address that http.address names, unless gossip names another host") {
  CHECK(boundWith({{"http.address", "127.0.0.1"}}) == "127.0.0.1");
  CHECK(boundWith({{"http.address", "::1"}}) == "::1");
  CHECK(boundWith({{"http.address", "127.0.0.1"}, {"gossip.hosts", "127.0.0.1,localhost:42001,[::1]:42002"}}) ==
        "127.0.0.1");
  CHECK(boundWith({{"http.address", "127.0.0.1"}, {"gossip.hosts", "127.0.0.1,node-b"}}).empty());
  CHECK(boundWith({}).empty());
  CHECK(boundWith({{"http.address", "10.0.0.1"}}).empty());
  for (const auto* key : {"gossip.advertise", "gossip.hosts"}) {
    CHECK(boundWith({{"http.address", "127.0.0.1"}, {key, "10.0.0.1"}}).empty());
  }
  CHECK(boundWith({{"http.address", "127.0.0.1"}, {"gossip.bind", "10.0.0.1"}}) == "10.0.0.1");
}
