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
#include "transport/redis/layout.h"
#include "transport/redis/master_resolver.h"
#include "transport/redis/session.h"
#include "transport/redis/terms.h"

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
  [[nodiscard]] Guarantees guarantees() const override {
    return {.ordered = true,
            .durable = true,
            .log = true,
            .several = true,
            .restricted = true,
            .presence = true,
            .marks = true,
            .max_age = terms_ ? terms_->max_age : Duration(),
            .max_bytes = terms_ ? terms_->max_bytes : 0,
            .values = true};
  }
  /// The node is ready once it has read the newest events. A later outage must not remove it from its load balancer,
  /// because streams stay open. Only a log in a newer format makes it unready again.
  [[nodiscard]] Readiness ready() const override;

 private:
  /// The reply of Script::Poll.
  struct LogStatus {
    Tag tag{};
    std::uint64_t last = 0;            ///< the newest number
    std::uint64_t lost = 0;            ///< the newest number that was dropped
    std::uint64_t since = 0;           ///< where the log got this tag
    std::uint64_t first = 0;           ///< behind it a node begins to read
    bool more = false;                 ///< there is more to be dropped
    std::int64_t bytes = 0;            ///< size of the log
    std::string problem;               ///< why the server does not write now; empty: it does
    std::vector<NumberRange> skipped;  ///< after restarts of the server, since the log got this tag
    Layout layout;
    bool has_older_node = false;  ///< a version without batches has recently polled the log
    std::int64_t pending_deletions = 0;
    Duration oldest_age{};
    static std::optional<LogStatus> of(const redisReply& reply);
  };

  void connect();
  void connected();
  void poll();
  void take(const LogStatus& found);
  void report(const LogStatus& found);
  void follow(const LogStatus& found, bool is_new_log);
  void enter(const LogStatus& found);
  void current();
  void tick();
  void openAppender();
  void checkServer();
  void checkMaster();
  void setIncompatible(bool incompatible);
  void fail(const Error& error);
  void refused(const Error& error);
  void warn(const std::string& problem);
  void markHealthy();

  Host* host_ = nullptr;
  std::optional<Terms> terms_;
  Gauge* up_ = nullptr;
  Gauge* bytes_ = nullptr;
  Gauge* oldest_age_ = nullptr;
  Gauge* has_batches_ = nullptr;
  Gauge* pending_deletions_ = nullptr;
  std::vector<Registration> subscriptions_;
  StandingWarnings warnings_;
  std::unique_ptr<MasterResolver> resolver_;
  std::unique_ptr<Feed> feed_;
  std::unique_ptr<Appender> appender_;
  std::unique_ptr<BatchLog> batches_;  ///< null unless the feed follows a log with batches
  std::unique_ptr<Pages> pages_;
  std::unique_ptr<ValueHash> values_;
  std::shared_ptr<Session> session_;
  Registration timer_;
  std::set<Tag> left_logs_;  ///< that another one has followed
  Tag returned_{};           ///< one of them that is there again, and needs another name; zeros: none
  int polls_ = 0;
  int polls_in_flight_ = 0;
  int silence_ = 0;                 ///< polls in a row without an answer
  bool following_ = false;          ///< feed and appender use the present session
  bool writes_ = false;             ///< its server has written since it is used, so numbers are not given twice
  bool started_ = false;            ///< the newest events were here once
  bool incompatible_ = false;       ///< a newer version has raised the log's format
  bool waits_for_upgrade_ = false;  ///< a warning says that an older node delays the switch to batches
  Clock::time_point connected_at_{};
  std::string eviction_;         ///< policy that was warned of; empty: none
  std::string problem_;          ///< why Redis cannot be used, or stores nothing; empty: all is well
  Clock::time_point refused_{};  ///< when it last stored nothing
  Clock::time_point left_{};     ///< when a server was last left for want of replicas
};

}  // namespace sse::redis
