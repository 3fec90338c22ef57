#include "match/url.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "sse/form.h"
#include "sse/header.h"

namespace sse::match {
namespace {

constexpr std::pair<std::string_view, std::string_view> kSpecial[] = {{"http", "80"}, {"https", "443"}, {"ws", "80"},
                                                                      {"wss", "443"}, {"ftp", "21"},    {"file", ""}};

/// Characters that are percent-encoded in a part, besides control characters and those beyond ASCII.
constexpr std::string_view kInHash = " \"<>`";
constexpr std::string_view kInSearch = " \"#<>";
constexpr std::string_view kInSpecialSearch = " \"#<>'";
constexpr std::string_view kInPath = " \"#<>?^`{}";
constexpr std::string_view kInUser = " \"#<>?^`{}/:;=@[\\]|";

constexpr std::string_view kNotInHost = " #/:<>?@[\\]^|";

bool isAlpha(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }
bool isDigit(char c) { return c >= '0' && c <= '9'; }
bool isControl(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }

std::string encoded(std::string_view text, std::string_view also) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (!isControl(c) && byte < 0x80 && also.find(c) == std::string_view::npos) {
      out += c;
    } else {
      out += {'%', kDigits[byte / 16], kDigits[byte % 16]};
    }
  }
  return out;
}

std::optional<std::string> protocolOf(std::string_view text) {
  const auto fits = [](char c) { return isAlpha(c) || isDigit(c) || c == '+' || c == '-' || c == '.'; };
  if (text.empty() || !isAlpha(text.front()) || !std::ranges::all_of(text, fits)) return std::nullopt;
  return lowered(text);
}

/// Returns the canonical host, or nullopt if it is invalid. An IPv6 address must be in brackets, and is not converted
/// to its compressed form.
std::optional<std::string> hostOf(std::string_view text, bool special) {
  if (text.starts_with('[')) {
    const auto fits = [](char c) { return hexDigit(c) >= 0 || c == ':' || c == '.'; };
    if (text.size() < 4 || !text.ends_with(']') || !std::ranges::all_of(text.substr(1, text.size() - 2), fits)) {
      return std::nullopt;
    }
    return lowered(text);
  }
  std::string host(text);
  if (special) {
    host.clear();
    percentDecode(text, false, host);
    host = lowered(host);
  }
  const auto wrong = [special](char c) {
    return kNotInHost.find(c) != std::string_view::npos || c == '\0' ||
           (special && (isControl(c) || c == '%' || static_cast<unsigned char>(c) >= 0x80));
  };
  if (std::ranges::any_of(host, wrong)) return std::nullopt;
  return special ? host : encoded(host, "");
}

std::optional<std::string> portOf(std::string_view text, std::string_view protocol) {
  if (text.empty()) return "";
  std::uint16_t port = 0;
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  const auto [read_to, error] = std::from_chars(begin, end, port);
  if (error != std::errc() || read_to != end) return std::nullopt;
  auto digits = std::to_string(port);
  return digits == usualPort(protocol) ? "" : digits;
}

/// Returns 1 for the segment `.`, 2 for `..` and 0 for any other. The dots may be percent-encoded.
int dotsOf(std::string_view segment) {
  std::string plain;
  for (std::size_t i = 0; i < segment.size(); ++i) {
    const bool is_dot = sameWithoutCase(segment.substr(i, 3), "%2e");
    plain += is_dot ? '.' : segment[i];
    if (is_dot) i += 2;
  }
  return plain == "." ? 1 : plain == ".." ? 2 : 0;
}

