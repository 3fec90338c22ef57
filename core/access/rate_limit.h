#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "access/user_rate.h"
#include "match/pattern.h"

namespace sse::access {

/// `limits.publish_rate`: a token bucket for each publisher, which holds the events of one second. Shared by all loops,
/// one mutex. Full buckets are dropped, so that there are only as many as active publishers.
class RateLimit {
 public:
  explicit RateLimit(std::uint64_t per_second = 0) : per_second_(per_second) {}

  /// Names of publishers: of an identity, or of an address. Addresses of one /64 of IPv6 have the same name. The name
  /// of an identity is never that of an address. [any]
  static std::string identity(std::string_view name) { return "=" + std::string(name); }
  static std::string address(std::string_view numeric);

  /// From now on; 0: no limit. [any]
  void set(std::uint64_t per_second) { per_second_.store(per_second, std::memory_order_relaxed); }

  /// Takes `events` tokens; false if there are not enough. A batch with more events than a bucket holds passes when the
  /// bucket is full, and leaves a debt: else it would be refused for ever. [any]
  bool take(std::string_view who, std::uint64_t events, std::int64_t now_us);
  /// The whole seconds after which `take` would succeed, if nothing else is taken meanwhile; at least 1. [any]
  [[nodiscard]] std::uint64_t wait(std::string_view who, std::uint64_t events, std::int64_t now_us);
  [[nodiscard]] std::uint64_t perSecond() const { return per_second_.load(std::memory_order_relaxed); }

 private:
  struct Bucket {
    double tokens = 0;
    std::int64_t at_us = 0;
  };
  [[nodiscard]] double tokens(const Bucket& bucket, std::int64_t now_us) const;
  void forgetQuiet(std::int64_t now_us);

  std::atomic<std::uint64_t> per_second_;
  std::mutex mutex_;
  std::unordered_map<std::string, Bucket> buckets_;
  std::int64_t swept_us_ = 0;
};

/// `channels[].publish_rate`: how many events a second each channel of a group takes, from all publishers together on
/// this node. Shared by all loops.
class ChannelRates {
 public:
  /// Why a publish has to wait.
  struct Refusal {
    std::string text;
    std::string seconds;  ///< after which it may pass
  };

  /// One rate for each of `groups`; 0: no limit. Before the first request.
  void set(match::PatternList groups, const std::vector<std::uint64_t>& per_second) {
    const bool any = std::ranges::any_of(per_second, [](std::uint64_t rate) { return rate > 0; });
    if (!any) return;
    groups_ = std::move(groups);
    for (const auto rate : per_second) limits_.emplace_back(rate);
  }

  /// Counts an event for the channel; a refusal if it takes no more now. Events for all (no name) do not count. [any]
  std::optional<Refusal> take(std::string_view channel, std::int64_t now_us) {
    if (limits_.empty() || channel.empty()) return std::nullopt;
    const auto group = groups_.find(channel);
    if (group == groups_.size() || limits_[group].take(channel, 1, now_us)) return std::nullopt;
    const auto seconds = std::to_string(limits_[group].wait(channel, 1, now_us));
    const auto most = std::to_string(limits_[group].perSecond());
    return Refusal{"rate: the channel accepts at most " + most +
                       " events per second (channels[].publish_rate); retry in " + seconds + " s",
                   seconds};
  }

 private:
  match::PatternList groups_;
  std::deque<RateLimit> limits_;
};

/// How many publishes a second the node takes.
struct PublishRates {
  RateLimit of_publisher;
  UserRate of_user;
  ChannelRates of_channel;
};

}  // namespace sse::access
