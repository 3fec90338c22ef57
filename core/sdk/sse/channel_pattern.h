#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/event.h"
#include "sse/result.h"

namespace sse {

/// A pattern of channel names, such as `news/*`. Immutable. [any]
///
/// A stream has a list of channel names. A pattern appears in that list as its *encoded name*, `name()`, which is never
/// a valid channel name. For example, a stream with the encoded name of `news/*` receives each event of `news/eu` and
/// `news/us` once.
class ChannelPattern {
 public:
  static constexpr std::size_t kLongest = 2048;  ///< maximum size of a pattern's text, in bytes

  /// Creates a pattern in which each `*` matches zero or more characters: `news/*`, `*/eu`. Returns
  /// Code::InvalidArgument if `text` has no `*` or is too long.
  static Result<ChannelPattern> wildcard(std::string_view text) {
    if (text.find('*') == std::string_view::npos) {
      return Error{Code::InvalidArgument,
                   "expected a pattern containing *, such as news/*; got \"" + std::string(text) + "\""};
    }
    return make(Kind::Wildcard, text);
  }

  /// Creates a pattern from a URI Template such as `https://example.com/books/{id}`. Each variable matches letters,
  /// digits, `-._~,` and percent escapes. Returns Code::InvalidArgument if `text` has no variable or is too long, and
  /// Code::Unsupported for the other forms of RFC 6570. The node can match those too: see uriTemplateName.
  static Result<ChannelPattern> uriTemplate(std::string_view text) { return make(Kind::Template, text); }

  /// Returns the encoded name of a URL pattern such as `https://example.com/books/:id`, or Code::InvalidArgument if
  /// `text` is too long. URL patterns are matched by the node; see Host::pattern.
  static Result<std::string> urlPatternName(std::string_view text) { return nameOf(Kind::Url, text); }
  /// Returns the URL pattern that `name` encodes, if any.
  static std::optional<std::string_view> urlPatternOf(std::string_view name) { return textOf(Kind::Url, name); }

  /// These two convert between an encoded name and any URI Template, such as `https://example.com/users/7/{?topic}`.
  static Result<std::string> uriTemplateName(std::string_view text) { return nameOf(Kind::Template, text); }
  static std::optional<std::string_view> uriTemplateOf(std::string_view name) { return textOf(Kind::Template, name); }

  /// Returns true if `name` is the encoded name of a pattern rather than the name of a channel.
  static bool isName(std::string_view name) { return name.starts_with(kEveryChannel); }
  /// Parses an encoded name. Returns Code::InvalidArgument or Code::Unsupported if `name()` cannot produce it, which
  /// includes the names of URL patterns.
  static Result<ChannelPattern> read(std::string_view name) {
    if (name == kEveryChannel) return make(Kind::Wildcard, "*");
    const auto kind = isName(name) ? name.substr(kEveryChannel.size(), 1) : std::string_view();
    if (kind != "*" && kind != "{") return Error{Code::InvalidArgument, "expected the name of a pattern"};
    return make(static_cast<Kind>(kind.front()), name.substr(kEveryChannel.size() + 1));
  }
  /// Like `read`, but `name` must have been returned by `name()`.
  static ChannelPattern named(std::string_view name) { return *read(name); }
  /// Returns the display form of `name`: the pattern's text, or the channel name unchanged.
  static std::string_view shown(std::string_view name) {
    if (name == kEveryChannel) return "*";
    return isName(name) ? name.substr(kEveryChannel.size() + 1) : name;
  }

  [[nodiscard]] std::string name() const { return text_ == "*" ? std::string(kEveryChannel) : *nameOf(kind_, text_); }

  /// Returns true if the whole channel name matches. Uses the first occurrence of each literal part and never
  /// backtracks: if a later occurrence would match, the next variable can absorb the text between the two.
  [[nodiscard]] bool matches(std::string_view channel) const {
    if (!channel.starts_with(fixed_.front())) return false;
    channel.remove_prefix(fixed_.front().size());
    for (std::size_t i = 1; i < fixed_.size(); ++i) {
      const bool last = i + 1 == fixed_.size();
      if (last && !channel.ends_with(fixed_[i])) return false;
      const auto end = last ? channel.size() - fixed_[i].size() : channel.find(fixed_[i]);
      if (end == std::string_view::npos || !isValue(channel.substr(0, end))) return false;
      channel.remove_prefix(end + fixed_[i].size());
    }
    return true;
  }

  /// Returns the prefix that all matching channels share, such as `news/` for `news/*/eu`. Subscribing with the pattern
  /// requires permission on all channels with this prefix.
  [[nodiscard]] const std::string& beginning() const { return fixed_.front(); }

 private:
  enum class Kind : char { Wildcard = '*', Template = '{', Url = ':' };

  explicit ChannelPattern(Kind kind, std::string_view text) : kind_(kind), text_(text) {}

  static Error tooLong() { return {Code::InvalidArgument, "expected a pattern of at most 2048 bytes"}; }

  static Result<std::string> nameOf(Kind kind, std::string_view text) {
    if (text.size() > kLongest) return tooLong();
    return std::string(kEveryChannel) + static_cast<char>(kind) + std::string(text);
  }

  static std::optional<std::string_view> textOf(Kind kind, std::string_view name) {
    if (!isName(name) || !name.substr(kEveryChannel.size()).starts_with(static_cast<char>(kind))) return std::nullopt;
    return name.substr(kEveryChannel.size() + 1);
  }

  static Result<ChannelPattern> make(Kind kind, std::string_view text) {
    if (text.size() > kLongest) return tooLong();
    ChannelPattern pattern(kind, text);
    const char opening = static_cast<char>(kind);
    for (auto open = text.find(opening); open != std::string_view::npos; open = text.find(opening)) {
      pattern.fixed_.emplace_back(text.substr(0, open));
      const auto close = kind == Kind::Wildcard ? open : endOfVariable(text, open);
      if (close == std::string_view::npos) {
        return Error{Code::Unsupported,
                     "\"" + pattern.text_ + "\": only simple template variables such as {id} are supported"};
      }
      text.remove_prefix(close + 1);
    }
    if (pattern.fixed_.empty()) {
      return Error{Code::InvalidArgument, "expected a variable such as {id}; got \"" + pattern.text_ + "\""};
    }
    pattern.fixed_.emplace_back(text);
    return pattern;
  }

  static bool isNamePart(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.';
  }

  static std::size_t endOfVariable(std::string_view text, std::size_t open) {
    const auto close = text.find('}', open);
    const auto variable = text.substr(open + 1, close - open - 1);
    const bool dots = variable.starts_with('.') || variable.ends_with('.') || variable.find("..") != variable.npos;
    const bool good =
        close != std::string_view::npos && !variable.empty() && !dots && std::ranges::all_of(variable, isNamePart);
    return good ? close : std::string_view::npos;
  }

  [[nodiscard]] bool isValue(std::string_view text) const {
    const auto may = [](char c) { return isNamePart(c) || c == '-' || c == '~' || c == '%' || c == ','; };
    return kind_ == Kind::Wildcard || std::ranges::all_of(text, may);
  }

  Kind kind_;
  std::string text_;
  std::vector<std::string> fixed_;  ///< the literal text before, between and after the variables
};

}  // namespace sse
