#include "http/router.h"

#include <algorithm>

#include "base/check.h"
#include "base/name.h"
#include "http/uri.h"

namespace sse::http {
namespace {

constexpr int kNone = -1;
constexpr const char* kMerged =
    "a proxy merged two slashes; for nginx, add \"merge_slashes off;\" to the server block; to include a slash in a "
    "name, write %2F";

constexpr std::pair<Method, std::string_view> kMethodNames[] = {
    {Method::Get, "GET"}, {Method::Head, "HEAD"},     {Method::Post, "POST"},
    {Method::Put, "PUT"}, {Method::Delete, "DELETE"}, {Method::Patch, "PATCH"},
};

std::size_t indexOf(Method method) { return static_cast<std::size_t>(method); }

bool isBraces(std::string_view segment) { return segment.starts_with('{'); }

/// "." or "..", each dot plain or as %2e.
bool isDots(std::string_view segment) {
  std::size_t dots = 0;
  while (!segment.empty()) {
    const bool escaped = sameWithoutCase(segment.substr(0, 3), "%2e");
    if (!escaped && segment.front() != '.') return false;
    segment.remove_prefix(escaped ? 3 : 1);
    ++dots;
  }
  return dots == 1 || dots == 2;
}

/// Whether `segment` is what a URL has in front of its two slashes. One letter is a drive.
bool isScheme(std::string_view segment) {
  const bool escaped = segment.size() > 3 && sameWithoutCase(segment.substr(segment.size() - 3), "%3a");
  if (!escaped && !segment.ends_with(':')) return false;
  segment.remove_suffix(escaped ? 3 : 1);
  const auto is_letter = [](char c) { return lowered(c) >= 'a' && lowered(c) <= 'z'; };
  return segment.size() > 1 && is_letter(segment.front()) && std::ranges::all_of(segment, [&](char c) {
           return is_letter(c) || (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
         });
}

/// Whether `name`, with plain slashes in it, was a URL with two of them in a row, of which one is left.
bool hasMergedSlashes(std::string_view name) {
  std::string_view before;
  while (!name.empty()) {
    const bool second = name.front() == '/' || sameWithoutCase(name.substr(0, 3), "%2f");
    if (isScheme(before) && !second) return true;
    before = name.substr(0, name.find('/'));
    name.remove_prefix(std::min(name.size(), before.size() + 1));
  }
  return false;
}

/// "/a, /b or /c"
std::string listed(const std::vector<std::string_view>& names) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i) {
    text.append(i == 0 ? "" : i + 1 == names.size() ? " or " : ", ").append(names[i]);
  }
  return text;
}

std::string_view beginningOf(std::string_view path) { return path.substr(0, path.find('/', 1)); }

Match refused(int status, std::string_view detail) {
  Match match;
  refuse(match.problem, status, detail);
  return match;
}

}  // namespace

Router::Router(std::span<const Route> routes) {
  std::array<int, kMethods> any;
  any.fill(kNone);
  for (const auto& route : routes) {
    auto& id = patternOf(route.pattern).ids[indexOf(route.method)];
    SSE_CHECK(route.id >= 0 && id == kNone && route.method != Method::Other);
    id = any[indexOf(route.method)] = route.id;
  }
  for (auto& pattern : patterns_) {
    auto& ids = pattern.ids;
    if (ids[indexOf(Method::Head)] == kNone) ids[indexOf(Method::Head)] = ids[indexOf(Method::Get)];
    pattern.allow = allowText(ids);
  }
  if (any[indexOf(Method::Head)] == kNone) any[indexOf(Method::Head)] = any[indexOf(Method::Get)];
  allow_any_ = allowText(any);
  unknown_ = "path: expected a path that starts with " + beginnings();
}

std::string Router::beginnings() const {
  std::vector<std::string_view> names;
  for (const auto& pattern : patterns_) {
    const auto name = beginningOf(pattern.text);
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  }
  return listed(names);
}

std::string Router::unknown(std::string_view path) const {
  std::vector<std::string_view> near;
  for (const auto& pattern : patterns_) {
    if (beginningOf(pattern.text) != beginningOf(path)) continue;
    near.push_back(pattern.shown());
  }
  if (near.empty()) return unknown_;
  const bool named = std::ranges::any_of(near, [](auto each) { return each.find('{') != each.npos; });
  return "path: expected " + listed(near) + (named ? "; to include a slash in a name, write %2F" : "");
}

