#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace re2 {
class RE2;
}

namespace sse::match {

/// A regular expression over bytes. Matching takes time linear in the length of the text. Immutable. [any]
class Expression {
 public:
  /// Returns Code::Unsupported if the expression uses unsupported syntax such as lookahead or lookbehind, needs too
  /// much memory, or exceeds the thread's Allowance.
  static Result<Expression> compile(const std::string& text);

  /// Returns true if the entire text matches.
  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  explicit Expression(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}

  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace sse::match
