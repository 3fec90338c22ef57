#include "input/postgres/settled_rows.h"

#include <doctest/doctest.h>

using namespace sse::postgres;

TEST_CASE("small pages of one server are deleted by one statement") {
  SettledRows rows;
  rows.add({"1,2", 2, "7", 50, {{"2", "why"}}});
  rows.add({"3", 1, "7", 40});
  rows.add({"3", 1, "8", 60});
  const auto first = rows.pop();
  CHECK(first.ids == "1,2,3");
  CHECK(first.newest_us == 50);
  CHECK(first.refused.at("2") == "why");
  CHECK(rows.pop().server == "8");
  CHECK(!rows.due(false));
}

TEST_CASE("a partitioned node keeps a million rows, and releases the oldest beyond that") {
  SettledRows rows;
  for (int page = 0; rows.size() < SettledRows::kMaxKept; ++page) rows.add({std::to_string(page), kPageRows});
  CHECK(rows.due(false));
  CHECK(!rows.due(true));
  rows.add({"next", 1});
  REQUIRE(rows.due(true));
  CHECK(rows.pop().ids == "0");
  CHECK(!rows.due(true));
}
