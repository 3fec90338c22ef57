#include "filter/schema/regex.h"

#include <cstddef>
#include <memory>
#include <re2/re2.h>
#include <utility>

#include "filter/schema/regex_automaton.h"
#include "filter/schema/regex_parser.h"

namespace sse::schema {
namespace {

/// Removes and returns an escape sequence, RE2's `\Q...\E`, a name such as `[:alpha:]` in a class, or else one byte.
std::string_view takeRegexToken(std::string_view& rest, bool in_class) {
  std::size_t size = rest.starts_with('\\') ? 2 : 1;
  if (!in_class && rest.starts_with("\\Q")) size = rest.find("\\E");
  if (in_class && rest.starts_with("[:")) {
    const auto end = rest.find_first_not_of("^abcdefghijklmnopqrstuvwxyz", 2);
    if (end != std::string_view::npos && end > 2 && rest.substr(end).starts_with(":]")) size = end + 2;
  }
  const auto token = rest.substr(0, size);
  rest.remove_prefix(token.size());
  return token;
}

bool nextBracketCloses(std::string_view rest) {
  while (!rest.empty()) {
    const auto token = takeRegexToken(rest, true);
    if (token == "[" || token == "]") return token == "]";
  }
  return false;
}

/// Spells out JavaScript's `[]` and `[^]`, in which RE2 would read the `]` as the first member of a longer class.
/// That reading is kept for a class such as `[^]]`, which Python and Go allow but JavaScript's Unicode mode does not.
/// It is also kept for the POSIX idioms `[][...]` and `[^][]`, which would be pointless in JavaScript.
std::string withExplicitEmptyClasses(std::string_view rest) {
  std::string result;
  bool in_class = false;
  while (!rest.empty()) {
    if (!in_class && (rest.starts_with("[]") || rest.starts_with("[^]"))) {
      const auto start = rest.substr(0, rest.find(']') + 1);
      const std::string_view spelled_out = start == "[]" ? R"([^\s\S])" : R"([\s\S])";
      const bool is_posix_idiom = rest.starts_with("[][") || rest.starts_with("[^][]");
      rest.remove_prefix(start.size());
      in_class = is_posix_idiom || nextBracketCloses(rest);
      result += in_class ? start : spelled_out;
    } else {
      const auto token = takeRegexToken(rest, in_class);
      if (token == "[" || token == "]") in_class = token == "[";
      result += token;
    }
  }
  return result;
}

std::shared_ptr<const RE2> compileWithRe2(const std::string& pattern) {
  auto regex = std::make_shared<const RE2>(pattern, RE2::Quiet);
  if (!regex->ok() || pattern.find("\\B") == std::string::npos) return regex;
  // RE2 tries a match at every byte, so it would find \B in the middle of a character.
  auto by_character = std::make_shared<const RE2>("^(?s:.*?)(?:" + pattern + ")", RE2::Quiet);
  return by_character->ok() ? by_character : regex;
}

}  // namespace

Result<StringTest> compileRegex(const std::string& pattern) {
  // RE2 cannot be interrupted, and its worst case is the length of the text multiplied by the size of the program.
  constexpr int kMaxProgramSize = 4096;
  const auto regex = compileWithRe2(withExplicitEmptyClasses(pattern));
  if (regex->ok() && regex->ProgramSize() <= kMaxProgramSize) {
    const auto steps_per_block = 8 + static_cast<std::size_t>(regex->ProgramSize()) / 16;
    return StringTest([regex, steps_per_block](std::string_view utf8, StepBudget& budget) {
      budget.spend(steps_per_block * utf8.size() / kBlockBytes);
      return RE2::PartialMatch({utf8.data(), utf8.size()}, *regex);
    });
  }
  const auto syntax = parseRegex(pattern);
  if (!syntax) return syntax.error();
  auto compiled = RegexAutomaton::create(*syntax);
  if (!compiled) return compiled.error();
  return StringTest([automaton = std::move(*compiled)](std::string_view utf8, StepBudget& budget) {
    return automaton.matches(utf8, budget);
  });
}

}  // namespace sse::schema
