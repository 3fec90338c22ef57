#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "replica/value_loader.h"
#include "replica/value_rewriter.h"
#include "sse/log.h"

namespace sse::replica {

/// Keeps a saved copy of the current values in the transport's storage, so that they survive eviction from the event
/// log. It loads the node's in-memory *table* of values from the copy when necessary, and otherwise saves the table's
/// changes once per second. Every node does this, and the transport lets only one of several concurrent saves succeed.
/// Owned by OrderedLog, which creates one only if a channel group has `latest` enabled. [control]
///
/// Invariant: every value can be rebuilt from the copy, which has one row per channel, plus the log's events after the
/// event number up to which the copy is complete (CopyState::saved).
///
/// Two rules protect acknowledged values when storage fails. While the copy cannot be written, the node rejects further
/// changes. If the copy loses changes that this node's table has, the node rewrites the copy instead of reloading it.
class SavedValues {
 public:
  struct Parts {
    channel::Journal& journal;
    LogPages& pages;
    CatchUps& catch_ups;
    Bus& bus;
    Loop& control;
    Logger& log;
    Metrics& metrics;
    bool alone;  ///< no other node uses this event log
    std::function<std::uint64_t()> random;
  };
  explicit SavedValues(const Parts& parts);

  /// Starts loading the table. Calls `tried` when the first attempt has succeeded or failed. A failed load is retried
  /// in the background.
  void start(std::function<void()> tried);
  /// Calls `done` when all changes now in the journal are saved, or after `limit` has passed without progress. Calls it
  /// immediately if the table is not loaded.
  void flush(Duration limit, std::function<void()> done);

 private:
  void step();
  void stepAfter(Duration pause);
  void onLoaded(const Result<CopyState>& state);
  void onState(const CopyState& state);
  void reload();
  void onRewritten(const Result<ValueRewriter::Outcome>& outcome);
  void save(CopyState state);
  void noteSaved(std::uint64_t upto);
  void rest();
  void noteWorking();
  void fail(const Error& error);
  void setLagging(bool lags);
  void limitFlush(Duration limit);
  void endFlush();
  void warnIncomplete(const std::string& why);

  const Parts parts_;
  channel::CurrentValues& values_;
  Counter& failed_ =
      parts_.metrics.counter("sse_log_values_failed_total", "failed attempts to save or load current values");
  Counter& incomplete_ =
      parts_.metrics.counter("sse_log_values_incomplete_total", "times that value changes were found to be lost");
  Counter& rewritten_ = parts_.metrics.counter(
      "sse_log_values_rewritten_total", "times that this node replaced an incomplete saved copy with its own values");
  ValueCopy copy_;
  ValueLoader loader_;
  ValueRewriter rewriter_;
  std::function<void()> tried_;
  /// The copy's metadata when it was last consistent with the table, or nullopt if the table needs loading.
  std::optional<CopyState> known_;
  bool has_new_epoch_ = false;  ///< the table must be reloaded as soon as its changes are saved
  std::optional<Clock::time_point> failing_since_;
  std::uint64_t saved_ = 0;   ///< event number up to which the copy was complete when last checked
  std::uint64_t budget_ = 0;  ///< the memory limit for values that was last reported to the transport
  bool lags_ = true;          ///< the transport was last notified that the copy lags behind the log
  std::string problem_;       ///< the error last logged, or empty if there is none
  Registration timer_;        ///< schedules `step`; inactive while a load, save or rewrite is in progress
  struct {
    std::function<void()> done;  ///< null if no flush is in progress
    std::uint64_t upto = 0;
    Registration limit;
  } flush_;
};

}  // namespace sse::replica
