#include "http/publish_body.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "http/types.h"

namespace sse::http {
namespace {

/// Truncates a long `name` at a UTF-8 character boundary.
std::string shortened(std::string_view name) {
  if (name.size() <= PublishBody::kMaxIgnoredName) return std::string(name);
  auto size = PublishBody::kMaxIgnoredName;
  while (size > 0 && (static_cast<unsigned char>(name[size]) & 0xC0) == 0x80) --size;
  return std::string(name.substr(0, size)) + "…";
}

}  // namespace

Error memberError(std::string_view member, std::string_view detail) {
  return {Code::InvalidArgument, "body: " + std::string(member) + ": " + std::string(detail)};
}

Result<void> PublishBody::setRetry(std::string_view digits) {
  constexpr std::uint64_t kLimit = std::uint64_t{1} << 53;
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size() || number > kLimit) {
    return memberError("retry", "expected a whole number of milliseconds, 0 to 2^53");
  }
  retry_ms = number;
  return {};
}

Result<void> PublishBody::checkComplete() const {
  if (data || text || retry_ms) return {};
  std::string got;
  for (const auto& name : ignored) {
    got.append(got.empty() ? "only \"" : ", \"").append(name).append("\"");
    if (!sameWithoutCase(name, "data")) continue;
    return Error{Code::InvalidArgument, "body: expected data, got \"" + name + "\"; write the name in lower case"};
  }
  return Error{Code::InvalidArgument, "body: expected data or retry, got " + (got.empty() ? "neither" : got) +
                                          "; wrap your own JSON as {\"data\": …}"};
}

void PublishBody::ignore(std::string_view name) {
  if (ignored.size() == kMaxIgnored) return;
  auto text = shortened(name);
  if (std::ranges::find(ignored, text) == ignored.end()) ignored.push_back(std::move(text));
}

}  // namespace sse::http
