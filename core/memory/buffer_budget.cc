#include "memory/buffer_budget.h"

#include <algorithm>

#include "memory/budget.h"
#include "memory/share_table.h"

namespace sse::memory {

void BufferBudget::add(Use use, std::int64_t bytes) {
  const auto change = static_cast<std::size_t>(bytes);  // wraps around if it is negative
  uses_.at(static_cast<std::size_t>(use)).fetch_add(change, std::memory_order_relaxed);
  total_.fetch_add(change, std::memory_order_relaxed);
  if (bytes > 0) memory_.noteGrowth(change);
}

bool BufferBudget::tryReserve(std::size_t bytes) {
  auto& reserved = uses_.at(static_cast<std::size_t>(Use::Reservation));
  std::size_t before = reserved.load(std::memory_order_relaxed);
  while (before == 0 || before + bytes <= share::kReservations.of(limit())) {
    if (!reserved.compare_exchange_weak(before, before + bytes, std::memory_order_relaxed)) continue;
    total_.fetch_add(bytes, std::memory_order_relaxed);
    return true;
  }
  return false;
}

std::size_t BufferBudget::limit() const {
  return memory_.pressure() >= Pressure::CloseStalled ? share::kBuffersWhenFull.of(size()) : size();
}

std::size_t BufferBudget::responseSize() const {
  constexpr std::size_t kMinResponse = 16 << 10;
  const std::size_t usable = share::kShortOfBuffers.of(limit());
  const std::size_t room = usable - std::min(usable, used());
  // A response is charged only after it has been copied, so all loops may be filling the same room at this moment.
  return std::max(std::min(share::kResponse.of(room), room / memory_.loops()), kMinResponse);
}

}  // namespace sse::memory