Router::Pattern& Router::patternOf(std::string_view text) {
  const auto found =
      std::find_if(patterns_.begin(), patterns_.end(), [&](const auto& each) { return each.text == text; });
  if (found != patterns_.end()) return *found;
  auto& made = patterns_.emplace_back();
  made.text = text;
  made.ids.fill(kNone);
  SSE_CHECK(split(text, made.segments) && made.segments.count <= kMaxSegments);
  if (auto& last = made.segments.each[std::max<std::size_t>(made.segments.count, 1) - 1]; last.ends_with('*')) {
    made.takes_rest = true;
    last.remove_suffix(1);
  }
  const auto* first = made.segments.each.data();
  SSE_CHECK(std::count_if(first, first + made.segments.count, isBraces) <= static_cast<int>(Match::kMaxParams));
  return made;
}

std::string Router::allowText(const std::array<int, kMethods>& ids) {
  std::string text;
  for (const auto& [method, name] : kMethodNames) {
    if (ids[indexOf(method)] != kNone) text.append(name).append(", ");
  }
  return text + "OPTIONS";
}

std::string Router::elsewhere(const Pattern& pattern, Method method) const {
  std::vector<std::string_view> paths;
  for (const auto& other : patterns_) {
    const auto alike = [](auto one, auto another) { return isBraces(one) == isBraces(another); };
    const auto count = other.segments.count;
    if (other.ids[indexOf(method)] == kNone || count != pattern.segments.count) continue;
    if (!std::equal(other.segments.each.begin(), other.segments.each.begin() + count, pattern.segments.each.begin(),
                    alike))
      continue;
    paths.push_back(other.shown());
  }
  const auto* named = std::ranges::find(kMethodNames, method, &std::pair<Method, std::string_view>::first);
  return paths.empty() ? "" : "; " + std::string(named->second) + " is at " + listed(paths);
}

Match Router::match(Method method, std::string_view path) const {
  if (path == "*") {
    Match match;
    match.outcome = Match::Outcome::Options;
    match.allow = allow_any_;
    return match;
  }
  Segments segments;
  if (split(path, segments)) {
    for (const auto& pattern : patterns_) {
      if (fits(pattern, segments)) return answer(pattern, method, segments);
    }
  }
  return refused(404, unknown(path));
}

Match Router::answer(const Pattern& pattern, Method method, const Segments& path) const {
  const int id = pattern.ids[indexOf(method)];
  Match match;
  match.allow = pattern.allow;
  if (id != kNone) {
    match.id = id;
    match.outcome = Match::Outcome::Found;
    takeNames(pattern, path, match);
  } else if (method == Method::Options) {
    match.outcome = Match::Outcome::Options;
  } else {
    refuse(match.problem, 405, "method: expected one of " + pattern.allow + elsewhere(pattern, method));
  }
  return match;
}

/// False for what no route has: no '/' in front, an empty segment but that of a URL, dots.
bool Router::split(std::string_view path, Segments& into) {
  if (!path.starts_with('/')) return false;
  if (path.size() == 1) return true;
  into.end = path.data() + path.size();
  std::string_view before;
  while (!path.empty()) {
    path.remove_prefix(1);
    const auto segment = path.substr(0, path.find('/'));
    path.remove_prefix(segment.size());
    if (segment.empty() ? path.empty() || !isScheme(before) : isDots(segment)) return false;
    if (into.count < kMaxSegments) into.each[into.count] = segment;
    ++into.count;
    before = segment;
  }
  return true;
}

bool Router::fits(const Pattern& pattern, const Segments& path) {
  const auto count = pattern.segments.count;
  if (pattern.takes_rest ? path.count < count : path.count != count) return false;
  for (std::size_t i = 0; i < count; ++i) {
    const auto wanted = pattern.segments.each[i];
    if (!isBraces(wanted) && wanted != path.each[i]) return false;
  }
  return true;
}

Result<void> Router::takeName(std::string_view raw, Match::Param& into) {
  into.raw = raw;
  into.escaped = raw.find('%') != std::string_view::npos;
  if (!into.escaped) return base::checkName(raw);
  auto decoded = decodeName(raw);
  if (!decoded) return std::move(decoded).error();
  into.decoded = std::move(decoded).value();
  return {};
}

void Router::takeNames(const Pattern& pattern, const Segments& path, Match& into) {
  const auto count = pattern.segments.count;
  for (std::size_t i = 0; i < count; ++i) {
    if (!isBraces(pattern.segments.each[i])) continue;
    auto raw = path.each[i];
    const bool several = path.count > count && i + 1 == count;
    if (several) raw = std::string_view(raw.begin(), path.end);
    auto checked = takeName(raw, into.params_[into.count_++]);
    if (several && hasMergedSlashes(raw)) checked = invalid(kMerged);
    if (checked) continue;
    into.outcome = Match::Outcome::Refused;
    refuse(into.problem, 400, std::string(pattern.segments.each[i]) + " in the path: " + checked.error().text);
    return;
  }
}

}  // namespace sse::http
