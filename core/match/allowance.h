#pragma once

#include <cstddef>

#include "sse/result.h"

namespace sse::match {

/// Bounds the regular expressions of one request. A few bytes, such as `.{1,999}`, take milliseconds to compile.
///
/// While it lives, each Expression that its thread compiles counts, also for a plugin. Beyond kMost they are refused,
/// so never call Pattern::named meanwhile. It stands on the stack, and is never const. [one thread]
class Allowance {
 public:
  static constexpr std::size_t kMost = 50'000;  ///< in instructions of RE2, of which each takes about 0.4 µs

  Allowance();
  ~Allowance();
  Allowance(const Allowance&) = delete;
  Allowance& operator=(const Allowance&) = delete;

  /// The one that counts on this thread; null: none does.
  [[nodiscard]] static Allowance* current();

  /// Counts an expression of so many instructions.
  void charge(std::size_t instructions);
  /// Code::Unsupported: more than kMost were counted.
  [[nodiscard]] Result<void> check() const;

 private:
  Allowance* const outer_;
  std::size_t used_ = 0;
};

}  // namespace sse::match
