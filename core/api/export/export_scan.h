#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "api/export/log_cursor.h"
#include "api/export/run_filter.h"
#include "api/export/scan.h"
#include "api/export/snapshot.h"
#include "archive/file_format.h"
#include "channel/journal.h"

namespace sse::api {

/// Produces an export file: the history that exists when the scan starts, and then the current values.
///
/// An event log hides a channel's events as soon as the channel is deleted, so a deletion during the scan would leave
/// only the first part of that channel in the file. The scan therefore also reads what was appended meanwhile, and
/// writes a record for each deletion that it finds there. Deletions from before the start leave no trace in the file.
///
/// A full log evicts its oldest events, which is where the scan starts. If eviction overtakes the scan, the scan writes
/// a gap record for all channels and continues with the oldest remaining event.
class ExportScan final : public Scan {
 public:
  ExportScan(channel::Journal& journal, std::string node_version);

  [[nodiscard]] Need need() const override;
  [[nodiscard]] Result<void> advance(const LogPage& page, std::string& out) override;
  [[nodiscard]] Status status() const override;

 private:
  enum class Phase : std::uint8_t { Start, History, HistoryRead, Deletions, Values, Finished };

  Result<void> step(const LogPage& page, std::string& out);
  void start(std::string& out);
  void writeSnapshot(std::string& out);
  Result<void> writeLogPage(const LogPage& page, std::string& out);
  void skipEvicted(std::uint64_t after, std::uint64_t upto, std::string& out);
  void writeEntry(const channel::Entry& entry, std::string& out);
  void writeDeletion(const channel::Entry& entry, std::string& out);
  void countStream(const channel::Entry& edit);
  Result<void> collectValues();
  void writeValues(std::string& out);

  channel::Journal& journal_;
  const std::string node_version_;
  Phase phase_ = Phase::Start;
  archive::Checksum checksum_;
  std::optional<LogCursor> log_;                    ///< set from Phase::History on
  std::optional<HistorySnapshot> snapshot_;         ///< set with `log_`, but only without an event log
  std::optional<RunFilter> runs_{journal_.runs()};  ///< always set; replaced after an eviction
  std::uint64_t first_written_ = 0;            ///< position of the first record of the history; 0 until there is one
  std::uint64_t history_end_ = 0;              ///< the journal's newest position when the scan started
  std::optional<std::uint64_t> evicted_;       ///< number of unread positions evicted; set by the first gap record
  bool ends_with_gap_ = false;                 ///< no history has been written since the last eviction
  std::unordered_set<std::uint64_t> streams_;  ///< hashes of the names of the Durable Streams in the log
  std::vector<channel::EntryRef> values_;      ///< current values still to be written, newest first
};

}  // namespace sse::api
