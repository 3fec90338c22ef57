#include "base/name.h"

#include <string>

#include "base/utf8.h"

namespace sse::base {

Result<void> checkName(std::string_view name) {
  constexpr std::size_t kMaxName = 256;
  const auto bad = [](std::string_view found) {
    return Error{Code::InvalidArgument,
                 "name: expected 1 to 256 bytes of UTF-8 without control characters, got " + std::string(found)};
  };
  if (name.empty()) return bad("none");
  if (name.size() > kMaxName) return bad(std::to_string(name.size()) + " bytes");
  if (!validUtf8(name)) return bad("invalid UTF-8");
  if (hasControl(name)) return bad("a control character");
  return {};
}

}  // namespace sse::base