/// Percent-encodes a path and resolves its `.` and `..` segments. `text` begins with a slash.
std::string pathOf(std::string_view text, bool special) {
  const std::string_view slashes = special ? "/\\" : "/";
  std::vector<std::string> segments;
  while (!text.empty()) {
    text.remove_prefix(1);
    const auto end = std::min(text.find_first_of(slashes), text.size());
    const bool last = end == text.size();
    const int dots = dotsOf(text.substr(0, end));
    if (dots == 2 && !segments.empty()) segments.pop_back();
    if (dots == 0) segments.push_back(encoded(text.substr(0, end), kInPath));
    if (dots != 0 && last) segments.emplace_back();
    text.remove_prefix(end);
  }
  std::string path;
  for (const auto& segment : segments) path.append(1, '/').append(segment);
  return path;
}

/// A partial path may start in the middle of a segment, so its leading dots must not be treated as `.` or `..`. The
/// temporary prefix `/-` prevents that.
std::string piecePathOf(std::string_view text, bool special) {
  if (text.empty() || text.front() == '/') return pathOf(text, special);
  return pathOf("/-" + std::string(text), special).substr(2);
}

/// Removes tabs and line breaks, which browsers ignore anywhere in a URL.
std::string withoutBreaks(std::string_view text) {
  std::string clean(text);
  std::erase_if(clean, [](char c) { return c == '\t' || c == '\n' || c == '\r'; });
  return clean;
}

std::string withoutSpaceAround(std::string_view text) {
  const auto outside = [](char c) { return static_cast<unsigned char>(c) <= 0x20; };
  while (!text.empty() && outside(text.front())) text.remove_prefix(1);
  while (!text.empty() && outside(text.back())) text.remove_suffix(1);
  return withoutBreaks(text);
}

/// Parses a URL from left to right.
class Reader {
 public:
  Reader(std::string_view text, const Url* base) : rest_(text), base_(base) {}

  std::optional<Url> read() {
    const auto colon = rest_.find(':');
    const auto protocol = colon == std::string_view::npos ? std::nullopt : protocolOf(rest_.substr(0, colon));
    const bool good = protocol ? readAbsolute(*protocol, colon + 1) : base_ != nullptr && readRelative();
    return good ? std::optional(std::move(url_)) : std::nullopt;
  }

 private:
  bool readAbsolute(const std::string& protocol, std::size_t size) {
    rest_.remove_prefix(size);
    special_ = isSpecial(protocol);
    if (special_ && base_ != nullptr && (*base_)[Part::Protocol] == protocol && !isSlash(0)) return readRelative();
    url_[Part::Protocol] = protocol;
    if (special_ && protocol != "file") {
      while (isSlash(0)) rest_.remove_prefix(1);
      return readPlace() && readPath();
    }
    if (isSlash(0) && isSlash(1)) {
      rest_.remove_prefix(2);
      return readPlace() && readPath();
    }
    url_.opaque = !special_ && !isSlash(0);
    return readPath();
  }

  bool readRelative() {
    const Url& base = *base_;
    special_ = isSpecial(base[Part::Protocol]);
    if (base.opaque && !rest_.starts_with('#')) return false;
    url_[Part::Protocol] = base[Part::Protocol];
    if (isSlash(0) && isSlash(1)) {
      rest_.remove_prefix(2);
      return readPlace() && readPath();
    }
    for (const auto part : {Part::Username, Part::Password, Part::Hostname, Part::Port}) url_[part] = base[part];
    url_.opaque = base.opaque;
    if (isSlash(0)) return readPath();
    const auto& path = base[Part::Pathname];
    if (rest_.empty() || rest_.front() == '#' || rest_.front() == '?') {
      if (!rest_.starts_with('?')) url_[Part::Search] = base[Part::Search];
      takeSearchAndHash();
      url_[Part::Pathname] = path;
      return true;
    }
    const auto end = takeSearchAndHash();
    url_[Part::Pathname] = pathOf(path.substr(0, path.rfind('/') + 1).append(rest_.substr(0, end)), special_);
    return true;
  }

  [[nodiscard]] bool isSlash(std::size_t at) const {
    return at < rest_.size() && (rest_[at] == '/' || (special_ && rest_[at] == '\\'));
  }

