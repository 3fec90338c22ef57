#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace re2 {
class RE2;
}

namespace sse::match {

/// A regular expression over bytes. The time of a match grows with the length of the text alone. Immutable. [any]
class Expression {
 public:
  /// Code::Unsupported: it looks ahead or behind, say, takes too much memory, or is beyond the thread's Allowance.
  static Result<Expression> compile(const std::string& text);

  /// True if the whole text fits.
  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  explicit Expression(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}

  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace sse::match
