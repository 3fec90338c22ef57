#include "transport/relay/checkpoint_queue.h"

#include <algorithm>
#include <span>
#include <utility>

namespace sse::relay {

void CheckpointQueue::push(const Checkpoint& checkpoint) {
  Entry entry{checkpoint};
  auto& highest = entry.rest.highest;
  if (!highest.empty() && !last_pushed_.empty()) {
    const auto others = std::span(highest).subspan(1);
    const auto different = std::ranges::mismatch(others, std::span(last_pushed_).subspan(1)).in1;
    const auto common = different - others.begin();
    highest.erase(highest.begin() + 1, highest.begin() + 1 + common);
    highest.shrink_to_fit();
    entry.omitted = static_cast<std::size_t>(common);
  }
  last_pushed_ = checkpoint.highest;
  entries_.push_back(std::move(entry));
}

Checkpoint CheckpointQueue::pop() {
  auto entry = std::move(entries_.front());
  entries_.pop_front();
  auto& highest = entry.rest.highest;
  if (entry.omitted > 0) {
    const auto omitted = std::span(last_popped_).subspan(1, entry.omitted);
    highest.insert(highest.begin() + 1, omitted.begin(), omitted.end());
  }
  last_popped_ = highest;
  return std::move(entry.rest);
}

}  // namespace sse::relay
