#include "filter/schema/regex.h"

#include <memory>
#include <re2/re2.h>
#include <utility>

#include "filter/schema/regex_automaton.h"
#include "filter/schema/regex_parser.h"

namespace sse::schema {

Result<StringTest> compileRegex(const std::string& pattern) {
  // RE2 cannot be interrupted, and its worst case is the length of the text multiplied by the size of the program.
  constexpr int kMaxProgramSize = 4096;
  const auto regex = std::make_shared<const RE2>(pattern, RE2::Quiet);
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
