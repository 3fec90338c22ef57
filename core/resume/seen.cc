#include "resume/seen.h"

#include <algorithm>

namespace sse::resume {

Seen::Seen(std::vector<Identity> numbers) : numbers_(std::move(numbers)) {
  std::sort(numbers_.begin(), numbers_.end(), [](const Identity& a, const Identity& b) {
    return a.origin != b.origin ? a.origin < b.origin : a.number > b.number;
  });
  const auto same = [](const Identity& a, const Identity& b) { return a.origin == b.origin; };
  numbers_.erase(std::unique(numbers_.begin(), numbers_.end(), same), numbers_.end());
}

Seen Seen::at(const channel::Position& id, const Checkpoint& checkpoint) {
  auto numbers = checkpoint.highest;
  numbers.push_back(id.identity);
  numbers.push_back(id.deliverer);
  return Seen(std::move(numbers));
}

std::uint64_t Seen::number(const Tag& epoch) const { return highestOf(numbers_, epoch); }

bool Seen::covers(const Checkpoint& checkpoint) const {
  return std::all_of(checkpoint.highest.begin(), checkpoint.highest.end(),
                     [this](const Identity& id) { return has(id); });
}

std::vector<Identity> newestEvents(const channel::Position& id, const Checkpoint& checkpoint) {
  auto events = checkpoint.highest;
  std::erase_if(events, [&](const Identity& each) { return each.origin == checkpoint.node; });
  if (checkpoint.own_number) events.push_back({checkpoint.node, std::min(*checkpoint.own_number, id.deliverer.number)});
  if (id.identity != id.deliverer) events.push_back(id.identity);
  return events;
}

}  // namespace sse::resume
