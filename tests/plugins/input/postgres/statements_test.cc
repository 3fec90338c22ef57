#include "input/postgres/statements.h"

#include <doctest/doctest.h>

using namespace sse::postgres;

TEST_CASE("names and reasons stay text in a statement, whatever the database's encoding") {
  const Statements statements("it's {ids}", "a\"b");
  const Lease lease;
  const auto text = statements.save({"1", 1, "7", 50, {{"1", "\\'; DROP ä\n"}}}, &lease);
  CHECK(text.find("node = E'it''s {ids}'") != std::string::npos);
  CHECK(text.find(R"(search_path = "a""b", public;)") != std::string::npos);
  CHECK(text.find(R"(ARRAY[E'\\''; DROP ???'])") != std::string::npos);
}
