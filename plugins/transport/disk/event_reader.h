#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sse/event.h"
#include "sse/result.h"
#include "transport/disk/channel_index.h"

namespace sse::disk {

struct Page {
  EventBatch batch;        ///< the events, in ascending order of their numbers
  std::uint64_t upto = 0;  ///< no event up to this number is missing from the page
  std::uint64_t lost = 0;  ///< events up to this number may have been deleted by retention
};

/// Reads the database while an EventFile writes it. Every call blocks, so use it on a worker thread, one call at a
/// time. sqlite.h lists the errors.
class EventReader {
 public:
  /// `tag` and `index` are those of the EventFile.
  static Result<std::shared_ptr<EventReader>> open(const std::string& path, const Tag& tag,
                                                   std::shared_ptr<ChannelIndex> index);
  ~EventReader();
  EventReader(const EventReader&) = delete;
  EventReader& operator=(const EventReader&) = delete;

  /// Up to `limit` events of all channels after number `after`. The page's `upto` is `after` if there are no more.
  Result<Page> read(std::uint64_t after, std::size_t limit);
  /// Returns up to `limit` events of `channels`, including broadcasts, after number `after` and up to `until`. The page
  /// may end early, and may even be empty, but its `upto` always advances.
  Result<Page> read(const std::vector<std::string>& channels, std::uint64_t after, std::uint64_t until,
                    std::size_t limit);
  /// Finds the last `count` events of `channels`, including broadcasts, up to number `until`. Returns the number just
  /// before the oldest of them, or 0 if there are fewer than `count`.
  Result<std::uint64_t> beforeLast(const std::vector<std::string>& channels, std::uint64_t until, std::size_t count);

 private:
  struct Database;
  EventReader(std::string path, const Tag& tag);

  const std::string path_;
  const Tag tag_;
  std::unique_ptr<Database> database_;
};

}  // namespace sse::disk
