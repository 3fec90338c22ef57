#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "sse/host.h"
#include "sse/messages.h"
#include "transport/redis/config.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Carries presence updates (*notices*) and operators' queries to all nodes (*lookups*) between nodes; see NoticeSent
/// and LookupSent in sse/messages.h. They use a short Redis stream of their own, which Feed reads together with the
/// log. Owned by Feed. [control]
class Notices {
 public:
  Notices(Host& host, const RedisConfig& config);
  Notices(const Notices&) = delete;
  Notices& operator=(const Notices&) = delete;

  /// Whether this node wants to receive presence notices or lookups.
  [[nodiscard]] bool wanted() const { return forPresence() || host_.bus().wanted(LookupArrived::kTopic); }
  /// Whether Feed must read the stream. Without presence, the Redis user needs no permission for it.
  [[nodiscard]] bool isRead() const { return readable_ || forPresence(); }
  /// Sends via `session` from now on. `newest` is the stream's last entry, after which this node reads.
  void use(const std::shared_ptr<Session>& session, const Result<Reply>& newest);
  /// The ID of the newest entry that was read.
  [[nodiscard]] const std::string& last() const { return last_; }
  /// Records that `entries` were read, and publishes them on the bus if they are new.
  void receive(const redisReply& entries, bool are_new = true);

 private:
  [[nodiscard]] bool forPresence() const { return host_.bus().wanted(NoticeArrived::kTopic); }
  void send(std::string_view field, const std::string& text);

  Host& host_;
  const RedisConfig& config_;
  std::weak_ptr<Session> session_;
  std::string last_;
  Clock::time_point renewed_at_{};  ///< when the stream's expiry was last set
  bool readable_ = false;
  Registration sending_;
  Registration lookups_;
};

}  // namespace sse::redis
