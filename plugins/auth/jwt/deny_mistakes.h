#pragma once

#include <cstddef>
#include <string>

#include "auth/jwt/deny_rows.h"

namespace sse::jwt {

/// Finds the rows of a deny file that are valid, but probably do not ban the intended user. Not thread-safe.
class DenyMistakes {
 public:
  /// Checks the next row of the file.
  void check(const DenyRow& row);
  /// Describes the first few mistakes by row number, and counts the others. Empty if there are none.
  [[nodiscard]] std::string warning() const;

 private:
  static constexpr std::size_t kMaxDescribed = 3;

  std::size_t rows_ = 0;
  std::size_t mistakes_ = 0;
  std::string descriptions_;
};

}  // namespace sse::jwt
