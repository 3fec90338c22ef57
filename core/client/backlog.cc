#include "client/backlog.h"

#include <algorithm>
#include <utility>

#include "base/utf8.h"

namespace sse::client {
namespace {

/// Returns true if `text`, which does not start with a valid character, could be a truncated UTF-8 character.
bool isCutCharacter(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  const auto continues = [](unsigned char byte) { return (byte & 0xC0U) == 0x80; };
  const std::size_t length = first >= 0xF0 ? 4 : (first >= 0xE0 ? 3 : 2);
  return first >= 0xC2 && first <= 0xF4 && text.size() < length && std::ranges::all_of(text.substr(1), continues);
}

}  // namespace

void Backlog::append(std::string_view input) {
  const auto joined = std::exchange(cut_, {}).append(input);
  if (base::validUtf8(joined)) {
    bytes_ += joined;
    return;
  }
  for (std::string_view rest = joined; !rest.empty();) {
    const auto length = base::utf8Character(rest);
    if (length == 0 && !finished_ && isCutCharacter(rest)) {
      cut_ = rest;
      return;
    }
    bytes_ += length == 0 ? "\xEF\xBF\xBD" : rest.substr(0, length);
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
}

void Backlog::finish() {
  finished_ = true;
  append("");
}

bool Backlog::confirm(std::uint64_t offset) {
  offset = std::min(offset, end());
  if (offset <= confirmed_) return false;
  confirmed_ = offset;
  // Erase in large steps, because erasing moves the remaining bytes.
  if (confirmed_ - first_ >= 2 * kMargin) {
    bytes_.erase(0, confirmed_ - kMargin - first_);
    first_ = confirmed_ - kMargin;
  }
  return true;
}

bool Backlog::rewind(std::uint64_t offset) {
  if (offset < first_) return false;
  confirmed_ = std::min(confirmed_, offset);
  return true;
}

}  // namespace sse::client
