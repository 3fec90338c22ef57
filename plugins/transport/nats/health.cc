#include "transport/nats/health.h"

#include <algorithm>
#include <utility>

namespace sse::nats {
namespace {

constexpr Duration kSilence{3'500};        ///< timeout for a consumer, which sends a heartbeat every second
constexpr Duration kNext{2'000};           ///< interval between requests for the stream's state
constexpr Duration kNoQuorumGrace{1'500};  ///< how long a stream may have no leader
constexpr Duration kAnswer{4'500};         ///< timeout for a state request in a cluster
constexpr Duration kBusy{8'000};  ///< timeout for a state request to a single server; longer, as there is no other
constexpr Duration kMaxBacklog{20'000};  ///< replaces kBusy while data keeps arriving

}  // namespace

void Health::begin(Time now) {
  hear(now);
  followed_by_ = ask_at_ = requested_at_ = leaderless_since_ = kNever;
}

void Health::follow(Time now, bool replicated) {
  replicated_ = replicated;
  if (replicated) followed_by_ = now + std::exchange(timeout_, timeout_ * 2 > kSilence ? kShort : timeout_ * 2);
}

void Health::followed(Time now) {
  hear(now);
  ask_at_ = now + kNext;
  followed_by_ = kNever;
}

bool Health::isTimeToAsk(Time now) {
  if (now < ask_at_) return false;
  ask_at_ = now + kNext;
  return true;
}

bool Health::ask(Time now) {
  if (requested_at_ != kNever) return false;
  requested_at_ = now;
  return true;
}

bool Health::answered(Time now, bool led) {
  // Heartbeats may be queued after a slow response, so the wait for it does not count as the consumer's silence.
  if (!replicated_ && requested_at_ != kNever) silent_since_ += now - std::max(requested_at_, heard_);
  requested_at_ = kNever;
  leaderless_since_ = led ? kNever : std::min(leaderless_since_, now);
  if (!led) ask_at_ = now;
  return led || now < leaderless_since_ + kNoQuorumGrace;
}

bool Health::isOverdue(Time now) const {
  const bool is_consumer_late = now > silent_since_ + kSilence || now > followed_by_;
  if (requested_at_ == kNever) return is_consumer_late;
  // While a single server keeps sending data, allow it more time: the response and the heartbeats may be queued after
  // that data, and a new connection would be no faster. A cluster gets no extra time, because another server may be
  // faster, and data does not prove that this server has a leader.
  if (!replicated_ && now <= data_at_ + kSilence) return now > requested_at_ + kMaxBacklog;
  return is_consumer_late || now > requested_at_ + (replicated_ ? kAnswer : kBusy);
}

}  // namespace sse::nats
