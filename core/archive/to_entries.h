#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "archive/inventory.h"
#include "archive/record.h"
#include "channel/entry.h"
#include "channel/runs/mark.h"

namespace sse::archive {

/// Converts the records of a verified file to the journal entries that recreate its content in an empty cluster. It
/// does no I/O, and is used by one thread.
///
/// A finished run becomes a new run with a single writer. A gap becomes a stored `gap` event in each channel that has
/// events before it, because an event log has no way to store a lost range. A value is written only if the imported
/// history has not already produced it.
class EntryConverter {
 public:
  struct Settings {
    bool keeps_ids = false;  ///< keep the publishers' own event IDs
    bool has_gaps = true;    ///< the file has Gap records; false saves the memory needed to convert them
    /// Returns true if the channel is in a group with `latest`.
    std::function<bool(std::string_view channel)> has_value;
    /// Time since the export. It is added to the end time of runs without a `ttl`, so that the time spent in the file
    /// does not count toward their retention.
    std::int64_t file_age_ms = 0;
  };
  using Entries = std::vector<channel::EntryRef>;

  /// `inventory` must describe the whole file, and outlive this object.
  EntryConverter(const Inventory& inventory, Settings settings)
      : inventory_(inventory), settings_(std::move(settings)) {}

  /// Appends the entries for the file's next record to `out`.
  void add(Record record, Entries& out);
  /// Appends a removal for each value that the history has set but the file's values lack. Call it after the last
  /// record.
  void finish(Entries& out);

  /// Returns how many events were skipped because their channel now has `latest` enabled and they cannot be current
  /// values, such as chunks of runs and events with several channels.
  [[nodiscard]] std::uint64_t incompatibleEvents() const { return incompatible_events_; }

 private:
  [[nodiscard]] bool suitsValueGroups(const Record& record) const;
  void addEvent(const Record& record, Entries& out);
  void addValue(const Record& record, Entries& out);
  void addGap(const std::string& channel, Entries& out);
  void addStepOfRun(const Record& record, Entries& out);

  const Inventory& inventory_;
  const Settings settings_;
  std::uint64_t number_ = 0;
  std::uint64_t last_run_ = 0;
  std::uint64_t incompatible_events_ = 0;
  std::uint64_t kept_ids_ = 0;
  std::unordered_map<std::string, channel::WriterMark> open_runs_;  ///< the newest mark of each open run, by channel
  /// A hash of each value that the history has set, until the file's value for that channel has been read.
  std::unordered_map<std::string, std::size_t> value_hashes_;
  /// Channels that have had events since their last gap. The empty name stands for broadcasts.
  std::unordered_set<std::string> written_since_gap_;
  /// For each channel, how many events with a publisher's ID had been written (`kept_ids_`) at its last gap.
  std::unordered_map<std::string, std::uint64_t> kept_ids_at_gap_;
};

}  // namespace sse::archive
