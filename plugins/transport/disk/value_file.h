#pragma once

#include <SQLiteCpp/Database.h>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "sse/values.h"
#include "transport/disk/scrubber.h"

namespace sse::disk {

/// The saved copy of the current values. It is a separate database, because a table in the event database would count
/// toward the size limit for events. The file is opened on demand, and reopened after each failure. Only the node that
/// has locked the EventFile may use it. Every call blocks. [worker]
class ValueFile {
 public:
  explicit ValueFile(std::string path) : path_(std::move(path)) {}

  Result<CopyAnswered> answer(const CopyWanted& wanted);
  Result<CopyAnswered> answer(const CopyOffered& offered);

  /// Whether the files may still contain the bytes of a removed value, which `scrub` overwrites. Does not block. [any]
  [[nodiscard]] bool needsScrub() const { return needs_scrub_; }
  /// Works for a few milliseconds on removing such values from the files. Returns true if it should be called again
  /// soon.
  Result<bool> scrub();

 private:
  template <typename Work>
  Result<CopyAnswered> serve(Work work);
  template <typename Work>
  auto attempt(Work work) -> Result<decltype(work())>;
  void open();
  void close();
  void updateNeedsScrub();
  [[nodiscard]] std::string state();

  const std::string path_;
  std::mutex request_mutex_;  ///< held during a request, so that a retry of a slow request fails instead of waiting
  std::mutex mutex_;          ///< protects the following fields
  std::unique_ptr<SQLite::Database> database_;
  std::unique_ptr<Scrubber> scrubber_;
  bool needs_new_pass_ = false;  ///< a value may have been removed since the Scrubber last began a pass over the file
  std::atomic<bool> needs_scrub_ = false;
};

}  // namespace sse::disk
