#include "transport/postgres/health.h"

#include <utility>

#include "sse/log_status.h"

namespace sse::postgres::transport {
namespace {

constexpr const char* kLogAway = "postgres-log-away";
constexpr const char* kNewerFormatState = "SSE02";
/// Recovery from rejections is reported with a delay, because a full disk accepts an event now and then.
constexpr Duration kRecoveryDelay{2'000};
/// Without further publishes, the node cannot tell whether a rejection still applies.
constexpr Duration kRejectionLifetime{60'000};

}  // namespace

void Health::connected() {
  has_started_ = true;
  if (!std::exchange(is_compatible_, true)) host_.bus().publish(LogCompatibilityChanged{true});
  recover();
}

void Health::disconnected(const SqlError& error) {
  recovery_.cancel();
  if (error.state == kNewerFormatState && std::exchange(is_compatible_, false)) {
    host_.bus().publish(LogCompatibilityChanged{false});
  }
  warn(error.message);
}

void Health::rejected(const std::string& why) {
  awaits_append_ = true;
  recovery_ = host_.loop().after(kRejectionLifetime, [this] { recover(); });
  warn(why);
}

void Health::stored() {
  if (std::exchange(awaits_append_, false)) recovery_ = host_.loop().after(kRecoveryDelay, [this] { recover(); });
}

Readiness Health::ready() const {
  if (has_started_ && is_compatible_) return {};
  return {false, problem_.empty() ? "the newest events are being read" : problem_};
}

void Health::warn(const std::string& problem) {
  if (problem_.empty()) host_.bus().publish(LogAvailabilityChanged{false});
  if (std::exchange(problem_, problem) == problem) return;
  const auto text = "events cannot be stored in PostgreSQL: " + problem;
  host_.log().write(Level::Error, kLogAway, text);
  warnings_.tell(host_, {.id = kLogAway, .text = text, .about = ""});
}

void Health::recover() {
  if (std::exchange(problem_, {}).empty()) return;
  warnings_.clear();
  host_.bus().publish(LogAvailabilityChanged{true});
  host_.log().write(Level::Info, "postgres-log-back", "the event log in PostgreSQL is available again");
}

}  // namespace sse::postgres::transport
