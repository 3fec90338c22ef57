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

/// The pattern of one part of a URL, such as `/books/:id` of the path. Immutable. [any]
///
/// Fixed text is compared as it is. Everything else is a regular expression, whose time grows with the length of the
/// text alone.
class Component {
 public:
  struct Terms {
    char delimiter = 0;  ///< ends what `:id` stands for; 0: nothing does
    char prefix = 0;     ///< belongs to a name behind it, so that `/books/:id?` fits `/books`
    /// The canonical form of fixed text; nothing: the part cannot hold it.
    std::function<std::optional<std::string>(std::string_view text)> encode;
  };

  /// Code::InvalidArgument: `pattern` is none. Code::Unsupported: its regular expression looks ahead, say.
  static Result<Component> compile(std::string_view pattern, const Terms& terms);

  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  std::string fixed_;  ///< where there is no expression
  std::optional<Expression> expression_;
  std::vector<std::string> needed_;  ///< texts without which the expression fits nothing
};

/// A pattern of URLs by the URL Pattern standard, such as `https://example.com/books/:id`. Immutable. [any]
///
/// Not known: hosts beyond ASCII, and regular expressions that look ahead or behind.
class UrlPattern {
 public:
  /// The pattern of each part; nothing: any text.
  using Parts = std::array<std::optional<std::string>, kParts>;

  /// `base`: for a pattern that begins with a path. Code::InvalidArgument, Code::Unsupported: see Component::compile.
  static Result<UrlPattern> parse(std::string_view text, const Url* base = nullptr);
  static Result<UrlPattern> of(Parts parts, const Url* base = nullptr);

  [[nodiscard]] bool matches(const Url& url) const;

 private:
  std::array<std::optional<Component>, kParts> components_;  ///< nothing: any text
};

/// What each URL begins with, as it is written, that fits the pattern: `https://example.com/books` of
/// `https://example.com/books/:id?`. [any]
[[nodiscard]] std::string beginningOf(std::string_view pattern);

}  // namespace sse::match
