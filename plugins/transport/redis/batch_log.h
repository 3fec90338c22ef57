#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "sse/host.h"
#include "sse/messages.h"
#include "transport/redis/batch_index.h"
#include "transport/redis/batch_store.h"
#include "transport/redis/eraser.h"
#include "transport/redis/layout.h"

namespace sse::redis {

/// The part of a log that is stored in batches (see batch.h), accessed through one Session. It serves pages of older
/// events, maintains the channel index, and erases the events of deleted channels. Destroying it ends the background
/// work. Owned by the plugin. [control]
class BatchLog {
 public:
  /// The result of one step of a request: a page, or the request that remains.
  struct Step {
    OlderEventsRead page;
    std::optional<OlderEventsWanted> remainder = {};
  };

  /// The caller will add the events after number `after` to `index()` as it reads them.
  BatchLog(Host& host, const RedisConfig& config, const std::shared_ptr<Session>& session, const Tag& log,
           const Layout& layout, std::uint64_t after);
  ~BatchLog() { store_->close(); }
  BatchLog(const BatchLog&) = delete;
  BatchLog& operator=(const BatchLog&) = delete;

  [[nodiscard]] BatchIndex& index() { return *index_; }
  /// Call it after each poll of the log's status. It retries background work that has failed.
  void maintain(std::uint64_t evicted, bool has_pending_deletions);

  /// Whether the next step of a request reads batches. Otherwise it reads the individual stream entries that were
  /// stored before the log switched to batches.
  [[nodiscard]] bool serves(const OlderEventsWanted& wanted) const;
  /// Performs the next step of a request, and calls `done` once. With `only_small`, a large page is not read, and the
  /// request is returned in Step::remainder.
  void read(const OlderEventsWanted& wanted, bool only_small, std::function<void(Step step)> done);

 private:
  const std::uint64_t boundary_;
  const std::shared_ptr<BatchStore> store_;
  const std::shared_ptr<BatchIndex> index_;
  const std::shared_ptr<Eraser> eraser_;
};

}  // namespace sse::redis
