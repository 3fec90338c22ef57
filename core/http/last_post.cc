#include "http/last_post.h"

#include <cstdint>
#include <cstring>

namespace sse::http {
namespace {

constexpr std::string_view kStart = "POST /";
constexpr std::size_t kTargetAt = kStart.size() - 1;
constexpr std::size_t kMaxDigits = 9;
constexpr std::size_t kWord = sizeof(std::uint64_t);

std::uint64_t wordAt(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, &bytes[at], kWord);
  return word;
}

/// Compares in constant time, because the cached headers may contain another publisher's token.
bool beginsWith(std::string_view bytes, std::string_view kept) {
  if (bytes.size() < kept.size()) return false;
  std::uint64_t differs = 0;
  if (kept.size() < kWord) {
    for (std::size_t i = 0; i < kept.size(); ++i) differs |= static_cast<unsigned char>(bytes[i] ^ kept[i]);
    return differs == 0;
  }
  const auto last = kept.size() - kWord;
  for (std::size_t at = 0; at < last; at += kWord) differs |= wordAt(bytes, at) ^ wordAt(kept, at);
  differs |= wordAt(bytes, last) ^ wordAt(kept, last);
  return differs == 0;
}

}  // namespace

void LastPost::keep(std::string_view bytes, const Head& head) {
  if (!head.content_length || !bytes.starts_with(kStart)) return;
  const auto rest = bytes.substr(kTargetAt + head.target.size());
  const auto length = head.header("Content-Length");
  const auto place = [&](std::string_view part) {
    return static_cast<std::size_t>(part.data() - rest.data()) - (part.data() > length.data() ? length.size() : 0);
  };
  before_ = rest.substr(0, place(length));
  behind_ = rest.substr(before_.size() + length.size());
  fields_ = static_cast<const HeadFields&>(head);
  lines_.clear();
  for (const auto& [name, value] : head.headers()) {
    lines_.push_back({place(name), name.size(), place(value), value.size()});
  }
}

std::size_t LastPost::recognise(std::string_view bytes, Head& into) const {
  if (before_.empty() || !bytes.starts_with(kStart)) return 0;
  std::size_t end = kStart.size();
  std::size_t mark = 0;
  for (; end < bytes.size() && bytes[end] > ' ' && bytes[end] < '\x7f' && bytes[end] != '#'; ++end) {
    if (bytes[end] == '?' && mark == 0) mark = end;
  }
  const auto rest = bytes.substr(end);
  if (!beginsWith(rest, before_)) return 0;
  std::size_t digits = 0;
  std::uint64_t length = 0;
  for (const char c : rest.substr(before_.size(), kMaxDigits)) {
    if (c < '0' || c > '9') break;
    length = length * 10 + static_cast<std::uint64_t>(c - '0');
    ++digits;
  }
  if (digits == 0 || !beginsWith(rest.substr(before_.size() + digits), behind_)) return 0;

  into.clear();
  static_cast<HeadFields&>(into) = fields_;
  into.method_text = bytes.substr(0, kTargetAt - 1);
  into.target = bytes.substr(kTargetAt, end - kTargetAt);
  into.path = mark == 0 ? into.target : bytes.substr(kTargetAt, mark - kTargetAt);
  into.query = mark == 0 ? std::string_view() : bytes.substr(mark + 1, end - mark - 1);
  into.content_length = length;
  const auto part = [&](std::size_t at, std::size_t size) {
    return std::string_view(rest.data() + at + (at > before_.size() ? digits : 0),
                            at == before_.size() ? digits : size);
  };
  for (const auto& line : lines_) {
    if (!into.add(part(line.name_at, line.name_size), part(line.value_at, line.value_size))) return 0;
  }
  return end + before_.size() + digits + behind_.size();
}

}  // namespace sse::http
