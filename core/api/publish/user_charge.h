#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "access/user_rate.h"
#include "api/node.h"
#include "channel/entry.h"
#include "sse/loop.h"
#include "sse/result.h"

namespace sse::api {

/// What one request, or one event of a run, has been charged against `limits.user_rate`. The charge rises as the node
/// learns more: the body is charged before it is parsed and filtered, and the stored size afterward. Nothing is
/// refunded, so an invalid event counts too. Used on the request's event loop.
class UserCharge {
 public:
  /// The number of bytes that count as one event.
  static constexpr std::size_t kUnit = 1024;

  /// Dependencies, which must outlive this object.
  struct Parts {
    access::UserRate& rate;
    ApiMetrics& counters;
    const Loop& loop;
  };
  struct Rejection {
    Error error;          ///< Code::TooLarge if the cost exceeds the burst, and otherwise Code::LimitReached
    std::string seconds;  ///< for Code::LimitReached: the value of Retry-After
  };

  /// `user` is a name as access::RateLimit encodes it.
  UserCharge(const Parts& parts, std::string user) : parts_(parts), user_(std::move(user)) {}

  /// Returns how many events `bytes` count as, which is at least one.
  [[nodiscard]] static std::uint64_t costOf(std::size_t bytes);
  /// Returns the cost of storing `entry`, which takes room in the history of each of its channels.
  [[nodiscard]] static std::uint64_t costOf(const channel::Entry& entry);

  /// Raises the charge to `cost`, unless it is already that high. A rejection leaves it unchanged.
  [[nodiscard]] std::optional<Rejection> raiseTo(std::uint64_t cost);
  /// Starts the charge for the next event of a run.
  void restart();

  [[nodiscard]] std::uint64_t burst() const { return burst_; }
  /// Returns the size of the longest text that is within the burst even if it consists of line breaks.
  [[nodiscard]] std::size_t maxText() const;

 private:
  const Parts parts_;
  const std::string user_;
  const std::uint64_t burst_ = std::max<std::uint64_t>(1, parts_.rate.burst());  ///< when the request began
  std::uint64_t paid_ = 0;
  bool has_waited_ = false;  ///< the metric counts an event once, however often its writer retries
};

}  // namespace sse::api
