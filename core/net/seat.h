#pragma once

#include <cstdint>

#include "sse/loop.h"

namespace sse::net {

class Admission;

/// Tracks what a connection may be used for, from `accept` until it closes or becomes a stream. Owned by the
/// connection, and movable. [loop]
///
/// A full node still accepts a few connections into its *reserve*, because only a request shows whether the client is
/// a subscriber, the backend, a peer or a probe. Such a connection is closed after one response, unless it is admitted
/// as a stream or a publisher.
///
/// A connection is *unfinished* until its first request head has arrived, or as long as it is in the reserve. It may be
/// closed to make room for another if it is overdue.
class Seat {
 public:
  /// An unfinished connection is overdue after this much silence, which includes its time in the accept queue.
  static constexpr Duration kMaxSilence{500};
  /// It is also overdue at this age, so that sending a byte now and then does not keep it open.
  static constexpr Duration kMaxAge{3'000};

  /// Why a stream is not admitted.
  enum class Shortage : std::uint8_t { None, Connections, Memory };

  /// Creates the seat of a connection whose stream has ended. No limit applies if `admission` is null.
  explicit Seat(Admission* admission = nullptr) : state_{.admission = admission, .has_subscribed = true} {}
  /// `is_over_limit` is true if the connection exceeds `limits.connections`.
  Seat(Admission& admission, bool is_over_limit, Clock::time_point now);
  Seat(Seat&& other) noexcept;
  Seat& operator=(Seat&& other) noexcept;
  Seat(const Seat&) = delete;
  Seat& operator=(const Seat&) = delete;
  ~Seat() { finish(); }

  [[nodiscard]] bool isUnfinished() const { return state_.is_unfinished; }
  [[nodiscard]] bool isInReserve() const { return state_.is_in_reserve; }
  /// Returns true if the connection has published. It is then the last to be closed when it is idle.
  [[nodiscard]] bool isPublisher() const { return state_.is_publisher; }
  /// Returns true if the connection has been admitted for a stream or a publisher.
  [[nodiscard]] bool isAdmitted() const { return state_.is_publisher || state_.has_subscribed; }
  /// Returns true if the connection exceeds `limits.connections`.
  [[nodiscard]] bool isOverLimit() const { return state_.is_over_limit; }
  [[nodiscard]] bool isOverdue(int fd, Clock::time_point now) const;

  /// Excludes the time for which the connection has waited for the node from its age.
  void excuse(Clock::duration waited) { state_.accepted_at += waited; }
  /// Call this when a request head is complete.
  void noteHead() {
    if (state_.is_unfinished && !state_.is_in_reserve) finish();
  }
  /// Decides whether the connection may carry another stream or poll.
  [[nodiscard]] Shortage admitStream();
  /// Returns true if the connection may stay open for a publisher. Half of the reserve is available for those.
  [[nodiscard]] bool admitPublisher();

 private:
  struct State {
    Admission* admission = nullptr;
    Clock::time_point accepted_at = {};
    bool is_unfinished = false;
    bool is_in_reserve = false;
    bool is_over_limit = false;
    bool is_publisher = false;
    bool has_subscribed = false;
  };

  void finish();

  State state_;
};

}  // namespace sse::net
