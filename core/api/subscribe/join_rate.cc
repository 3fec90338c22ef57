#include "api/subscribe/join_rate.h"

#include <algorithm>
#include <cstdint>

#include "access/forwarded.h"
#include "access/rate_limit.h"
#include "base/clock.h"

namespace sse::api {

bool JoinRate::admits(const Request& request, const Decision& user, std::size_t joins) const {
  if (joins == 0 || rate.isExempt(user.identity)) return true;
  const auto address = access::clientAddress(request.head, request.connection.origin().address, trusted_proxies);
  const auto name =
      user.identity.empty() ? access::RateLimit::address(address) : access::RateLimit::identity(user.identity);
  const auto cost = std::min<std::uint64_t>(joins, rate.burst());
  const auto outcome = rate.take("joins" + name, cost, 0, base::microseconds(loop.now()));
  if (outcome.verdict == access::UserRate::Outcome::Verdict::Taken) return true;
  limited.add();
  return false;
}

}  // namespace sse::api
