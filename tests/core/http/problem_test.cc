#include "http/problem.h"

#include <doctest/doctest.h>

using namespace sse::http;

TEST_CASE("a problem is JSON with title, status, code and detail") {
  CHECK(problemJson(404, "path: \"x\"") ==
        R"({"title":"Not Found","status":404,"code":"not-found","detail":"path: \"x\""})");
  CHECK(problemJson(kRunEnded, "x") == R"({"title":"Conflict","status":409,"code":"run-ended","detail":"x"})");
}

TEST_CASE("a status without a code of its own keeps its number and gets a general code") {
  CHECK(ProblemCode(418).status == 418);
  CHECK(ProblemCode(418).name == "bad-request");
  CHECK(ProblemCode(504).name == "unavailable");
  CHECK(ProblemCode(599).name == "internal-error");
}
