#include "match/allowance.h"

#include <doctest/doctest.h>

#include "match/pattern.h"

using sse::match::Allowance;
using sse::match::Pattern;

TEST_CASE("an allowance has room for 255 typical patterns") {
  for (const char* text : {"https://:shop.example.com/books/:id", "/users/:id([0-9a-f]{32})/*"}) {
    Allowance allowance;
    for (int n = 0; n < 255; ++n) REQUIRE(Pattern::url(text));
  }
  Allowance allowance;
  for (int n = 0; n < 255; ++n) REQUIRE(Pattern::uriTemplate("https://example.com/users/7/{?topic}"));
}

TEST_CASE("an allowance has room for the longest pattern, and for a count as long as a name") {
  Allowance allowance;
  CHECK(Pattern::uriTemplate("{/id}" + std::string(2040, 'a')));
  CHECK(Pattern::url("/:name(\\w{1,256})"));
}

TEST_CASE("an oversized expression exhausts the allowance for its lifetime") {
  {
    Allowance allowance;
    CHECK(!Pattern::url("/(\\w{1,999}-\\w{1,999})"));
    CHECK(!allowance.check());
    CHECK(!Pattern::url("/:id"));
  }
  CHECK(Pattern::url("/:id"));
}
