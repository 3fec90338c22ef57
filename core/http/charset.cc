#include "http/charset.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <iconv.h>
#include <optional>
#include <utility>

#include "base/utf8.h"
#include "http/types.h"

namespace sse::http {
namespace {

constexpr std::size_t kMaxCharset = 40;
constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

/// Byte order marks and their encodings. The longer marks come first, because a UTF-16 mark is a prefix of a UTF-32
/// mark.
constexpr std::pair<std::string_view, std::string_view> kMarks[] = {
    {std::string_view("\xFF\xFE\0\0", 4), "UTF-32"},
    {std::string_view("\0\0\xFE\xFF", 4), "UTF-32"},
    {"\xFF\xFE", "UTF-16"},
    {"\xFE\xFF", "UTF-16"},
};

/// Charset labels that clients use for a superset of the named charset (WHATWG Encoding, 4.2).
constexpr std::pair<std::string_view, std::string_view> kLarger[] = {
    {"us-ascii", "CP1252"}, {"iso-8859-1", "CP1252"}, {"latin1", "CP1252"},
    {"shift_jis", "CP932"}, {"gb2312", "GB18030"},    {"euc-kr", "UHC"},
};

/// Allows only ordinary charset names, because iconv interprets other characters. A slash, for example, starts its
/// options.
bool plausible(std::string_view name) {
  return !name.empty() && name.size() <= kMaxCharset && std::ranges::all_of(name, [](char c) {
    const char lower = static_cast<char>(c | 0x20);
    return (lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') ||
           std::string_view("-_.:+").find(c) != std::string_view::npos;
  });
}

/// Converts from one charset to UTF-8 using the system's iconv.
class Converter {
 public:
  explicit Converter(std::string_view charset)
      : handle_(plausible(charset) ? ::iconv_open("UTF-8", std::string(charset).c_str()) : kNone) {}
  ~Converter() {
    if (known()) ::iconv_close(handle_);
  }
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;

  [[nodiscard]] bool known() const { return handle_ != kNone; }

  /// Returns nullopt if `text` is not valid in the charset.
  std::optional<std::string> convert(std::string_view text) {
    std::string out;
    std::array<char, 4096> piece;
    char* from = const_cast<char*>(text.data());  // iconv does not modify its input
    std::size_t left = text.size();
    ::iconv(handle_, nullptr, nullptr, nullptr, nullptr);
    while (left > 0) {
      char* to = piece.data();
      std::size_t room = piece.size();
      const bool failed = ::iconv(handle_, &from, &left, &to, &room) == static_cast<std::size_t>(-1);
      if (failed && errno != E2BIG) return std::nullopt;
      out.append(piece.data(), to);
    }
    return out;
  }

  /// Returns true if the charset is ASCII-compatible. UTF-16 is not, nor are charsets such as ISO-2022-JP that encode
  /// other characters as ASCII sequences.
  bool keepsAscii() {
    constexpr std::string_view kText = "a+AGE-\x1b(B";
    return convert(kText) == kText;
  }

 private:
  static inline const iconv_t kNone = reinterpret_cast<iconv_t>(-1);  // NOLINT(performance-no-int-to-ptr): iconv API
  const iconv_t handle_;
};

std::string withoutMark(std::string_view text) {
  return std::string(text.starts_with(kUtf8Mark) ? text.substr(kUtf8Mark.size()) : text);
}

std::string_view meantBy(std::string_view text, std::string_view charset) {
  for (const auto& [mark, name] : kMarks) {
    if (text.starts_with(mark)) return name;
  }
  for (const auto& [name, larger] : kLarger) {
    if (sameWithoutCase(name, charset)) return larger;
  }
  return charset;
}

}  // namespace

Result<std::string> toUtf8(std::string_view text, std::string_view charset) {
  const auto meant = meantBy(text, charset);
  if (meant.empty()) return withoutMark(text);
  const bool fine = base::validUtf8(text);
  Converter converter(meant);
  if (!converter.known()) {
    if (fine) return withoutMark(text);
    return Error{Code::Unsupported,
                 "content-type: charset: expected utf-8 or another charset that this system supports"};
  }
  // Valid UTF-8 is kept despite the declared charset if that charset is ASCII-compatible, or if the text starts with
  // `{"`. Such text cannot be JSON in UTF-16, which has a zero byte next to the brace.
  if (fine && (text.starts_with("{\"") || converter.keepsAscii())) return withoutMark(text);
  if (const auto converted = converter.convert(text)) return withoutMark(*converted);
  if (fine) return withoutMark(text);
  return Error{Code::InvalidArgument,
               "body: cannot be decoded as " + std::string(meant) + "; correct the declared charset, or send UTF-8"};
}

}  // namespace sse::http
