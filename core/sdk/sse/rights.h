#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "sse/auth.h"
#include "sse/event.h"
#include "sse/result.h"

namespace sse {

/// Whether `pattern` means `channel`: an exact name, `*` or `prefix*`, in which `{sub}` stands for the identity. A
/// pattern with `{sub}` matches nothing for nobody. An identity is compared as it is: a `*` in it is a letter. A
/// `channel` that begins with kEveryChannel stands for all that begin with the rest: the pattern has to mean them all.
/// [any]
inline bool matchesPattern(std::string_view pattern, std::string_view channel, std::string_view identity) {
  constexpr std::string_view kPlaceholder = "{sub}";
  const auto skip = [&channel](std::string_view expected) {
    if (!channel.starts_with(expected)) return false;
    channel.remove_prefix(expected.size());
    return true;
  };
  const bool prefix = pattern.ends_with('*');
  if (channel.starts_with(kEveryChannel)) {
    if (!prefix) return false;
    channel.remove_prefix(kEveryChannel.size());
  }
  if (prefix) pattern.remove_suffix(1);
  for (auto at = pattern.find(kPlaceholder); at != std::string_view::npos; at = pattern.find(kPlaceholder)) {
    if (identity.empty() || !skip(pattern.substr(0, at)) || !skip(identity)) return false;
    pattern.remove_prefix(at + kPlaceholder.size());
  }
  return skip(pattern) && (prefix || channel.empty());
}

/// Why no right allows this, for people: `no pattern of "publish" fits the channel "news"`. No channels stand for all
/// of them. [any]
inline std::string missingRight(Action action, std::span<const std::string_view> channels) {
  const std::string list = action == Action::Publish     ? "\"publish\""
                           : action == Action::Subscribe ? "\"subscribe\""
                           : action == Action::End       ? "\"publish\" or \"end\""
                                                         : "\"admin\"";
  if (channels.empty()) return list + " does not contain \"*\", which this request requires";
  if (channels.size() > 1) return "no pattern in " + list + " matches all of the channels";
  auto name = channels.front();
  const bool many = name.starts_with(kEveryChannel);
  if (many) name.remove_prefix(kEveryChannel.size());
  return "no pattern in " + list + " matches the channel \"" + std::string(name) + (many ? "*\"" : "\"");
}

/// Why `pattern` does not mean what its writer may think; null: no such reason is seen. [any]
inline const char* mistakeIn(std::string_view pattern, std::string_view identity) {
  if (pattern.find('*') < pattern.size() - 1) return "* is a wildcard only at the end of a pattern";
  for (auto at = pattern.find('{'); at != std::string_view::npos; at = pattern.find('{', at + 1)) {
    if (!pattern.substr(at).starts_with("{sub}"))
      return "only {sub} is substituted; write other values into the pattern literally";
    if (identity.empty()) return "{sub} matches nothing, because the credentials have no identity (the sub claim)";
  }
  return nullptr;
}

/// The name that a member of a credential holds: text, or a whole number of at most 64 bits, as the ids of most users
/// are. 7 means "7". Nothing for any other value: 7.0 is no name. [any]
inline std::optional<std::string> nameFrom(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.is_number_integer()) return value.dump();
  return std::nullopt;
}

/// What credentials allow: patterns of channels for each action. For auth plugins. [any]
struct Rights {
  std::vector<std::string> publish;
  std::vector<std::string> subscribe;
  std::vector<std::string> admin;
  std::vector<std::string> end = {};  ///< channels that may be ended besides those of `publish`
  std::string misnamed = {};  ///< a member that was not read and lists patterns, such as `read`; empty: there is none

  /// The patterns of a list such as `["news", 7]`; nothing for any other value.
  static std::optional<std::vector<std::string>> patternsFrom(const nlohmann::json& list) {
    if (!list.is_array()) return std::nullopt;
    std::vector<std::string> patterns;
    for (const auto& item : list) {
      auto pattern = nameFrom(item);
      if (!pattern) return std::nullopt;
      patterns.push_back(*std::move(pattern));
    }
    return patterns;
  }

