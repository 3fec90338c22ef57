#pragma once

#include <cstddef>

namespace sse::schema {

/// Ends the whole validation. Merely failing the current subschema would make an enclosing `not` succeed.
struct TooComplex {};

/// Scanning or copying this many bytes costs one step.
inline constexpr std::size_t kBlockBytes = 64;

/// The work that one validation may still do. A *step* is roughly one keyword applied to one value.
class StepBudget {
 public:
  explicit StepBudget(std::size_t steps) : left_(steps) {}

  /// Throws TooComplex if fewer steps are left.
  void spend(std::size_t steps) {
    if (steps > left_) throw TooComplex();
    left_ -= steps;
  }

  [[nodiscard]] std::size_t left() const { return left_; }

 private:
  std::size_t left_;
};

}  // namespace sse::schema
