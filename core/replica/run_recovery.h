#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "channel/journal.h"
#include "replica/fair_queue.h"
#include "replica/log_pages.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"

namespace sse::replica {

/// Rebuilds the run state of a channel from the event log and passes it to the journal. This is needed when a run may
/// have begun before the point at which this node started reading the log. Owned by OrderedLog. [control]
///
/// The journal *skips* a channel's marks while it lacks the state to validate them. Recovery starts when that happens,
/// when a request needs the state, or when the log gets a new epoch while a run has readers. A channel is read once,
/// however many callers are waiting, and the journal keeps the result for as long as it keeps the channel. Even a
/// channel without runs costs one read of the log (a *page*; see log_pages.h), because only its events show that it has
/// none. Recovery fails if a page does not arrive in time.
///
/// Subscribers take turns to start recoveries. A recovery that has started is completed even if they disconnect, so
/// that their retries find the result.
///
/// Events that arrive during recovery are buffered, so that a busy writer cannot outpace it. For example, the journal
/// is at 500 when recovery starts. Chunks 501 to 520 arrive while the events up to 500 are being read, and are
/// validated after the last page.
class RunRecovery {
 public:
  using Done = std::function<void(bool known)>;
  /// Maximum bytes of events buffered during one recovery. Beyond that, the events are read from the log instead.
  static constexpr std::size_t kMaxBufferedBytes = 4 << 20;
  /// Maximum number of background recoveries in progress. It leaves most of LogPages::kMaxInFlight to requests.
  static constexpr std::size_t kMaxInBackground = 8;
  /// Limits for subscribers. A request counts once for each channel that it needs.
  static constexpr FairQueue::Limits kSubscriberLimits{.running = 256, .waiting = 200'000};
  static constexpr Duration kMaxWait{10'000};  ///< for a subscriber's turn
  /// Requests that bypass the queue, such as publishes, fail while this many recoveries are in progress.
  static constexpr std::size_t kMaxRunning = 65'536;
  static constexpr std::size_t kMaxCallers = 200'000;  ///< maximum number of callers that may join one recovery

  RunRecovery(channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control, Metrics& metrics);

  /// Starts recovering `channel`, or joins a recovery in progress. Calls `done` once, with false if the log is
  /// currently unreadable, a limit is reached or the requester has left. `done` may be null if the node is the
  /// requester.
  void add(const std::string& channel, Done done, const channel::Requester& requester = {});
  /// Returns the number of recoveries that are waiting for their turn. [any]
  [[nodiscard]] std::int64_t queued() const { return queue_.length(); }
  /// Queues a recovery that no request waits for, and retries it until it succeeds.
  void addInBackground(const std::string& channel);
  /// Passes `page` to `done` as soon as the journal knows which of its marks are accepted, recovering channels first if
  /// necessary. Passes a failed page if a recovery fails.
  void whenValidated(LogPages::Page page, std::function<void(LogPages::Page)> done);

 private:
  struct Recovery {
    channel::RecoveredState found;
    std::size_t max_rejected_ranges = 0;
    std::uint64_t until = 0;         ///< pages are read up to this position
    bool has_missed_events = false;  ///< since the last chunk, the log has evicted events before this node read them
    bool has_marks = false;          ///< a mark, possibly a rejected one, was read since the last deletion
    bool is_outdated = false;        ///< a hole has arrived since the recovery began, so it must start over
    std::vector<channel::EntryRef> meanwhile;
    std::size_t meanwhile_bytes = 0;
    std::vector<Done> waiting;
    channel::Requester reader;           ///< the user whose turns the reads take
    std::optional<FairQueue::Key> lane;  ///< set if the recovery occupies a slot of `queue_`

    void add(const channel::EntryRef& entry);
  };

  void enqueue(const std::string& channel, Done done, const channel::Requester& requester);
  /// Starts a recovery, which also serves all callers that are queued for `channel`.
  Recovery& begin(const std::string& channel, channel::Requester reader);
  void onEvents(const PeerEvents& message);
  void keep(std::string_view channel, const EventView& event);
  void readAfter(const std::string& channel, std::uint64_t after);
  void startOver(const std::string& channel);
  void onPage(const std::string& channel, const LogPages::Page& page);
  void finish(const std::string& channel, bool known);
  void startBackground();

  channel::Journal& journal_;
  LogPages& pages_;
  Loop& control_;
  FairQueue queue_;
  std::map<std::pair<std::string, std::uint64_t>, Done> queued_;  ///< the callers in `queue_`, by channel and ticket
  std::uint64_t last_ticket_ = 0;
  /// Replaces a subscriber's Requester::interest once its recovery has started.
  const std::shared_ptr<const void> interest_ = std::make_shared<bool>();
  std::map<std::string, Recovery, std::less<>> running_;
  std::set<std::string> failed_;  ///< channels with skipped marks whose recovery failed and will be retried
  Registration retry_;
  std::deque<std::string> background_;  ///< channels from `addInBackground` that wait for their turn
  std::size_t running_in_background_ = 0;
  Registration background_retry_;
  const Registration on_events_;
};

}  // namespace sse::replica
