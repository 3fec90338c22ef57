#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sse/host.h"
#include "sse/log_status.h"
#include "sse/messages.h"
#include "sse/standing_warnings.h"
#include "sse/transport.h"
#include "transport/redis/config.h"
#include "transport/redis/layout.h"
#include "transport/redis/master_resolver.h"
#include "transport/redis/session.h"

namespace sse::redis {

class Appender;
class BatchLog;
class Feed;
class Pages;
class ValueHash;

/// Keeps the events of all nodes in one log in Redis, which numbers them. Connects, polls the log's status once a
/// second, and lets Feed, Appender and Pages use it. Lives on the control thread.
class Redis final : public Transport {
 public:
  Redis();
  ~Redis() override;
  Result<void> configure(Host& host, std::string_view settings_json) override;
  Result<void> start() override;
  void stop() override;
  Result<void> reload(std::string_view settings_json) override;
  [[nodiscard]] Guarantees guarantees() const override {
    return {.ordered = true,
            .durable = true,
            .log = true,
            .several = true,
            .restricted = true,
            .presence = true,
            .marks = true,
            .max_age = config_ ? config_->max_age : Duration(),
            .max_bytes = config_ ? config_->max_bytes : 0,
            .values = true};
  }
  /// The node is ready once it has read the newest events. A later outage must not remove it from its load balancer,
  /// because streams stay open. Only a log in a newer format makes it unready again.
  [[nodiscard]] Readiness ready() const override;

 private:
  /// The reply of lua/poll.lua. A *poll* is one call of that script.
  struct LogStatus {
    Tag tag{};
    std::uint64_t last = 0;            ///< the newest number
    std::uint64_t lost = 0;            ///< the newest evicted number
    std::uint64_t since = 0;           ///< the value of `last` when the log received this epoch
    std::uint64_t first = 0;           ///< a starting node reads the events after this number
    bool more = false;                 ///< there is more to evict or erase
    std::int64_t bytes = 0;            ///< size of the log
    std::string problem;               ///< why the server rejects writes, or empty
    std::vector<NumberRange> skipped;  ///< numbers skipped by restarts of the server during this epoch
    Layout layout;
    bool has_older_node = false;  ///< a node too old to read batches (see batch.h) has recently polled the log
    std::int64_t pending_deletions = 0;
    Duration oldest_age{};
    static std::optional<LogStatus> of(const redisReply& reply);
  };
  /// Whether the session has logged in with the credentials of the last reload.
  enum class Login : std::uint8_t { Current, Outdated, Rejected };
  struct Gauges {
    Gauge* up = nullptr;
    Gauge* bytes = nullptr;
    Gauge* oldest_age = nullptr;
    Gauge* has_batches = nullptr;
    Gauge* pending_deletions = nullptr;
  };

  void connect();
  void confirm();
  void connected();
  void poll();
  void onStatus(const LogStatus& found);
  void report(const LogStatus& found);
  void follow(const LogStatus& found, bool is_new_log);
  void enter(const LogStatus& found);
  void onCurrent();
  void tick();
  void openAppender();
  void reauthenticate();
  void checkServer();
  void checkMaster();
  void setIncompatible(bool incompatible);
  void fail(const Error& error);
  void onRejected(const Error& error);
  void warn(const std::string& problem);
  void markHealthy();

  Host* host_ = nullptr;
  std::optional<RedisConfig> config_;
  Gauges gauges_;
  std::vector<Registration> subscriptions_;
  StandingWarnings warnings_;
  std::unique_ptr<MasterResolver> resolver_;
  std::unique_ptr<Feed> feed_;
  std::unique_ptr<Appender> appender_;
  std::unique_ptr<BatchLog> batches_;  ///< null unless the feed follows a log with batches
  std::size_t index_budget_ = SIZE_MAX;
  std::unique_ptr<Pages> pages_;
  std::unique_ptr<ValueHash> values_;
  std::shared_ptr<Session> session_;
  Registration timer_;
  std::set<Tag> former_epochs_;  ///< epochs that the node has followed before
  Tag returned_epoch_{};         ///< a former epoch that has reappeared and must be replaced, or zeros
  /// Set if a slot migration may have lost keys. It is cleared once a poll has made sure that the log has an entry
  /// after this number that makes readers receive a gap.
  std::optional<std::uint64_t> gap_after_;
  Login login_ = Login::Current;
  int polls_ = 0;
  int polls_in_flight_ = 0;
  int unanswered_polls_ = 0;   ///< polls sent since data last arrived
  int silent_feed_ticks_ = 0;  ///< consecutive ticks in which the feed waited and received nothing
  bool following_ = false;     ///< the feed uses the current session
  /// A poll of this session was able to write, so it has skipped any numbers that a restart or failover may have lost.
  /// Publishes wait for this, so that no number is issued twice.
  bool has_written_ = false;
  bool started_ = false;            ///< the node has read the newest events at least once
  bool incompatible_ = false;       ///< a newer version has raised the log's format
  bool waits_for_upgrade_ = false;  ///< a warning says that an older node delays the switch to batches
  Clock::time_point connected_at_{};
  std::string eviction_;                ///< the maxmemory-policy that a warning names, or empty
  std::string problem_;                 ///< why Redis is unavailable or rejects writes, or empty
  Clock::time_point rejected_at_{};     ///< when Redis last rejected a write
  Clock::time_point left_server_at_{};  ///< when the node last left a server that had too few replicas
};

}  // namespace sse::redis
