#pragma once

#include <cstddef>

#include "sse/result.h"

namespace sse::match {

/// Limits the cost of compiling the regular expressions of one request. Even a short one, such as `.{1,999}`, can take
/// milliseconds to compile.
///
/// While an Allowance exists, it is charged for every Expression that its thread compiles, including those of plugins.
/// Compilation fails beyond kLimit. Never call Pattern::named in the scope of an Allowance, because that function
/// assumes success. Declare an Allowance as a non-const local variable. [one thread]
class Allowance {
 public:
  static constexpr std::size_t kLimit = 50'000;  ///< in RE2 instructions, each of which takes about 0.4 µs to compile

  Allowance();
  ~Allowance();
  Allowance(const Allowance&) = delete;
  Allowance& operator=(const Allowance&) = delete;

  /// Returns this thread's active Allowance, or null if there is none.
  [[nodiscard]] static Allowance* current();

  /// Charges for an expression with the given number of instructions.
  void charge(std::size_t instructions);
  /// Returns Code::Unsupported if more than kLimit has been charged.
  [[nodiscard]] Result<void> check() const;

 private:
  Allowance* const outer_;
  std::size_t used_ = 0;
};

}  // namespace sse::match
