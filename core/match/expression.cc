#include "match/expression.h"

#include <cstdint>
#include <re2/re2.h>

#include "match/allowance.h"

namespace sse::match {
namespace {

constexpr std::int64_t kMaxMemory = 1 << 20;     ///< bytes per compiled expression
constexpr std::int64_t kTrialMemory = 64 << 10;  ///< enough for about 5,000 instructions

std::shared_ptr<const re2::RE2> compileWithin(const std::string& text, std::int64_t memory) {
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_encoding(re2::RE2::Options::EncodingLatin1);
  options.set_max_mem(memory);
  return std::make_shared<const re2::RE2>(text, options);
}

/// Compiles with a low memory limit, so that RE2 fails before its slow phase, which can take seconds. A short
/// expression can be too large only if it has counted repetitions.
bool isTooLarge(const std::string& text) {
  constexpr std::size_t kShort = 512;
  if (text.size() <= kShort && text.find('{') == std::string::npos) return false;
  return compileWithin(text, kTrialMemory)->error_code() == re2::RE2::ErrorPatternTooLarge;
}

}  // namespace

Result<Expression> Expression::compile(const std::string& text) {
  Allowance* allowance = Allowance::current();
  if (allowance != nullptr) {
    if (allowance->check() && isTooLarge(text)) allowance->charge(Allowance::kLimit);
    if (const auto left = allowance->check(); !left) return left.error();
  }
  auto compiled = compileWithin(text, kMaxMemory);
  if (!compiled->ok()) return Error{Code::Unsupported, "invalid regular expression: " + compiled->error()};
  if (allowance != nullptr) {
    allowance->charge(static_cast<std::size_t>(compiled->ProgramSize()));
    if (const auto left = allowance->check(); !left) return left.error();
  }
  return Expression(std::move(compiled));
}

bool Expression::matches(std::string_view text) const {
  return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), *compiled_);
}

}  // namespace sse::match
