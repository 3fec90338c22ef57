#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <string>
#include <unordered_set>
#include <utility>

#include "archive/export_file.h"
#include "archive/to_entries.h"
#include "publish/appender.h"
#include "sse/result.h"
#include "sse/transport.h"

namespace sse::archive {

/// What an import needs from a node that has started but does not serve yet. `waiting_for` runs on the control thread.
struct ImportTarget {
  publish::Appender& appender;  ///< the control thread's appender
  Guarantees guarantees;
  /// Returns what the node is still waiting for before it knows the cluster's content, or an empty string.
  std::function<std::string()> waiting_for;
};

/// Writes a verified export file into an empty cluster. It runs on the main thread, where it blocks, and converts the
/// next batch while the control thread appends the previous one.
///
/// Invariant: from its first write until it has succeeded, the cluster holds a marker that keeps nodes from serving.
/// See ImportGate.
class Importer {
 public:
  struct Settings {
    bool keeps_ids = false;        ///< keep the publishers' own event IDs
    bool allows_eviction = false;  ///< import a history that is larger than the target's storage
    /// Called regularly with the number of records that have been read. An error stops the import.
    std::function<Result<void>(std::uint64_t records)> progress;
  };
  struct Report {
    /// Events written, including the chunks of runs and the values that the history did not already set.
    std::uint64_t events = 0;
    std::uint64_t incompatible_events = 0;  ///< events skipped because their channel accepts only current values
    bool has_evicted = false;               ///< the target's limits have evicted some of the imported events
  };

  Importer(ImportTarget target, ExportFile& file, Settings settings)
      : target_(std::move(target)), file_(file), settings_(std::move(settings)) {}

  /// Waits for the target, and checks that it is empty and can hold the file. Writes nothing. Returns
  /// Code::InvalidArgument if the target is unsuitable, and Code::Unavailable if it cannot be reached.
  Result<void> check();
  /// Writes the file. Requires a successful `check`. After an error, the target must be emptied.
  Result<Report> write();

 private:
  [[nodiscard]] Result<void> checkEmpty() const;
  [[nodiscard]] Result<void> checkFeatures() const;
  [[nodiscard]] Result<void> checkCapacity() const;
  /// Calls `problem` on the control thread until it returns an empty string. Fails with its text after a timeout.
  Result<void> waitUntilClear(const std::function<std::string()>& problem);
  Result<void> writeRecords();
  Result<void> add(EntryConverter::Entries& entries);
  /// Waits for the previous batch, then starts appending `batch_` and `last`.
  Result<void> send(channel::EntryRef last);
  Result<void> awaitBatch();
  [[nodiscard]] Result<bool> hasEvicted() const;
  [[nodiscard]] channel::Journal& journal() const { return target_.appender.shared().journal; }

  const ImportTarget target_;
  ExportFile& file_;
  const Settings settings_;
  Report report_;
  std::uint64_t records_ = 0;
  std::uint64_t first_position_ = 0;  ///< journal position of the import's first marker
  publish::Submissions batch_;
  std::size_t batch_bytes_ = 0;
  std::unordered_set<std::string> runs_started_;  ///< the channels in which `batch_` starts a run
  std::future<Result<void>> in_flight_;
};

}  // namespace sse::archive
