#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "api/export/scan.h"
#include "api/node.h"
#include "sse/bus.h"
#include "sse/channel_pattern.h"

namespace sse::api {

/// The exports and channel searches in progress on this node. A client fetches one page per request, and a scan
/// advances only during such a request, so no output accumulates for a slow client. The scanning itself runs on a
/// worker thread.
///
/// The client requests the next page with a cursor of the form `EPOCH.SCAN_ID.PAGE_NUMBER`, which is valid for one
/// successful request. This object is owned by the running node, outlives the node's threads, and is used on the
/// control thread.
class Scans {
 public:
  static constexpr std::size_t kMaxScans = 4;
  static constexpr Duration kIdleTimeout{60'000};  ///< a scan is discarded after this long without a request
  /// A page ends after the step that reaches one of these limits, so that no proxy times out while a scan finds little
  /// to return.
  static constexpr std::size_t kPageBytes = 1 << 20;
  static constexpr Duration kPageTime{1'000};

  /// Reads a page of the event log with all kinds of entries, and calls `done` on the control thread.
  using ReadLog =
      std::function<void(std::uint64_t after, std::uint64_t until, std::function<void(const Scan::LogPage&)> done)>;
  struct Parts {
    Node& node;
    Bus& bus;
    Loop& control;
    Metrics& metrics;
    ReadLog read_log;  ///< called only if the transport has an event log
    Duration idle_timeout = kIdleTimeout;
  };
  struct Query {
    std::optional<ChannelPattern> pattern;  ///< the channels to list, or nullopt for a full export
    std::string cursor;                     ///< empty to start a new scan
  };
  struct Page {
    std::string text;
    std::string cursor;  ///< cursor for the next page; empty if this is the last page
    Scan::Status status;
    bool values_incomplete = false;  ///< this node has evidence that current values are stale or missing
    bool values_uncertain = false;   ///< they may be, because the storage has crashed or failed over
  };
  using Done = std::function<void(Result<Page>)>;

  /// Create it before the transport starts. [control]
  explicit Scans(Parts parts);

  /// Produces a page, and calls `done` on the control thread. After Code::Unavailable and Code::LimitReached, the same
  /// query may be retried. Code::NotFound means that the cursor belongs to another node. [any]
  void read(Query query, Done done);

 private:
  struct Session {
    std::shared_ptr<Scan> scan;  ///< shared with the worker during a step
    std::string pattern;         ///< channel pattern that the client was authorized for; empty for an export
    base::Places::Place place;   ///< reserves room in the workers' queue
    std::uint64_t pages = 0;     ///< number of pages returned so far
    std::string text = {};       ///< output collected for the next page
    Done done = {};              ///< set while a request is in progress
    Clock::time_point deadline = {};
    Registration idle = {};
  };

  Result<std::uint64_t> start(const Query& query);
  Result<std::uint64_t> find(const Query& query);
  void fetch(std::uint64_t id);
  void advance(std::uint64_t id, Scan::LogPage page);
  void onAdvanced(std::uint64_t id, const Result<void>& outcome, const std::string& text);
  void respond(std::uint64_t id, const Result<void>& outcome);
  void discard(std::uint64_t id);
  [[nodiscard]] std::string cursorOf(std::uint64_t id, std::uint64_t page) const;

  const Parts parts_;
  const std::string epoch_;
  Gauge& running_;
  Counter& rejected_;
  std::map<std::uint64_t, Session> sessions_;
  bool is_syncing_ = false;
  bool values_differ_ = false;
  bool has_warned_of_values_ = false;
  Registration on_sync_;
  Registration on_warning_;
};

}  // namespace sse::api
