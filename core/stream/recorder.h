#pragma once

#include <cstddef>
#include <map>
#include <string_view>
#include <vector>

#include "sse/metrics.h"
#include "stream/closed_streams.h"
#include "stream/stream_record.h"

namespace sse::stream {

class Session;
class Streamer;

/// Records what an operator needs to explain a missed event: where each user's streams started and ended, their gaps,
/// and why they closed. It keeps nothing for a stream that has neither an identity nor a chosen client ID. Owned by its
/// Streamer, and used only on its loop.
class Recorder {
 public:
  /// `budget` is stream.lookup_budget.
  Recorder(const Streamer& owner, Metrics& metrics, std::size_t budget);

  void setBudget(std::size_t budget);
  /// The stream starts after `id`.
  static void noteOpened(Session& session, std::string_view id);
  /// The stream was sent `lines`, which contain one gap for each channel that a single loss affects.
  void noteGaps(const Session& session, std::string_view lines);
  /// Call this before Session::close.
  void noteClosing(const Session& session, CloseReason reason);

  [[nodiscard]] StreamRecord describe(const Session& session) const;
  /// Appends the closed streams of an identity or a chosen client ID to `streams`.
  void appendClosed(std::vector<ClosedStream>& streams, std::string_view user) const;

 private:
  const Streamer& owner_;
  std::map<std::string_view, Counter*> gaps_;  ///< by reason
  ClosedStreams of_identities_;
  ClosedStreams of_clients_;  ///< separate from the identities, because anybody can invent client IDs
};

}  // namespace sse::stream
