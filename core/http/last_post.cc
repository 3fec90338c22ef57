#include "http/last_post.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace sse::http {
namespace {

constexpr std::string_view kStart = "POST /";
constexpr std::size_t kTargetAt = kStart.size() - 1;
constexpr std::size_t kMaxDigits = 9;

using WordPair = std::uint64_t __attribute__((vector_size(16)));

/// Returns zero if the first `kept.size()` bytes are equal. `kept` must be at least as long as a Word.
template <typename Word>
Word differences(std::string_view bytes, std::string_view kept) {
  const auto compare_at = [&](std::size_t at) {
    Word one{};
    Word other{};
    std::memcpy(&one, &bytes[at], sizeof one);
    std::memcpy(&other, &kept[at], sizeof other);
    return static_cast<Word>(one ^ other);
  };
  const std::size_t last = kept.size() - sizeof(Word);
  Word differs = compare_at(last);
  for (std::size_t at = 0; at < last; at += sizeof(Word)) differs |= compare_at(at);
  return differs;
}

/// Compares in constant time, because the cached headers may contain another publisher's token.
bool beginsWith(std::string_view bytes, std::string_view kept) {
  if (bytes.size() < kept.size()) return false;
  if (kept.size() >= sizeof(WordPair)) {
    const auto differs = differences<WordPair>(bytes, kept);
    return (differs[0] | differs[1]) == 0;
  }
  if (kept.size() >= sizeof(std::uint32_t)) return differences<std::uint32_t>(bytes, kept) == 0;
  return kept.empty() || differences<std::uint8_t>(bytes, kept) == 0;
}

/// Headers whose values differ in each request, and which HeadParser does not interpret.
constexpr std::string_view kVaryingHeaders[] = {"Idempotency-Key", "Publish-Deadline", "traceparent", "X-Request-ID"};

bool isVaryingHeader(std::string_view name) {
  return std::ranges::any_of(kVaryingHeaders, [name](auto each) { return sameWithoutCase(each, name); });
}

/// HeadParser accepts such a value as it is: there is no line break, and no whitespace to trim.
bool isVisibleAscii(std::string_view value) {
  return std::ranges::all_of(value, [](char c) { return c > ' ' && c < '\x7f'; });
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
  varying_.clear();
  for (const auto& [name, value] : head.headers()) {
    lines_.push_back({place(name), name.size(), place(value), value.size()});
    if (isVaryingHeader(name) && !value.empty() && isVisibleAscii(value)) varying_.push_back(lines_.back());
  }
}

bool LastPost::matches(std::string_view bytes, std::string_view kept, std::size_t offset) const {
  if (bytes.size() < kept.size()) return false;
  bool same = true;
  for (const auto& line : varying_) {
    if (line.value_at < offset || line.value_at >= offset + kept.size()) continue;
    const std::size_t at = line.value_at - offset;
    same &= beginsWith(bytes, kept.substr(0, at));
    same &= isVisibleAscii(bytes.substr(at, line.value_size));
    bytes.remove_prefix(at + line.value_size);
    kept.remove_prefix(at + line.value_size);
    offset += at + line.value_size;
  }
  return beginsWith(bytes, kept) && same;
}

std::size_t LastPost::recognise(std::string_view bytes, Head& into) const {
  if (before_.empty() || !bytes.starts_with(kStart)) return 0;
  std::size_t end = kStart.size();
  std::size_t mark = 0;
  for (; end < bytes.size() && bytes[end] > ' ' && bytes[end] < '\x7f' && bytes[end] != '#'; ++end) {
    if (bytes[end] == '?' && mark == 0) mark = end;
  }
  const auto rest = bytes.substr(end);
  const auto starts_with = [this](std::string_view text, std::string_view kept, std::size_t offset) {
    return varying_.empty() ? beginsWith(text, kept) : matches(text, kept, offset);
  };
  if (!starts_with(rest, before_, 0)) return 0;
  std::size_t digits = 0;
  std::uint64_t length = 0;
  for (const char c : rest.substr(before_.size(), kMaxDigits)) {
    if (c < '0' || c > '9') break;
    length = length * 10 + static_cast<std::uint64_t>(c - '0');
    ++digits;
  }
  if (digits == 0 || !starts_with(rest.substr(before_.size() + digits), behind_, before_.size())) return 0;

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