  /// Parses the authority, `user:password@host:port`. Returns false if it is invalid.
  bool readPlace() {
    const auto end = std::min(rest_.find_first_of(special_ ? "/\\?#" : "/?#"), rest_.size());
    auto place = rest_.substr(0, end);
    rest_.remove_prefix(end);
    if (const auto at = place.rfind('@'); at != std::string_view::npos) {
      const auto user = place.substr(0, at);
      const auto colon = std::min(user.find(':'), user.size());
      url_[Part::Username] = encoded(user.substr(0, colon), kInUser);
      if (colon < user.size()) url_[Part::Password] = encoded(user.substr(colon + 1), kInUser);
      place.remove_prefix(at + 1);
    }
    const auto bracket = place.starts_with('[') ? place.find(']') : 0;
    const auto colon = std::min(place.find(':', std::min(bracket, place.size())), place.size());
    const auto host = hostOf(place.substr(0, colon), special_);
    const auto port = portOf(place.substr(std::min(colon + 1, place.size())), url_[Part::Protocol]);
    if (!host || !port) return false;
    url_[Part::Hostname] = *host;
    url_[Part::Port] = *port;
    return !special_ || !host->empty() || url_[Part::Protocol] == "file";
  }

  bool readPath() {
    const auto path = rest_.substr(0, takeSearchAndHash());
    url_[Part::Pathname] = url_.opaque ? encoded(path, "") : pathOf(path, special_);
    if (special_ && url_[Part::Pathname].empty()) url_[Part::Pathname] = "/";
    return true;
  }

  /// Parses the query and the fragment, and returns the offset at which the path ends.
  std::size_t takeSearchAndHash() {
    const auto hash = std::min(rest_.find('#'), rest_.size());
    const auto search = std::min(rest_.find('?'), hash);
    if (hash < rest_.size()) url_[Part::Hash] = encoded(rest_.substr(hash + 1), kInHash);
    if (search < hash) {
      const auto text = rest_.substr(search + 1, hash - search - 1);
      url_[Part::Search] = encoded(text, special_ ? kInSpecialSearch : kInSearch);
    }
    return search;
  }

  std::string_view rest_;
  const Url* base_;
  Url url_;
  bool special_ = false;
};

}  // namespace

bool isSpecial(std::string_view protocol) {
  return std::ranges::any_of(kSpecial, [protocol](const auto& known) { return known.first == protocol; });
}

std::string_view usualPort(std::string_view protocol) {
  const auto* const known = std::ranges::find(kSpecial, protocol, [](const auto& each) { return each.first; });
  return known == std::end(kSpecial) ? std::string_view() : known->second;
}

std::optional<Url> parseUrl(std::string_view text, const Url* base) {
  return Reader(withoutSpaceAround(text), base).read();
}

std::optional<std::string> canonical(Part part, std::string_view text, std::string_view protocol) {
  const bool special = protocol.empty() || isSpecial(protocol);
  const auto clean = withoutBreaks(text);
  // The host and the port end where the next part of a URL would start.
  const auto host = std::string_view(clean).substr(0, clean.find_first_of(special ? "/?#\\" : "/?#"));
  const auto port = std::string_view(clean).substr(0, clean.find_first_not_of("0123456789"));
  switch (part) {
    case Part::Protocol: return text.empty() ? std::optional<std::string>("") : protocolOf(text);
    case Part::Username:
    case Part::Password: return encoded(text, kInUser);
    case Part::Hostname: return hostOf(host, special);
    case Part::Port: return port.empty() && !clean.empty() ? std::nullopt : portOf(port, protocol);
    case Part::Pathname: return special ? piecePathOf(text, special) : encoded(text, "");
    case Part::Search: return encoded(text, kInSearch);
    case Part::Hash: return encoded(text, kInHash);
  }
  return std::nullopt;
}

}  // namespace sse::match
