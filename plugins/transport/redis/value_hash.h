#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "sse/host.h"
#include "sse/values.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// The saved copy of the current values (see sse/values.h). It is one Redis hash with a field for each channel, and the
/// copy's metadata in the field with the empty name. The version and the scan cursor in a CopyAnswered start with the
/// server's run ID, because they are meaningless to another server process. Owned by the plugin; lives on the control
/// thread.
class ValueHash {
 public:
  ValueHash(Host& host, const RedisConfig& config);
  ValueHash(const ValueHash&) = delete;
  ValueHash& operator=(const ValueHash&) = delete;

  /// Uses `session` from now on; null means that Redis is unreachable. Pass a session only once the journal has caught
  /// up with that server's log, so that the node learns of a failover before it saves.
  void use(std::shared_ptr<Session> session, const Tag& log);
  /// Whether the saved copy may lack events that are already old, in which case the log must not evict by age. Until
  /// the first CopyLagChanged, this is true if the node keeps current values.
  [[nodiscard]] bool lags() const { return lags_; }

 private:
  using Read = std::function<void(const redisReply& reply, CopyAnswered& answer)>;
  [[nodiscard]] Connection::Done answerBy(std::uint64_t ticket, Read read) const;
  void refuse(std::uint64_t ticket) const;
  void read(const CopyWanted& wanted);
  void save(const CopyOffered& offered);

  Host& host_;
  const RedisConfig& config_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  bool lags_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::redis
