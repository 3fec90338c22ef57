#pragma once

#include <cstdint>
#include <memory>

#include "channel/entry.h"
#include "channel/expiry.h"
#include "sse/event.h"
#include "sse/result.h"

namespace sse::channel {

/// An event on its way into the journal, and what became of it.
struct Submission {
  enum class Outcome : std::uint8_t {
    Appended,
    Repeated,     ///< its idempotency key is known: `identity` is the first one's
    Conflict,     ///< its idempotency key is known from an event with another content
    Unconfirmed,  ///< it is published, but peers were to confirm that and have not: see `problem`
    Refused,      ///< see `problem`; without one, there is no room for another channel
  };
  EntryRef entry;
  Outcome outcome = Outcome::Refused;
  Identity identity{};
  /// Why a log outside refused it. Code::AlreadyExists: its channel has ended, or its mark does not count.
  std::shared_ptr<const Error> problem = {};
  /// Checked as late as possible: under the journal's lock, or when the event is passed to a transport's event log.
  Expiry expiry = {};

  /// Whether the publisher may rely on it.
  [[nodiscard]] bool accepted() const { return outcome == Outcome::Appended || outcome == Outcome::Repeated; }
  /// Whether it was rejected because of its `expiry`.
  [[nodiscard]] bool hasExpired() const { return problem && (problem == deadlineError() || problem == pauseError()); }
  /// Whether its channel has ended, or its mark does not count.
  [[nodiscard]] bool isLeftOut() const { return problem && problem->code == Code::AlreadyExists; }
};

}  // namespace sse::channel
