#include "presence/arriving_lists.h"

#include <algorithm>
#include <utility>

#include "presence/presence.h"
#include "sse/messages.h"

namespace sse::presence {

ArrivingLists::ArrivingLists(Bus& bus, const Loop& control, const Roster& roster, Memory memory)
    : control_(control), roster_(roster), memory_(std::move(memory)) {
  on_state_ = bus.subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
    if (message.state == NodeStateChanged::State::Ready) ready_at_ = control_.now();
  });
}

bool ArrivingLists::admitPart(const Tag& node, bool is_first, const std::vector<PresentClient>& clients) {
  if (!memory_.limit) return true;
  if (has_given_up_) return false;
  if (is_first) forget(node);
  bytes_[node] += roster_.growthFor(clients);

  // A client can be on several lists, so their sum may overstate what the roster will hold. But every copy takes about
  // half of that memory while it is being collected.
  std::size_t largest = 0;
  std::size_t sum = 0;
  for (const auto& [peer, bytes] : bytes_) {
    largest = std::max(largest, bytes);
    sum += bytes;
  }
  const std::size_t growth = std::max(largest, sum / 2);
  const std::size_t needed = roster_.memoryUsage() + growth;
  const bool may_give_up = isOnProbation() && !stored_.contains(node) && bytes_[node] > 0;
  if (may_give_up && needed > memory_.limit() / 100 * kMaxPercent) {
    has_given_up_ = true;
    memory_.give_up(needed);
    return false;
  }
  memory_.make_room(growth);
  return true;
}

bool ArrivingLists::admitList(const Tag& node, const std::vector<PresentClient>& clients) {
  const bool fits = admitPart(node, true, clients);
  forget(node);
  if (isOnProbation()) stored_.insert(node);
  return fits;
}

}  // namespace sse::presence
