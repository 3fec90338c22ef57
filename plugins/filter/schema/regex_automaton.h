#pragma once

#include <memory>
#include <string_view>

#include "filter/schema/regex_parser.h"
#include "filter/schema/step_budget.h"
#include "sse/result.h"

namespace sse::schema {

/// Matches the regular expressions that RE2 cannot, in linear time. Zod and Pydantic generate lookahead for types as
/// common as host names and decimals. Immutable. [any]
///
/// This is a Thompson NFA over whole characters, so `\p{L}{1,30}` stays small; RE2 tests the character classes. Each
/// lookaround takes one extra pass over the text, which finds all positions where it holds. The pass for a lookahead
/// runs backward.
class RegexAutomaton {
 public:
  static Result<RegexAutomaton> create(const RegexNode& root);

  /// Whether any part of `utf8` matches. Throws TooComplex when the budget runs out.
  [[nodiscard]] bool matches(std::string_view utf8, StepBudget& budget) const;

  struct Program;

 private:
  explicit RegexAutomaton(std::shared_ptr<const Program> program);

  std::shared_ptr<const Program> program_;
};

}  // namespace sse::schema
