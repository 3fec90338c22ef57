#include "resume/value_id.h"

#include <algorithm>
#include <optional>

#include "base/tag.h"
#include "sse/units.h"

namespace sse::resume {
namespace {

/// Parses the number before the delimiter `sign`, and removes both from `text`.
std::optional<std::uint64_t> numberBefore(char sign, std::string_view& text) {
  const auto end = text.find(sign);
  if (end == std::string_view::npos) return std::nullopt;
  const auto number = parseNumber<std::uint64_t>(text.substr(0, end));
  text.remove_prefix(end + 1);
  return number;
}

}  // namespace

std::string valueIdOf(const channel::ValueCursor& cursor) {
  std::string id;
  if (cursor.epoch == Tag()) return id;
  constexpr std::size_t kUsual = 40;
  id.reserve(kUsual);
  id.append(std::to_string(channel::numberAt(cursor.place))).append(".");
  id.append(std::to_string(cursor.clean)).append(".");
  id.append(std::to_string(cursor.head)).append("-").append(text(cursor.epoch));
  return id;
}

channel::ValueCursor parseValueId(std::string_view id) {
  const auto number = numberBefore('.', id);
  const auto clean = numberBefore('.', id);
  const auto head = numberBefore('-', id);
  const auto epoch = base::parseTag(id);
  if (!number || !clean || !head || !epoch || std::max(*number, *clean) > *head) return {};
  // Values from an earlier epoch all have the number 0, so that number does not show which of them the client has.
  // Start at the beginning and send them all again.
  return {*epoch, *number == 0 ? 0 : channel::placeOf(*number), *clean, *head};
}

}  // namespace sse::resume
