#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "shared/postgres/connection.h"
#include "sse/bus.h"

namespace sse::postgres {

/// An SQL expression that identifies a running server: its start time, in Unix microseconds.
constexpr std::string_view kServerIdentity = "(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";

/// Names the server whose outbox rows are being published. The postgres input sends it before it publishes rows, and
/// again with 0 when they all have an outcome. Only the postgres transport subscribes to it.
struct OutboxServerChanged {
  static constexpr std::string_view kTopic = "postgres.outbox_server/1";
  std::int64_t server = 0;  ///< a value of kServerIdentity, or 0 if no row is being published
};

/// Ensures that an outbox row is stored in the event log of the server that it was read from. The input deletes the row
/// only on that server too, so a replica that has the deletion also has the event.
///
/// Without the fence, an event that is queued during a failover could be stored although its transaction was lost. A
/// row of the new server could also be deleted after only the old server has stored its event.
///
/// Owned by the postgres transport while it is started. [control]
class OutboxFence {
 public:
  explicit OutboxFence(Bus& bus);
  OutboxFence(const OutboxFence&) = delete;
  OutboxFence& operator=(const OutboxFence&) = delete;

  /// Returns a statement that fails on any other server, or nothing if no outbox row is being published. Run it in each
  /// transaction that appends an input's events.
  [[nodiscard]] std::optional<Statement> check() const;
  /// Returns true for that statement's error. The input's events must then be rejected with Code::Unavailable.
  [[nodiscard]] static bool isViolation(const SqlError& error);

 private:
  std::int64_t server_ = 0;
  Registration subscription_;
};

}  // namespace sse::postgres
