#include "presence/join_budget.h"

namespace sse::presence {

void JoinBudget::noteStored(std::size_t queued, std::size_t added, std::uint64_t ticket, Clock::time_point now) {
  if (added > 0 && peers_ > 0) {
    changes_.push_back({ticket, added, now});
    unconfirmed_ += added;
  }
  queued_ -= queued;
}

void JoinBudget::release(std::uint64_t confirmed, Clock::time_point now) {
  for (; !changes_.empty(); changes_.pop_front()) {
    const auto& oldest = changes_.front();
    if (oldest.ticket > confirmed && now < oldest.at + kMaxUnconfirmed) return;
    unconfirmed_ -= oldest.bytes;
  }
}

}  // namespace sse::presence
