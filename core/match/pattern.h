#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/channel_pattern.h"
#include "sse/result.h"

namespace sse::match {

/// A channel pattern of any kind: a ChannelPattern, a URL pattern or a URI Template. Immutable. [any]
///
/// URL patterns treat a channel name as a URL, which may be relative to `https://localhost/`. For example,
/// `/news/:region` matches the channel `/news/eu`. The name must also start with the pattern's literal prefix, so
/// `news/:region` matches `news/eu` but not `/news/eu`.
class Pattern {
 public:
  /// Returns Code::InvalidArgument if `text` is too long or not a URL pattern. For Code::Unsupported, see UrlPattern.
  static Result<Pattern> url(std::string_view text);
  /// Returns Code::InvalidArgument if `text` is too long or not a URI Template with a variable.
  static Result<Pattern> uriTemplate(std::string_view text);
  /// Parses an encoded name, the form in which a pattern appears in a list of channels; see ChannelPattern.
  static Result<Pattern> read(std::string_view name);
  /// Like `read`, for a name that came from `name()` and is therefore valid.
  static Pattern named(std::string_view name) { return *read(name); }

  [[nodiscard]] const std::string& name() const { return name_; }
  /// Returns the prefix that all matching channels share. A subscriber needs permission on all channels with this
  /// prefix.
  [[nodiscard]] const std::string& beginning() const { return beginning_; }
  [[nodiscard]] bool matches(std::string_view channel) const;
  /// Returns true if the pattern may contain a user-supplied regular expression, which can take a millisecond to match
  /// a long name.
  [[nodiscard]] bool mayBeSlow() const { return may_be_slow_; }

 private:
  using Fits = std::function<bool(std::string_view channel)>;
  Pattern(std::string name, std::string beginning, Fits fits)
      : name_(std::move(name)),
        beginning_(std::move(beginning)),
        fits_(std::move(fits)),
        may_be_slow_(name_.find('(') != std::string::npos) {}
  explicit Pattern(const ChannelPattern& pattern)
      : name_(pattern.name()),
        beginning_(pattern.beginning()),
        fits_([pattern](std::string_view channel) { return pattern.matches(channel); }) {}

  std::string name_;
  std::string beginning_;
  Fits fits_;
  bool may_be_slow_ = false;
};

/// An ordered list of channel names and patterns such as `prices/*`, in which the first match takes precedence.
/// Immutable. [any]
class PatternList {
 public:
  PatternList() = default;

  explicit PatternList(const std::vector<std::string>& texts) {
    for (const auto& text : texts) {
      auto pattern = ChannelPattern::wildcard(text);
      items_.push_back({text, pattern ? std::optional(*std::move(pattern)) : std::nullopt});
    }
  }

  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] const std::string& text(std::size_t index) const { return items_[index].text; }

  /// Returns the index of the first item that matches `channel`, or `size()` if there is none.
  [[nodiscard]] std::size_t find(std::string_view channel) const {
    const auto found = std::ranges::find_if(items_, [channel](const Item& item) { return item.fits(channel); });
    return static_cast<std::size_t>(found - items_.begin());
  }

  /// Returns the index of the first item that matches every channel with the prefix `beginning`, or `size()` if there
  /// is none. For example, `prices/*` matches all channels that start with `prices/eu`.
  [[nodiscard]] std::size_t findForAll(std::string_view beginning) const {
    const auto found = std::ranges::find_if(
        items_, [beginning](const Item& item) { return item.text.ends_with('*') && item.fits(beginning); });
    return static_cast<std::size_t>(found - items_.begin());
  }

 private:
  struct Item {
    std::string text;
    std::optional<ChannelPattern> pattern;  ///< nullopt if `text` is a plain channel name

    [[nodiscard]] bool fits(std::string_view channel) const {
      return pattern ? pattern->matches(channel) : text == channel;
    }
  };

  std::vector<Item> items_;
};

}  // namespace sse::match
