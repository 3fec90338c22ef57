#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "channel/older_events.h"
#include "channel/position_names.h"
#include "replica/fair_queue.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::replica {

/// Reads events from the transport's event log when they are no longer in this node's memory. Each read returns a
/// *page*: the first events of the requested range, as many as the transport chooses. Owned by OrderedLog. Public
/// functions may be called from any thread; the work is done on the control thread.
///
/// Transports do not support patterns, so a stream that subscribes to a pattern has to scan the events of all channels.
/// Streams with the same pattern share that scan. For example, one stream has scanned events 1 to 90,000 for `rare/*`.
/// The next stream that starts at 1 receives the cached matches immediately, and continues from 90,000.
///
/// Transports leave out the events of deleted channels. If a channel is deleted while a page with its events is in
/// flight, the page is requested again.
///
/// A read may wait for its timeout in the queue, and then for the same time again at the transport. With one deadline
/// for both, an overloaded node would send each read just before it expires, and none would succeed.
class LogPages {
 public:
  using Wanted = channel::OlderEvents::Wanted;
  using Page = channel::OlderEvents::Page;
  /// Maximum number of page requests in flight, or fewer after `limitBytes`. Further requests are queued.
  static constexpr std::size_t kMaxInFlight = 64;
  /// However little memory there is, one slow read must not block all others.
  static constexpr std::size_t kMinInFlight = 2;
  /// About the largest page that a transport returns. The size is unknown in advance, so each read counts this much.
  static constexpr std::size_t kPageBytes = 1 << 20;
  /// Maximum number of queued reads. A stream has at most one.
  static constexpr std::size_t kMaxQueued = 200'000;
  /// An open stream may wait longer in the queue than an unanswered request, because it receives heartbeats.
  static constexpr Duration kMaxStreamWait{60'000};
  static constexpr std::size_t kMaxSharing = 4'096;  ///< maximum number of streams that share one page request
  static constexpr Duration kTimeout{15'000};
  static constexpr Duration kShortTimeout{1'000};    ///< timeout when the stream can start without the result
  static constexpr Duration kCatchUpTimeout{5'000};  ///< timeout for `newest`, and when a request waits for a page
  /// A position that no log reaches. It is also the highest number that Redis can count to.
  static constexpr std::uint64_t kNever = std::uint64_t{1} << 53;
  static constexpr std::size_t kMaxSearches = 64;  ///< maximum number of cached scans; the oldest is evicted first
  static constexpr std::size_t kMaxSearchBytes = 1 << 20;  ///< maximum bytes of events that one scan caches
  static constexpr Duration kSearchLifetime{60'000};       ///< all cached scans expire this long after the last page

  /// `names` must outlive this object.
  LogPages(const channel::PositionNames& names, Bus& bus, Loop& control, Metrics& metrics);

  struct MemoryLimits {
    std::size_t reads = 0;  ///< bytes for the pages that are in flight or charged
    std::size_t scans = 0;  ///< bytes for all cached scans
  };
  /// Lowers the number of reads in flight and of cached scans, for a node with little memory. [control]
  void limitBytes(MemoryLimits limits);
  /// Counts `page` toward MemoryLimits::reads until all its copies are gone, so that pages cannot pile up in front of a
  /// busy event loop. A charged page must not wait for another read, or outlive the control loop. [control]
  void charge(Page& page);

  using FindHole = std::function<std::optional<std::uint64_t>(std::uint64_t position)>;
  /// Sets the function that returns the position of the hole that reports a position as lost. A read whose range ends
  /// there is extended to that hole, because transports would report everything before it as evicted. [control]
  void useHoles(FindHole find) { find_hole_ = std::move(find); }

  /// Reads one page of the channels and range in `wanted`. Calls `done` on the control thread, with a failed page if
  /// the read is dropped from the queue or the transport does not respond in time. [any]
  void read(Wanted wanted, std::function<void(Page)> done) {
    add({.wanted = std::move(wanted), .done = {std::move(done)}, .max_wait = kMaxStreamWait});
  }
  /// Like `read`, but for a recovery, which the requests of several users may be waiting for. [any]
  void readForRecovery(Wanted wanted, std::function<void(Page)> done) {
    add({.wanted = std::move(wanted),
         .done = {std::move(done)},
         .timeout = kCatchUpTimeout,
         .priority = Priority::Shared});
  }
  /// Like `read`, but reads a page of everything in the log between two positions, including deletions and lost
  /// ranges. [any]
  void readAll(std::uint64_t after, std::uint64_t until, std::function<void(const Page&)> done) {
    Wanted wanted{{std::string(kEveryChannel)}, after, until};
    add({.wanted = std::move(wanted), .done = {std::move(done)}, .unfiltered = true, .max_wait = kMaxStreamWait});
  }
  /// Reports the position just before the last `count` events of `channels`, or nullopt if the log cannot be queried.
  /// `head` is the journal's newest position. [any]
  void beforeLast(std::vector<std::string> channels, std::size_t count, std::uint64_t head,
                  std::function<void(std::optional<std::uint64_t> position)> done, channel::Requester requester);
  /// Reports the position of the log's newest event, or a position up to `head` if the log has nothing after `head`.
  /// Reports nullopt if the log cannot be queried now. The cost does not depend on how far the journal lags, because
  /// the events in between are not read. [any]
  void newest(std::uint64_t head, std::function<void(std::optional<std::uint64_t> position)> done);
  /// Like `newest`, but for monitoring: it always takes one query, and may overlook the first event of a new log. [any]
  void probe(std::uint64_t head, std::function<void(std::optional<std::uint64_t> position)> done);
  /// Reports the position up to which the log has evicted its events, which is at least `known` and at most `head`.
  /// Reports `known` if the log cannot be queried now. [any]
  void begins(std::uint64_t known, std::uint64_t head, std::function<void(std::uint64_t position)> done);
  /// Reports whether the log has events at or after `position`. Also reports true if it cannot be queried now. [any]
  void reaches(std::uint64_t position, std::function<void(bool reaches)> done, channel::Requester requester = {});
  /// Reports whether the log still has every event after `position`, or nullopt if it cannot be queried now. [any]
  void keepsAfter(std::uint64_t position, std::function<void(std::optional<bool> keeps)> done,
                  channel::Requester requester);
  /// Returns the number of reads that are waiting for their turn. [any]
  [[nodiscard]] std::int64_t queued() const { return queue_.length(); }

 private:
  using Done = std::function<void(const Page&)>;
  using Priority = FairQueue::Priority;
  struct Request {
    Wanted wanted;  ///< as requested; if it has patterns, all channels are read from the transport
    std::vector<Done> done;
    std::size_t last = 0;  ///< if above 0, read no events, but find the position before the last `last` events
    Duration timeout = kTimeout;
    bool unfiltered = false;                ///< include events that a pattern subscription would not receive
    bool counted = true;                    ///< include this request in the page metrics
    std::optional<Duration> max_wait = {};  ///< in the queue; by default `timeout`
    Priority priority = Priority::Normal;
    FairQueue::Key lane = {};
    Clock::time_point sent_at = {};
    Registration timer = {};
  };
  /// The cached result of scanning the log for `channels`, from position `after` (exclusive) to `found.upto`.
  struct Search {
    std::vector<std::string> channels;
    std::uint64_t after = 0;
    Page found;
    std::size_t bytes = 0;
  };

  /// A channel that was deleted while the requests up to `last_ticket` were in flight.
  struct Deletion {
    std::string channel;
    std::uint64_t number = 0;
    std::uint64_t last_ticket = 0;
  };

  void updateMaxInFlight();
  void noteDeletions(const PeerEvents& message);
  /// Removes the deletions that no request in flight precedes.
  void forgetDeletions();
  [[nodiscard]] bool hasDeletedEvents(const OlderEventsRead& page) const;
  void add(Request request);
  void enqueue(const std::shared_ptr<Request>& request);
  /// Returns true if a cached scan or a request in flight serves `request`, so that the transport need not be
  /// queried for it.
  bool share(Request& request);
  void remember(const Wanted& wanted, const Page& page);
  void evictSearches();
  void send(Request request);
  void onPage(const OlderEventsRead& message);
  void complete(std::uint64_t ticket, const Page& page);

  const channel::PositionNames& names_;
  Bus& bus_;
  Loop& control_;
  Counter& pages_;
  Counter& failed_;
  Histogram& durations_;
  FindHole find_hole_ = [](std::uint64_t) { return std::nullopt; };
  std::uint64_t last_ticket_ = 0;
  FairQueue queue_;
  std::map<std::uint64_t, Request> in_flight_;  ///< by ticket (a sequential request ID)
  std::list<Search> searches_;                  ///< newest first
  std::deque<Deletion> deletions_;              ///< oldest first; each is kept for at most kTimeout
  /// By the last entry of the page, because streams that share a scan receive the same entries.
  std::map<const channel::Entry*, std::weak_ptr<void>> charges_;
  std::size_t charged_bytes_ = 0;
  std::size_t max_pages_ = kMaxInFlight;  ///< in flight and charged together
  std::size_t max_scan_bytes_ = SIZE_MAX;
  Registration forget_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::replica
