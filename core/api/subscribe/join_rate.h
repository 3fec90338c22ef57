#pragma once

#include <cstddef>

#include "access/user_rate.h"
#include "api/request.h"
#include "net/address.h"
#include "sse/auth.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::api {

/// Applies `limits.user_rate` to joins of channels with presence. Joins and leaves are stored and delivered like other
/// events, so a user could otherwise evict the history by reconnecting. They have a bucket of their own, so that a user
/// who is publishing at the limit can still reconnect. Used on one event loop.
struct JoinRate {
  access::UserRate& rate;
  Counter& limited;
  const net::Networks& trusted_proxies;
  const Loop& loop;

  /// Charges the joins of one stream, and returns false if the stream must wait. The charge is at most the burst, so
  /// every stream is admitted eventually. [loop]
  [[nodiscard]] bool admits(const Request& request, const Decision& user, std::size_t joins) const;
};

}  // namespace sse::api
