#include "transport/nats/availability.h"

#include <utility>

#include "sse/log_status.h"
#include "sse/messages.h"
#include "transport/nats/stored_event.h"

namespace sse::nats {
namespace {

constexpr Duration kHealthyAfter{5'000};  ///< time without a rejected write before a test write is sent

}  // namespace

void Availability::markUnavailable(const std::string& what) {
  const auto reason = session_.connection() ? session_.connection()->address() + ": " + what : what;
  if (problem_.empty()) {
    host_.log().write(Level::Error, "nats-lost",
                      "events cannot be stored; publishes are waiting, and streams stay open", {{"what", reason}});
    host_.bus().publish(LogAvailabilityChanged{false});
  }
  if (std::exchange(problem_, reason) != reason)
    warnings_.tell(host_, {"nats-lost", "events cannot be stored: " + reason, config_.name});
}

void Availability::onWriteRejected(const std::string& reason) {
  test_at_ = host_.loop().now() + kHealthyAfter;
  markUnavailable(reason);
}

void Availability::markHealthy() {
  test_at_ = kNoDeadline;
  if (!std::exchange(problem_, {}).empty()) {
    host_.log().write(Level::Info, "nats-back", "events can be stored again");
    host_.bus().publish(LogAvailabilityChanged{true});
  }
  warnings_.withdraw("nats-lost", config_.name);
}

void Availability::testIfDue(Clock::time_point now) {
  if (now <= test_at_) return;
  test_at_ = now + kHealthyAfter;
  const auto& connection = session_.connection();
  connection->send(Message(marksOf(config_.name), connection->replyTo(kTestTicket), ""));
}

void Availability::onTestResponse(const Message& response) {
  const auto acknowledgement = readAcknowledgement(response);
  acknowledgement.number == 0 ? onWriteRejected(acknowledgement.problem.text) : markHealthy();
}

}  // namespace sse::nats