  /// From an object with a list of patterns for each action, all of them optional; other members are not looked at.
  /// An `end` that is no list of patterns gives no right and is no error: in older credentials it may be a time.
  static Result<Rights> read(const nlohmann::json& object) {
    if (!object.is_object()) return Error{Code::InvalidArgument, "expected an object"};
    Rights rights;
    for (const auto& [name, patterns] :
         {std::pair{"publish", &rights.publish}, {"subscribe", &rights.subscribe}, {"admin", &rights.admin}}) {
      const auto list = object.find(name);
      if (list == object.end()) continue;
      auto found = patternsFrom(*list);
      if (!found) return Error{Code::InvalidArgument, std::string(name) + ": expected a list of patterns"};
      *patterns = *std::move(found);
    }
    if (const auto list = object.find("end"); list != object.end()) {
      rights.end = patternsFrom(*list).value_or(std::vector<std::string>());
    }
    for (const char* name : {"read", "write", "sub", "pub", "subscriptions", "channels", "Subscribe", "Publish"}) {
      if (object.contains(name) && object[name].is_array()) rights.misnamed = name;
    }
    return rights;
  }

  /// Estimates the memory that the patterns use outside this object, for a cache with a limit in bytes.
  [[nodiscard]] std::size_t heapBytes() const {
    constexpr std::size_t kAllocationOverhead = 16;
    std::size_t bytes = 0;
    for (const auto* patterns : {&publish, &subscribe, &admin, &end}) {
      bytes += patterns->capacity() * sizeof(std::string);
      for (const auto& pattern : *patterns) bytes += pattern.size() + kAllocationOverhead;
    }
    return bytes;
  }

  /// Whether each of `channels` matches a pattern of the action; no channels stand for all of them and need `*`.
  /// For Action::End the patterns of `publish` count, too.
  [[nodiscard]] bool allows(Action action, std::span<const std::string_view> channels,
                            std::string_view identity) const {
    const auto& patterns = action == Action::Subscribe ? subscribe : action == Action::Admin ? admin : publish;
    const auto has = [&](const auto& fits) {
      return std::any_of(patterns.begin(), patterns.end(), fits) ||
             (action == Action::End && std::any_of(end.begin(), end.end(), fits));
    };
    if (channels.empty()) return has([](const std::string& pattern) { return pattern == "*"; });
    return std::all_of(channels.begin(), channels.end(), [&](std::string_view channel) {
      return has([&](const std::string& pattern) { return matchesPattern(pattern, channel, identity); });
    });
  }
  /// Why `allows` says no: `missingRight` of the first of `channels` that it refuses, and a usual mistake if there is
  /// one.
  [[nodiscard]] std::string missing(Action action, std::span<const std::string_view> channels,
                                    std::string_view identity) const {
    const auto refused = std::find_if(channels.begin(), channels.end(), [&](const std::string_view& channel) {
      return !allows(action, {&channel, 1}, identity);
    });
    return missingRight(action, refused == channels.end() ? channels : std::span(&*refused, 1)) +
           mistake(action, identity);
  }
  /// A usual mistake in the patterns for `action`, as the end of a text; empty: none is seen.
  [[nodiscard]] std::string mistake(Action action, std::string_view identity) const {
    const auto& patterns = action == Action::Subscribe ? subscribe : action == Action::Admin ? admin : publish;
    if (patterns.empty() && !misnamed.empty()) {
      return "; \"" + misnamed + R"(" is ignored; the permissions are named "subscribe" and "publish")";
    }
    for (const auto& pattern : patterns) {
      if (const char* what = mistakeIn(pattern, identity)) return "; in \"" + pattern + "\", " + what;
    }
    return "";
  }
};

}  // namespace sse
