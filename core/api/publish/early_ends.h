#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "access/writer_quota.h"
#include "publish/appender.h"
#include "publish/writer.h"

namespace sse::api {

/// Holds requests to end a named run that has not begun yet. For example, a user presses "stop" while the backend is
/// still preparing its LLM call, and the run begins a second later on any node. This node sees the run in its journal
/// and ends it.
///
/// The client has already received 202, so a failed append is retried for as long as the run is in progress. Each
/// waiting request counts against `limits.writers_per_identity`. Owned by an event loop's GrowHandler, and used on that
/// loop.
class EarlyEnds {
 public:
  static constexpr Duration kBeginTimeout{30'000};
  static constexpr Duration kRetryDelay{250};

  struct End {
    std::string channel;
    std::string run;  ///< name of the run to end
    publish::EndRequest end_request;
    std::unique_ptr<access::WriterQuota::Place> place;  ///< counts against the writer quota while the End waits
  };

  explicit EarlyEnds(publish::Appender& appender) : appender_(appender) {}

  /// Ends the named run as soon as it begins. The request is dropped if the run does not begin within kBeginTimeout.
  /// With an event log, it is dropped only once this node has read the log up to that time. [loop]
  void add(End end);

 private:
  struct Pending {
    enum class State : std::uint8_t { Waiting, Appending, Stored };
    End end;
    Clock::time_point deadline;  ///< the run must begin by this time
    Clock::time_point retry_at = {};
    State state = State::Waiting;
  };

  void tick();
  /// Appends the entry that ends the run, if the run is in progress. Returns false if the request is finished.
  bool advance(Pending& pending);
  void append(Pending& pending, const channel::ChannelState& found);
  /// Returns true if the deadline has passed and the journal has every run that began before it.
  bool hasExpired(const Pending& pending);
  void catchUp();

  publish::Appender& appender_;
  std::list<Pending> pending_;      ///< the front element is checked next; one that is Appending is never removed
  Clock::time_point caught_up_to_;  ///< the journal has everything that the event log had at this time
  Clock::time_point catch_up_at_;   ///< earliest time for the next catch-up; the maximum while one is running
  Registration ticker_;
};

}  // namespace sse::api
