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

/// The part of a log that is stored in batches, as one session sees it. It serves pages of older events, and runs the
/// index and the erasure of deleted channels. Destroying it ends the background work. Owned by the plugin. [control]
class BatchLog {
 public:
  /// The result of one step of a request: a page, or the request that remains.
  struct Step {
    OlderEventsRead page;
    std::optional<OlderEventsWanted> remainder = {};
  };

  /// The feed will bring the events after number `after`.
  BatchLog(Host& host, const RedisConfig& config, const std::shared_ptr<Session>& session, const Tag& log,
           const Layout& layout, std::uint64_t after);
  ~BatchLog() { store_->close(); }
  BatchLog(const BatchLog&) = delete;
  BatchLog& operator=(const BatchLog&) = delete;

  [[nodiscard]] BatchIndex& index() { return *index_; }
  /// Call it after each poll. It retries background work that has failed.
  void maintain(std::uint64_t evicted, bool has_pending_deletions);

  /// Whether the next step of a request concerns batches, and not the older entries before them.
  [[nodiscard]] bool serves(const OlderEventsWanted& wanted) const;
  /// Performs that step, and calls `done` once. With `only_small`, a large page remains to be requested again.
  void read(const OlderEventsWanted& wanted, bool only_small, std::function<void(Step step)> done);

 private:
  const std::uint64_t boundary_;
  const std::shared_ptr<BatchStore> store_;
  const std::shared_ptr<BatchIndex> index_;
  const std::shared_ptr<Eraser> eraser_;
};

}  // namespace sse::redis
