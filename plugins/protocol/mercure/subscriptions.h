#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/presence.h"
#include "sse/protocol.h"

namespace sse::mercure {

/// The path at which the hub lists its subscriptions. Each matcher and each subscription has its own path below it. A
/// subscription's path is also the topic of the events about that subscription.
inline constexpr std::string_view kSubscriptions = "/.well-known/mercure/subscriptions";

/// A topic or pattern that a subscriber has requested.
struct Matcher {
  std::string type;  ///< "exact" or "urlpattern", or empty for a `topic` parameter of Mercure 0
  std::string text;
};

/// Returns a new, unique subscriber ID. [any]
[[nodiscard]] std::string newSubscriber();

/// Returns the presence entry that represents a subscription while its stream is open. `payload` is JSON from the
/// subscriber's token, or empty. It is omitted if it does not fit into PresentClient::about. [any]
[[nodiscard]] PresentClient subscriptionOf(const Matcher& matcher, const std::string& subscriber,
                                           std::string_view payload);

/// Returns the private update which announces that a subscription has started or ended. [any]
[[nodiscard]] Publication updateOf(const PresentClient& subscription, bool active);

/// Returns the JSON document for `path`, which is at or below kSubscriptions, or nothing if there is no such
/// subscription. `known` lists the subscriptions whose paths start with `collectionOf(path)`. [any]
[[nodiscard]] std::optional<std::string> documentOf(std::string_view path, const std::vector<PresentClient>& known);

/// Returns `path` without its subscriber ID, which leaves the path of a matcher or kSubscriptions itself. [any]
[[nodiscard]] std::string_view collectionOf(std::string_view path);

/// A subscription's path contains its percent-encoded topic, so it can exceed the maximum length of a channel name. The
/// channel for its events then has a digest in place of each long path segment:
/// `/.well-known/mercure/subscriptions/exact/~3a7bd3e2360a3d29eea436fcfb7e44c735d117c4/urn%3Auuid%3A…`.

/// Returns the channel name for a topic, which is the topic itself except for long subscription paths. [any]
[[nodiscard]] std::string channelOf(std::string_view topic);

/// Rewrites a pattern for subscription paths so that it matches channel names with digests. This works if the pattern
/// contains each long segment in full or has a variable in its place. Other patterns are returned unchanged. [any]
[[nodiscard]] std::string withDigests(std::string_view pattern);

}  // namespace sse::mercure
