#include "auth/jwt/grant_cache.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_metrics.h"

namespace {

TEST_CASE("the cache of verified tokens stays within its byte limit, and keeps a token that is in use") {
  constexpr std::size_t kTokenBytes = 4000;
  constexpr std::int64_t kTokens = 2000;
  constexpr std::int64_t kFitting = 200;
  sse::conformance::FakeMetrics metrics;
  auto& entries = metrics.gauge("entries", "");
  sse::jwt::GrantCache cache(10'000, entries);
  const auto grant = std::make_shared<const sse::jwt::Grant>();
  const auto fill = [&](std::uint64_t epoch) {
    cache.add("backend", epoch, grant);
    for (std::int64_t user = 0; user < kTokens; ++user) {
      cache.add(std::string(kTokenBytes, 'x') + std::to_string(user), epoch, grant);
      REQUIRE(cache.find("backend", epoch) == grant);
    }
  };

  fill(1);
  CHECK(entries.value() == kTokens + 1);
  cache.limitBytes(kFitting * kTokenBytes);
  CHECK(entries.value() <= kFitting);

  // New keys discard all entries, which must free their share of the limit too.
  fill(2);
  CHECK(entries.value() <= kFitting);
  CHECK(entries.value() > kFitting / 2);

  cache.limitBytes(0);
  CHECK(cache.find("backend", 2) == grant);
}

}  // namespace
