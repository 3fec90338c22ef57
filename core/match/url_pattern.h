#pragma once

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "match/expression.h"
#include "match/url.h"
#include "sse/result.h"

namespace sse::match {

/// The pattern for one part of a URL, such as `/books/:id` for the path. Immutable. [any]
///
/// A literal pattern is compared directly. Any other pattern becomes a regular expression, which matches in time linear
/// in the length of the text.
class Component {
 public:
  struct Config {
    char delimiter = 0;  ///< ends the text that a variable such as `:id` matches; 0 for none
    /// A character that becomes optional or repeated together with the variable after it. If it is `/`, then
    /// `/books/:id?` matches `/books`.
    char prefix = 0;
    /// Canonicalizes literal text. Returns nullopt if the text is not valid in this part of a URL.
    std::function<std::optional<std::string>(std::string_view text)> encode;
  };

  /// Returns Code::InvalidArgument if `pattern` is malformed, and Code::Unsupported if its regular expression cannot be
  /// compiled, for example because it uses lookahead.
  static Result<Component> compile(std::string_view pattern, const Config& config);

  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  std::string fixed_;  ///< the text to match if there is no `expression_`
  std::optional<Expression> expression_;
  std::vector<std::string> needed_;  ///< literal substrings that every match contains
};

/// A pattern as defined by the URL Pattern standard, such as `https://example.com/books/:id`. Immutable. [any]
///
/// Non-ASCII hosts, lookahead and lookbehind are not supported.
class UrlPattern {
 public:
  /// The pattern for each part of the URL, where nullopt matches anything.
  using Parts = std::array<std::optional<std::string>, kParts>;

  /// `base` is used to resolve a relative pattern. For the errors, see Component::compile.
  static Result<UrlPattern> parse(std::string_view text, const Url* base = nullptr);
  static Result<UrlPattern> of(Parts parts, const Url* base = nullptr);

  [[nodiscard]] bool matches(const Url& url) const;

 private:
  std::array<std::optional<Component>, kParts> components_;  ///< nullopt matches anything
};

/// Returns the literal prefix of the URLs that match the pattern, such as `https://example.com/books` for
/// `https://example.com/books/:id?`. [any]
[[nodiscard]] std::string beginningOf(std::string_view pattern);

}  // namespace sse::match
