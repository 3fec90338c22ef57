#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sse/host.h"
#include "sse/result.h"
#include "sse/standing_warnings.h"
#include "transport/nats/jetstream.h"

namespace sse::nats {

/// Decides the size limit of the JetStream stream that stores current values, for NATS accounts that require one. Owned
/// by ValueStream. [control]
///
/// The limit is twice `latest.budget` plus 16 MiB, which leaves room for headers and removal markers. It is raised when
/// the budget is raised or the stream is nearly full. It is never lowered, because the server would then discard
/// values. A stream that has no limit is never given one.
class ValueCapacity {
 public:
  ValueCapacity(Host& host, std::string stream);
  ~ValueCapacity() { warnings_.clear(); }
  ValueCapacity(const ValueCapacity&) = delete;
  ValueCapacity& operator=(const ValueCapacity&) = delete;

  /// The limit that the stream should have at least.
  [[nodiscard]] std::uint64_t wanted() const;
  /// Records the stream's current size and limit. Returns a new limit if the caller should now try to raise it.
  [[nodiscard]] std::optional<std::uint64_t> update(const StreamState& stream);
  /// Warns that the server has rejected the new limit.
  void warnNotRaised(const Error& error);
  /// Returns Code::LimitReached if storing `bytes` more would bring the stream close to its limit. At the limit, older
  /// NATS servers discard the oldest message.
  [[nodiscard]] Result<void> checkRoom(std::uint64_t bytes) const;
  /// Explains why the stream could not be created with the limit `max_bytes`, which may be 0.
  [[nodiscard]] Error creationError(const Error& error, std::uint64_t max_bytes) const;
  /// Explains why a message could not be stored.
  [[nodiscard]] Error saveError(const std::string& reason) const;

 private:
  Host& host_;
  const std::string stream_;
  std::uint64_t budget_ = 512 << 20;  ///< the default of `latest.budget`, until the node reports it
  std::uint64_t bytes_ = 0;
  std::uint64_t max_bytes_ = 0;
  Clock::time_point retry_at_{};
  bool has_warned_ = false;
  StandingWarnings warnings_;
  Registration on_budget_;
};

}  // namespace sse::nats
