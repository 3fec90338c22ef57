// The plugin's steps, on channels in memory.
#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include "protocol/durable/stream.h"
#include "sse/conformance/fake_channels.h"

using namespace sse;

namespace {

struct Streams : conformance::FakeChannels {
  Reply put(const std::string& name, const std::string& source = "", std::string_view body = "") {
    const auto path = "/v1/stream/" + source;
    std::vector<HeaderLine> headers = {{"Content-Type", "text/plain"}};
    if (!source.empty()) headers.push_back({"Stream-Forked-From", path});
    return run(durable::create({"PUT", "", "", body, headers, "", caller}, name, limits));
  }
  Reply post(const std::string& name, std::string_view body) {
    const std::vector<HeaderLine> headers = {{"Content-Type", "text/plain"}};
    return run(durable::append({"POST", "", "", body, headers, "", caller}, name, limits));
  }
  Reply get(const std::string& name, const std::string& offset = "-1") {
    return run(durable::read({"GET", "", "offset=" + offset, "", {}, "", caller}, name, limits));
  }
  Reply remove(const std::string& name) { return run(durable::erase(name, limits)); }

  /// Streams "0" to `last` as the release abd4bb8 stored them: each a fork of the one before, all expired but the last.
  void storeChain(int last) {
    for (int n = 0; n <= last; ++n) {
      nlohmann::json kept{{"type", "text/plain"}, {"ttl", n < last ? 1 : 1'000'000'000'000}, {"used", 0}};
      if (n > 0) kept["source"] = std::to_string(n - 1);
      if (n < last) kept["forks"] = 1;
      channels[std::to_string(n)] = {.first = static_cast<std::uint64_t>(n) + 1,
                                     .values = {{"", kept.dump()}, {"fork 0", std::to_string(n + 1)}}};
    }
  }

  Caller caller;
  durable::Limits limits{Duration(1000), std::chrono::hours(24)};
};

std::string nextOffset(const Reply& reply) {
  return std::ranges::find(reply.headers, "Stream-Next-Offset", &HeaderLines::value_type::first)->second;
}

}  // namespace

TEST_CASE("a stored chain of 100,000 forks is searched and erased without recursion") {
  Streams streams;
  streams.storeChain(100'000);
  CHECK(streams.get("0").status == 410);
  streams.channels.erase("100000");
  CHECK(streams.get("0").status == 404);
  CHECK(streams.channels.empty());
}

TEST_CASE("a deleted source is kept until its last fork is deleted") {
  Streams streams;
  streams.put("s", "", "a");
  streams.put("one", "s", "b");
  streams.put("two", "one", "c");
  for (const char* name : {"s", "one"}) CHECK(streams.remove(name).status == 204);
  CHECK(streams.get("s").status == 410);
  CHECK(streams.get("two").body == "abc");
  streams.remove("two");
  CHECK(streams.channels.empty());
}

TEST_CASE("a fork needs permission to read its source, also if it already exists") {
  Streams streams;
  streams.put("s");
  CHECK(streams.put("fork", "s").status == 201);
  CHECK(streams.put("fork", "s").status == 200);
  streams.denied = {Action::Subscribe};
  CHECK(streams.put("fork", "s").status == 403);
  CHECK(streams.put("other", "s").status == 403);
}

TEST_CASE("a deleted fork frees its slot only when it has no forks of its own") {
  Streams streams;
  streams.put("s");
  for (std::size_t n = 0; n < durable::kMaxForks; ++n) streams.put("f" + std::to_string(n), "s");
  streams.put("heir", "f7");
  streams.remove("f7");
  CHECK(streams.put("more", "s").status == 429);
  CHECK(!streams.channels.contains("more"));
  const auto values = streams.channels["s"].values.size();
  streams.remove("heir");
  CHECK(streams.put("more", "s").status == 201);
  CHECK(streams.channels["s"].values.size() == values);
}

TEST_CASE("an offset from before a loss gets 410, also from a node that never heard of the loss") {
  Streams streams;
  const auto before = nextOffset(streams.put("s", "", "a"));
  streams.loss = 3;
  CHECK(streams.get("s", before).status == 410);
  const auto again = nextOffset(streams.get("s"));
  streams.post("s", "b");
  streams.loss = 0;
  CHECK(streams.get("s", before).status == 410);
  CHECK(streams.get("s", again).body == "b");
}
