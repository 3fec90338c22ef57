#include "match/allowance.h"

#include <utility>

namespace sse::match {
namespace {

Allowance*& allowanceOfThread() {
  thread_local Allowance* allowance = nullptr;
  return allowance;
}

}  // namespace

Allowance::Allowance() : outer_(std::exchange(allowanceOfThread(), this)) {}

Allowance::~Allowance() { allowanceOfThread() = outer_; }

Allowance* Allowance::current() { return allowanceOfThread(); }

/// The charge has a quadratic term, because RE2's compile time for a repetition such as `.{1,999}` is quadratic in the
/// repeat count.
void Allowance::charge(std::size_t instructions) {
  constexpr std::size_t kOfAny = 32;
  constexpr std::size_t kCountsTwice = 512;
  used_ += kOfAny + instructions + instructions * instructions / kCountsTwice;
}

Result<void> Allowance::check() const {
  if (used_ <= kLimit) return {};
  return Error{
      Code::Unsupported,
      "the regular expressions are too many or too large; for example, use + instead of a count such as {1,999}"};
}

}  // namespace sse::match
