#pragma once

#include <string>
#include <string_view>

namespace sse::mercure {

/// The path of the hub.
inline constexpr std::string_view kHub = "/.well-known/mercure";
/// Maximum length of a topic, in bytes. Topics are used as channel names.
inline constexpr std::size_t kLongestTopic = 256;

/// Whether `text` is valid UTF-8 without control or invisible characters (Unicode category Cf). This is required of
/// topics and update types. [any]
[[nodiscard]] bool isVisible(std::string_view text);

/// Returns why `topic` cannot be published to, or an empty string if it can. [any]
[[nodiscard]] std::string topicProblem(std::string_view topic);

/// Whether the topic names a path at or below the hub's, once a client has resolved it against the hub's URL. Only the
/// hub itself publishes there. Example: `https://other/.well-known/%6Dercure/x`. [any]
[[nodiscard]] bool isReserved(std::string_view topic);

}  // namespace sse::mercure
