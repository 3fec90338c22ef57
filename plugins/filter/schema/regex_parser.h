#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::schema {

/// A node in the syntax tree of a regular expression.
struct RegexNode {
  enum class Kind : std::uint8_t {
    Sequence,
    Alternatives,
    Repetition,
    Character,
    Start,
    End,
    WordBoundary,
    Lookahead,
    Lookbehind
  };

  Kind kind = Kind::Sequence;
  std::vector<RegexNode> children = {};  ///< exactly one for Repetition, Lookahead and Lookbehind
  std::string characters = {};           ///< for Character: an RE2 expression that matches one character
  bool negated = false;                  ///< for WordBoundary, Lookahead and Lookbehind
  std::size_t min = 0;                   ///< for Repetition
  std::optional<std::size_t> max = {};   ///< for Repetition; unlimited if absent
};

/// Parses a JavaScript regular expression, which must be valid UTF-8. Fails for backreferences and flags. [any]
Result<RegexNode> parseRegex(std::string_view pattern);

/// Removes the first character from `utf8`, which must not be empty, and returns its bytes. [any]
std::string_view takeCharacter(std::string_view& utf8);

}  // namespace sse::schema
