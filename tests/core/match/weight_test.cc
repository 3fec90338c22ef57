#include "match/weight.h"

#include <doctest/doctest.h>
#include <string>

#include "match/pattern.h"

using sse::match::weightOf;

TEST_CASE("usual patterns weigh nothing") {
  for (const std::string text : {"https://:shop.example.com/*/books/:id?", "/:a/:id([0-9a-f]{32})/*", "/:x(\\w{1,256})",
                                 "/:n(\\d+)/(en|de|fr)", "/*/:x([^/]{1,64})", "/((?i:news))/*", "/a\\?b=:c#:d"}) {
    CAPTURE(text);
    CHECK(sse::match::Pattern::url(text)->weight() == 0);
  }
}

TEST_CASE("an expression with very many states has a weight, however it is written") {
  CHECK(weightOf(".*a.{20}") == 38);
  for (const std::string text : {".+?a....................", "[ab]{0,}a(?:a|b){20}", R"(.*\x61[[:alpha:]]{1,20})",
                                 ".*\\b.{20}", ".*A(?i:[a-z]{20})", R"(\Q[\E.*a.{20}])"}) {
    CAPTURE(text);
    CHECK(weightOf(text) > 30);
  }
}
