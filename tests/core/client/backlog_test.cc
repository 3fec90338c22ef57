#include "client/backlog.h"

#include <doctest/doctest.h>
#include <string>

using sse::client::Backlog;

TEST_CASE("bytes that are not UTF-8 are replaced in the same way, wherever the input is split") {
  const std::string input = "gr\xC3\xBCn \xF0\x9F\x98\x80 \xFF \xE2\x82x \xED\xA0\x80 \xF0\x9F";
  for (std::size_t i = 0; i <= input.size(); ++i) {
    for (std::size_t j = i; j <= input.size(); ++j) {
      Backlog backlog;
      for (const auto& piece : {input.substr(0, i), input.substr(i, j - i), input.substr(j)}) backlog.append(piece);
      backlog.finish();
      CHECK(backlog.from(0) == "grün 😀 \uFFFD \uFFFD\uFFFDx \uFFFD\uFFFD\uFFFD \uFFFD\uFFFD");
    }
  }
}

TEST_CASE("a backlog keeps only a margin of the confirmed bytes") {
  Backlog backlog;
  backlog.append(std::string(2 * Backlog::kMargin, 'a') + "bc");
  CHECK(backlog.confirm(2 * Backlog::kMargin + 1));
  CHECK_FALSE(backlog.confirm(1));
  CHECK(backlog.from(backlog.confirmed()) == "c");
  CHECK_FALSE(backlog.rewind(Backlog::kMargin));
  CHECK(backlog.rewind(Backlog::kMargin + 1));
  CHECK(backlog.from(backlog.confirmed()).size() == Backlog::kMargin + 1);
}
