#include "match/url_pattern.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <fstream>
#include <map>

#include <nlohmann/json.hpp>

#include "support/folders.h"

using namespace sse;
using namespace sse::match;
using Json = nlohmann::json;

namespace {

const std::map<std::string, Part> kNames = {
    {"protocol", Part::Protocol}, {"username", Part::Username}, {"password", Part::Password},
    {"hostname", Part::Hostname}, {"port", Part::Port},         {"pathname", Part::Pathname},
    {"search", Part::Search},     {"hash", Part::Hash},
};

/// Parts of the cases that this product leaves out: hosts and names beyond ASCII letters, an option of the constructor,
/// and sets of characters that are subtracted or cut.
constexpr const char* kLeftOut[] = {"xn--", "\":🚲\"", "ignoreCase", "[a-z]--a", "&&[0-1]"};

/// The pattern of a case of the standard's tests; nothing: it is none, as `expected_obj` may want.
std::optional<UrlPattern> patternOf(const Json& arguments) {
  const auto first = arguments.empty() ? Json::object() : arguments[0];
  std::optional<Url> base;
  const bool has_base =
      first.is_string() ? arguments.size() > 1 && arguments[1].is_string() : first.contains("baseURL");
  if (has_base) {
    base = parseUrl((first.is_string() ? arguments[1] : first["baseURL"]).get<std::string>());
    if (!base) return std::nullopt;
  }
  if (first.is_string()) {
    if (arguments.size() > 2 && arguments[2].is_string()) return std::nullopt;
    const auto pattern = UrlPattern::parse(first.get<std::string>(), base ? &*base : nullptr);
    return pattern ? std::optional(*pattern) : std::nullopt;
  }
  if (arguments.size() > 1 && arguments[1].is_string()) return std::nullopt;
  UrlPattern::Parts parts;
  for (const auto& [name, part] : kNames) {
    if (first.contains(name)) parts[static_cast<std::size_t>(part)] = first[name].get<std::string>();
  }
  const auto pattern = UrlPattern::of(parts, base ? &*base : nullptr);
  return pattern ? std::optional(*pattern) : std::nullopt;
}

/// The URL that a case matches: a text, or its parts by name.
std::optional<Url> urlOf(const Json& inputs) {
  const auto first = inputs.empty() ? Json::object() : inputs[0];
  std::optional<Url> base;
  if (first.is_object() && inputs.size() > 1) return std::nullopt;
  if (first.is_string() ? inputs.size() > 1 : first.contains("baseURL")) {
    base = parseUrl((first.is_string() ? inputs[1] : first["baseURL"]).get<std::string>());
    if (!base) return std::nullopt;
  }
  if (first.is_string()) return parseUrl(first.get<std::string>(), base ? &*base : nullptr);
  Url url;
  bool inherits = base.has_value();
  for (std::size_t i = 0; i < kParts; ++i) {
    const auto part = static_cast<Part>(i);
    const auto name = std::ranges::find(kNames, part, [](const auto& each) { return each.second; })->first;
    if (!first.contains(name)) {
      if (inherits) url[part] = (*base)[part];
      continue;
    }
    inherits = false;
    auto text = first[name].get<std::string>();
    if (part == Part::Protocol && text.ends_with(':')) text.pop_back();
    if ((part == Part::Search && text.starts_with('?')) || (part == Part::Hash && text.starts_with('#')))
      text.erase(0, 1);
    if (part == Part::Pathname && base && !base->opaque && !text.starts_with('/')) {
      const auto& folder = (*base)[part];
      text = folder.substr(0, folder.rfind('/') + 1) + text;
    }
    const auto good = canonical(part, text, url[Part::Protocol]);
    if (!good) return std::nullopt;
    url[part] = *good;
  }
  return url;
}

}  // namespace

TEST_CASE("URL patterns pass the standard's test cases" * doctest::skip(folders::vectors().empty()) *
          doctest::description("SSE_VECTORS is not set")) {
  const auto folder = folders::vectors();
  std::ifstream file(folder + "/patterns/urlpattern.json");
  REQUIRE(file);
  int run = 0;
  for (const auto& each : Json::parse(file)) {
    const auto text = each.dump();
    if (std::ranges::any_of(kLeftOut, [&](const char* part) { return text.find(part) != std::string::npos; })) continue;
    CAPTURE(text);
    const auto pattern = patternOf(each["pattern"]);
    ++run;
    if (each.value("expected_obj", Json()) == "error") {
      CHECK(!pattern);
      continue;
    }
    if (!pattern) {
      CHECK_MESSAGE(false, "no pattern");
      continue;
    }
    if (!each.contains("inputs")) continue;
    const auto url = urlOf(each["inputs"]);
    const bool fits = url && pattern->matches(*url);
    CHECK(fits == each["expected_match"].is_object());
  }
  CHECK(run > 300);
}
