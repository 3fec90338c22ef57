#include "filter/schema/regex.h"

#include <array>
#include <doctest/doctest.h>
#include <string>
#include <vector>

namespace {

bool regexFinds(const std::string& pattern, const std::string& text) {
  const auto test = sse::schema::compileRegex(pattern);
  REQUIRE(test.ok());
  sse::schema::StepBudget budget(100 + 4 * text.size());
  return (*test)(text, budget);
}

}  // namespace

TEST_CASE("patterns that RE2 cannot compile match as in JavaScript") {
  // A pattern, a string that matches, and one that does not.
  const std::vector<std::array<std::string, 3>> cases = {
      {R"(^(?!^[-+.]*$)[+-]?0*\d*\.?\d*$)", "-1.5", "-."},
      {R"(^(?=.*[A-Z])(?=.*\d).{4,}$)", "é1éA", "é1éa"},
      {R"(^[A-Z]{2}(?!00|01|99)\d{2})", "DE89", "DE99"},
      {R"((?<=ab)c(?<!xabc))", "yabc", "xabc"},
      {R"(^(?:(?!a(?=bc)).)*?$)", "abd", "dabc"},
      {R"(\b(?=a)a\B)", "é ab", "bab a"},
      {R"(^[\p{L} ]{1,30}$)", "Zoë 李", std::string(31, 'a')},
      {R"(^[\p{Extended_Pictographic}\p{Emoji_Component}]+$)", "👍🏽", "👍a"},
      {R"(^\P{ASCII}\p{Script=Greek}\p{Letter}$)", "éαb", "eαb"},
      {R"(^[\u00e0-\u00ff]\u{1F600}\uD83D\uDE00\cJ$)", "é😀😀\n", "e😀😀\n"},
      {R"(^(?<name>[\w-.]+)[^]\/$)", "a-.\n/", "a,.\n/"},
      {R"(^[\p{Alphabetic}\p{Connector_Punctuation}]+$)", "été_", "été-"},
      {"^(?=(ab|b|abb|)c)(a|ab|abb)c", "abbc", "ac"},
      {".{1,2000}", std::string(1000, 'a'), "\n"},
      {"^.{1,2000}$", std::string(2000, 'a'), std::string(2001, 'a')},
  };
  for (const auto& each : cases) {
    CAPTURE(each[0]);
    CHECK(regexFinds(each[0], each[1]));
    CHECK(!regexFinds(each[0], each[2]));
  }
}

TEST_CASE("an empty class matches nothing, and its negation matches any character") {
  CHECK(regexFinds("^[^]*[.!?]$", "Hello\nthere."));
  CHECK(!regexFinds("^[^]*[.!?]$", "x"));
  CHECK(regexFinds("^[]?a[b]$", "ab"));
  CHECK(!regexFinds("[]a[b]", "ab"));
}

TEST_CASE("brackets that are not an empty class keep their meaning in RE2's syntax") {
  CHECK(regexFinds(R"(^\[[^]]*\]$)", "[abc]"));
  CHECK(regexFinds("^[][:digit:]a]+$", "a]1"));
  CHECK(regexFinds("^[[:digit:][]+$", "[1"));
  CHECK(regexFinds(R"(^\Q[]\E\[]$)", "[][]"));
}

TEST_CASE("the POSIX spelling of a class of both brackets keeps its meaning") {
  CHECK(regexFinds("^[^][]+$", "abc"));
  CHECK(!regexFinds("^[^][]*$", "["));
  CHECK(regexFinds("[][]", "a]"));
  CHECK(regexFinds("^[][a-z]+$", "a[i]"));
  CHECK(regexFinds("^[^][a-z]$", "[b"));
}

TEST_CASE("a match cannot start inside a character") {
  CHECK(!regexFinds("\\B", "aéa"));
  CHECK(regexFinds("\\B", "a\néa"));
}

TEST_CASE("lookaround takes linear time, and counts toward the step limit") {
  const std::string letters(160'000, 'a');
  CHECK(!regexFinds("^((?=(a+)+!)a*)*$", letters + "!"));
  CHECK_THROWS_AS(regexFinds("(?=a)a{5000}b", letters), sse::schema::TooComplex);
}

TEST_CASE("a long list of forbidden words does not make ordinary text too complex") {
  const std::array<std::string, 8> letters = {"а", "б", "в", "г", "д", "е", "ж", "з"};
  std::string pattern = "^(?!.*(spam";
  for (std::size_t i = 0; i < 512; ++i)
    pattern.append("|").append(letters.at(i / 64)).append(letters.at(i / 8 % 8)).append(letters.at(i % 8));
  pattern += "))";
  std::string text;
  for (int i = 0; i < 100; ++i) text += "привет, world ";
  CHECK(regexFinds(pattern, text));
  CHECK(!regexFinds(pattern, text + "где?"));
}

TEST_CASE("malformed and oversized patterns are rejected") {
  for (const char* pattern :
       {"(", ")", "[a", "[a-", "[z-a]", "\\", "*", "a**", "a{2,1}", "\\q", "\\u12", "\\p{Nothing}", "(?i)(?=a)",
        "(?<a>.)\\k<a>", "((){9999}){9999}", "(?=a)a{99999999999999999999}"}) {
    CHECK_MESSAGE(!sse::schema::compileRegex(pattern).ok(), std::string(pattern));
  }
  CHECK(!sse::schema::compileRegex(std::string(10'000, '(')).ok());
}
