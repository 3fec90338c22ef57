#include "auth/jwt/deny_mistakes.h"

#include <chrono>
#include <string_view>

namespace sse::jwt {
namespace {

/// The start of the year 2000. An earlier time is the zero value of an unset field, or a duration.
constexpr DenyRow::Time kEarliestPlausibleTime{std::chrono::seconds(946'684'800)};

/// Checks the character at the start of `text`. UTF-8 sorts in the order of its code points.
const char* mistakeInCharacter(std::string_view text) {
  const auto is_between = [text](std::string_view first, std::string_view last) {
    const auto character = text.substr(0, first.size());
    return character >= first && character <= last;
  };
  if (text.starts_with("\u00A0") || is_between("\u2000", "\u200B") || text.starts_with("\u2060") ||
      text.starts_with("\u202F") || text.starts_with("\uFEFF")) {
    return "sub contains a no-break space or an invisible character; remove it, or use a plain space";
  }
  if (is_between("\u0300", "\u036F"))
    return "sub contains a decomposed accent; tokens usually have the composed form (NFC)";
  return nullptr;
}

const char* mistakeInRow(const DenyRow& row) {
  if (row.until < kEarliestPlausibleTime)
    return "until is before the year 2000; omit it or use null for a permanent ban";
  if (row.issued_before < kEarliestPlausibleTime) {
    return "issued_before is before the year 2000; omit it or use null to reject all of the user's tokens";
  }
  if (row.identity.starts_with(' ') || row.identity.ends_with(' ')) return "sub starts or ends with a space; remove it";
  for (std::string_view rest = row.identity; !rest.empty(); rest.remove_prefix(1)) {
    if (static_cast<unsigned char>(rest.front()) < 0x80) continue;
    if (const char* mistake = mistakeInCharacter(rest)) return mistake;
  }
  return nullptr;
}

}  // namespace

void DenyMistakes::check(const DenyRow& row) {
  ++rows_;
  const char* mistake = mistakeInRow(row);
  if (mistake == nullptr) return;
  ++mistakes_;
  if (mistakes_ > kMaxDescribed) return;
  descriptions_ += (mistakes_ == 1 ? "row " : ", row ") + std::to_string(rows_) + " (" + mistake + ")";
}

std::string DenyMistakes::warning() const {
  if (mistakes_ == 0) return "";
  const auto others = mistakes_ > kMaxDescribed ? ", and " + std::to_string(mistakes_ - kMaxDescribed) + " more" : "";
  return "jwt.deny_file has rows that probably ban nobody: " + descriptions_ + others;
}

}  // namespace sse::jwt
