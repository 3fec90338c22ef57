#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "sse/event.h"
#include "sse/loop.h"

namespace sse::relay {

/// Decides which peers a brief wait covers. A peer becomes *overdue* when it leaves one of this node's events
/// unacknowledged for kTimeout. It is *healthy* again once it has all events, or acknowledges a new one in time. A peer
/// that hangs or lags constantly therefore delays publishers only once.
///
/// Owned by Progress; lives on the control thread.
class PeerHealth {
 public:
  static constexpr Duration kTimeout{500};

  struct Report {
    std::uint64_t position = 0;                 ///< all healthy peers have this node's events up to here
    std::optional<Clock::time_point> deadline;  ///< when the next healthy peer can become overdue
  };

  /// Records for the next `update` that `peer` has acknowledged `position`. Of several calls, the lowest applies.
  void note(const Tag& peer, std::uint64_t position);
  /// Evaluates the peers that were noted since the last call, and forgets all others. `newest` is the position of this
  /// node's newest event. No publisher waits for the events up to `confirmed`, so a peer that lacks only those is
  /// healthy.
  [[nodiscard]] Report update(std::uint64_t confirmed, std::uint64_t newest, Clock::time_point now);

 private:
  struct Peer {
    std::optional<std::uint64_t> noted;
    std::uint64_t target = 0;  ///< the position that the peer must acknowledge by `deadline`
    Clock::time_point deadline;
    bool is_overdue = false;
  };

  std::map<Tag, Peer> peers_;
};

}  // namespace sse::relay
