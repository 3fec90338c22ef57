#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/messages.h"
#include "transport/redis/config.h"
#include "transport/redis/event_texts.h"
#include "transport/redis/layout.h"
#include "transport/redis/notices.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Follows the log, and publishes every event on the bus in the order of their numbers. If this node needs presence
/// updates or lookups from its peers, it also reads their Redis stream; see Notices. Owned by the plugin. [control]
class Feed {
 public:
  struct Callbacks {
    std::function<void(const StoredEvent& entry)> entry;  ///< called for each entry, before its events are published
    /// Called before `events` are published. They include all new events of the log up to the number `upto`.
    std::function<void(const PeerEvents& events, std::uint64_t upto)> read;
    std::function<void(std::uint64_t upto)> delivered;  ///< the events up to this number have been published
    std::function<void()> current;                      ///< the feed has caught up after `follow`
    std::function<void()> changed;  ///< the log's epoch or layout has changed, and the feed waits for `follow`
  };

  Feed(Host& host, const RedisConfig& config, Callbacks callbacks);
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  /// Switches to another log, whose events are wanted after number `after`.
  void enter(const Tag& log, std::uint64_t after);
  /// Continues reading via `session` from where the feed stopped. Reads do not block for new events until the feed has
  /// caught up with the number `upto`.
  void follow(std::shared_ptr<Session> session, Layout layout, std::uint64_t upto);

  [[nodiscard]] const Tag& log() const { return log_; }
  [[nodiscard]] const Layout& layout() const { return layout_; }
  /// Every event up to this number has been published on the bus or reported as lost.
  [[nodiscard]] std::uint64_t reached() const { return reached_; }
  /// The newest event that was read from this log, or 0.
  [[nodiscard]] std::uint64_t newest() const { return newest_; }

 private:
  /// The replies to one read. The published events point into them.
  struct Replies {
    Result<Reply> streams = Reply();
    Result<Reply> next_batch = Reply();
    Reply other_batches = {};
    std::vector<StoredEvent> entries = {};
    std::uint64_t lost = 0;
  };
  using Read = std::shared_ptr<Replies>;

  [[nodiscard]] Connection::Done inThisRound(std::function<void(const Reply& reply)> then);
  [[nodiscard]] std::string batchKey(std::uint64_t first) const;
  void read();
  void onEntries(const Read& replies, const redisReply& head);
  void readBatches(const Read& replies);
  void checkEviction(const Read& replies);
  void finishRead(const Read& replies);
  std::pair<std::size_t, std::size_t> deliver(const Read& replies);

  Host& host_;
  const RedisConfig& config_;
  const Callbacks callbacks_;
  Notices notices_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  Layout layout_;
  std::uint64_t reached_ = 0;
  std::uint64_t newest_ = 0;
  std::uint64_t upto_ = 0;
  bool current_ = false;
  std::size_t count_ = 0;    ///< entries to request
  std::uint64_t round_ = 0;  ///< incremented by `follow`, after which earlier replies are ignored
  Registration pause_;
  Lifetime alive_;
};

}  // namespace sse::redis
