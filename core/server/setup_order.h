#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "server/exchange.h"
#include "sse/loop.h"

namespace sse::server {

/// Decides which new connection is read next: for its TLS handshake, or for its first request. Owned by an HttpServer,
/// and holds each connection at most once. [loop]
///
/// Connections that have begun come first, which keeps few handshakes in memory. The others are served in the order of
/// their arrival, unless they are a crowd. Backends then get every other turn, and the rest alternate between the
/// oldest and the newest. A client that arrives after a crowd is therefore served at once, and nobody waits forever.
class SetupOrder {
 public:
  enum class Group : std::uint8_t { Begun, Backend, Other };
  struct Entry {
    ConnectionId id;
    Clock::time_point since;
  };
  /// Clients that keep sending a few bytes must not keep new ones out.
  static constexpr int kMaxBegunInARow = 8;
  /// More new connections than this are a crowd. So are fewer, if they are so expensive that one has waited too long.
  static constexpr std::size_t kCrowd = 32;
  static constexpr Duration kCrowdWait{20};

  void add(Group group, const Entry& entry);
  /// Removes and returns the next connection. The order must not be empty.
  Entry take(Clock::time_point now);
  [[nodiscard]] bool empty() const { return begun_.empty() && backends_.empty() && others_.empty(); }

 private:
  [[nodiscard]] bool isBehind(Clock::time_point now) const;

  std::deque<Entry> begun_;
  std::deque<Entry> backends_;
  std::deque<Entry> others_;
  int begun_in_a_row_ = 0;
  bool took_backend_ = false;
  bool took_newest_ = false;
};

}  // namespace sse::server
