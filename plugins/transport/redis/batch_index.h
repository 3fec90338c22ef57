#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "shared/log_index/log_index.h"
#include "sse/host.h"
#include "transport/redis/batch_store.h"
#include "transport/redis/layout.h"

namespace sse::redis {

/// The metrics of the index. They outlive each BatchIndex. [any]
struct IndexMetrics {
  explicit IndexMetrics(Metrics& metrics);
  Gauge& bytes;
  Gauge& blocks;
  Gauge& condensed;
  Counter& repairs;
};

/// Maintains the index that finds a channel's events among the batches (see batch.h) of one log. The index is stored in
/// Redis as *blocks*, each of which covers a range of `span` event numbers. Only a block's table of contents, its
/// *directory*, is kept in memory (see log_index/block.h). In the background, this class loads the directories, stores
/// a block whenever Feed has read all of its events, and rebuilds missing or damaged blocks from the log.
///
/// The index only makes reads cheaper: a range that it does not cover is scanned. It therefore needs no time to start,
/// and a background step that fails is simply retried after the plugin's next poll of the log's status.
///
/// It is valid for one session, because another server may have different events and blocks. Its pending calls keep it
/// alive. Owned by BatchLog. [control]
class BatchIndex : public std::enable_shared_from_this<BatchIndex> {
 public:
  /// `add` will receive the events after number `after`.
  BatchIndex(Host& host, std::shared_ptr<const BatchStore> store, const Layout& layout, std::uint64_t span,
             std::uint64_t after);

  /// Indexes the events that Feed has read. They must include all new events of the log up to the number `upto`.
  void add(std::span<const EventView> events, std::uint64_t upto);
  /// Forgets the events up to `evicted`, which the log has dropped.
  void trim(std::uint64_t evicted);
  void limitMemory(std::size_t bytes) { index_.limitMemory(bytes); }
  /// Starts the background work, or retries it after a failure.
  void resume();

  /// Passes `done` a request for BatchStore::read that covers the first part of `query`. That read may also return
  /// events of other channels.
  void find(const log_index::Query& query, std::function<void(Result<BatchRead> read)> done);
  /// Whether the batches may contain an event of `channel`.
  [[nodiscard]] bool mayContain(std::string_view channel) const;

  [[nodiscard]] const log_index::LogIndex& index() const { return index_; }
  /// Queries find nothing up to this number, so callers must report that range as evicted.
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }
  /// Whether the stored blocks have been loaded.
  [[nodiscard]] bool isLoaded() const { return listed_ && unloaded_.empty(); }

 private:
  using Step = std::function<void(const redisReply& reply)>;

  void work();
  void callIndex(const std::vector<std::string>& words, Step then);
  void list();
  void load(std::uint64_t name);
  void loaded(std::uint64_t name, std::string_view bytes);
  void store(log_index::Block block);
  void rebuild(log_index::Range missing);
  void reportDamage(std::uint64_t name);
  void updateMetrics();

  Host& host_;
  const std::shared_ptr<const BatchStore> store_;
  const std::uint64_t span_;
  IndexMetrics metrics_;
  log_index::LogIndex index_;
  std::uint64_t evicted_ = 0;
  bool listed_ = false;
  std::deque<std::uint64_t> unloaded_;              ///< stored blocks whose directories are still to be read
  std::deque<std::uint64_t> damaged_;               ///< stored blocks that are still to be deleted
  std::optional<log_index::BlockBuilder> rebuilt_;  ///< the part of a missing range that has been scanned
  bool busy_ = false;                               ///< a background step is in flight
  bool failed_ = false;                             ///< the last background step has failed
};

}  // namespace sse::redis
