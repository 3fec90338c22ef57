#include <doctest/doctest.h>

#include "match/pattern.h"

using sse::match::PatternList;

TEST_CASE("the first name or pattern that matches a channel takes precedence") {
  const PatternList list({"prices/eur", "prices/*", "*/eu"});
  CHECK(list.size() == 3);
  CHECK(list.find("prices/eur") == 0);
  CHECK(list.find("prices/eu") == 1);
  CHECK(list.find("news/eu") == 2);
  CHECK(list.find("news") == 3);
  CHECK(PatternList().find("news") == 0);
}

TEST_CASE("a pattern covers a whole prefix only if it ends with a star") {
  const PatternList list({"prices/eur", "*/eu", "prices/*"});
  CHECK(list.findForAll("prices/eur") == 2);
  CHECK(list.findForAll("prices/") == 2);
  CHECK(list.findForAll("price") == 3);
  CHECK(list.findForAll("news/eu") == 3);
}
