#include "api/admin/denial_limit.h"

#include <utility>

namespace sse::api {

void DenialLimit::registerMetrics(Metrics& metrics) {
  omitted_total_ = &metrics.counter("sse_api_audit_omitted_total",
                                    "denied administrative requests that exceeded the audit log's rate limit");
}

bool DenialLimit::admit(const std::string& identity, const std::string& address) {
  const std::lock_guard lock(mutex_);
  auto& counts = identity.empty() ? addresses_ : identities_;
  if (counts.total < kMaxTotal) {
    const auto of_caller = ++counts.by_caller[identity.empty() ? address : identity];
    if (of_caller <= kMaxPerCaller) {
      ++counts.total;
      return true;
    }
  }
  ++omitted_;
  if (omitted_total_ != nullptr) omitted_total_->add();
  return false;
}

void DenialLimit::tick(Logger& log, Clock::time_point now, bool force) {
  std::uint64_t omitted = 0;
  {
    const std::lock_guard lock(mutex_);
    if (now < period_end_ && !force) return;
    period_end_ = now + kPeriod;
    identities_ = {};
    addresses_ = {};
    omitted = std::exchange(omitted_, 0);
  }
  if (omitted == 0) return;
  log.write(Level::Info, "audit-denials-omitted", "too many administrative requests were denied to log each of them",
            {{"count", std::to_string(omitted)}});
}

}  // namespace sse::api
