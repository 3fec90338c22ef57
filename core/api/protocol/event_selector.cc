#include "api/protocol/event_selector.h"

#include <algorithm>

#include "channel/frame.h"

namespace sse::api {
namespace {

/// Returns true if the channel continued without the event `number`. This happens when the event log loses an event
/// that some nodes still have in memory, and `next` comes from a node that does not have it.
bool omits(const channel::EditMark& next, std::uint64_t number) {
  return next.count > 1 && next.first_edit <= number && next.previous_event < number;
}

}  // namespace

void EventSelector::take(std::span<const channel::EntryRef> entries, bool current, std::uint64_t log_loss) {
  for (const auto& entry : entries) {
    if (!isOver()) take(*entry, log_loss);
  }
  found.lost = found.lost || (current && !found.gone && lacks(stretches_.size()));
  found.ended = found.ended && !found.lost;
  found.current = (current || found.ended) && !found.lost && !found.gone;
}

std::uint64_t EventSelector::highestKnown() const {
  std::uint64_t highest = 0;
  for (const auto& stretch : stretches_) highest = std::max({highest, stretch.after, stretch.last});
  return highest;
}

bool EventSelector::lacks(std::size_t count) const {
  return std::ranges::any_of(std::span(stretches_).first(count),
                             [](const auto& each) { return each.after < each.last; });
}

void EventSelector::take(const channel::Entry& entry, std::uint64_t log_loss) {
  const auto stretch = std::ranges::find(stretches_, entry.channel(), &Reading::Stretch::channel);
  if (stretch == stretches_.end()) return;
  const auto index = static_cast<std::size_t>(stretch - stretches_.begin());
  const bool open = index + 1 == stretches_.size();
  const auto number = entry.identity().number;
  if (number <= stretch->after || (!open && number > stretch->last)) return;
  const auto mark = entry.step() != channel::Step::None ? channel::parseMark(entry.idempotency()) : channel::Mark();
  const auto* edit = std::get_if<channel::EditMark>(&mark);
  const bool recreated = edit != nullptr && edit->count == 1 && number > stretch->last;
  found.gone = entry.kind() == EventKind::DeleteChannel || recreated;
  if (found.gone || edit == nullptr) return;
  // Without a later loss, `after` is valid even if the plugin chose a number between two events.
  const bool has_diverged = stretch->after < log_loss && omits(*edit, stretch->after);
  found.lost = has_diverged || edit->previous_event > stretch->after || lacks(index);
  if (found.lost) return;
  found.ended = open && edit->ended;
  if (!edit->has_event) return;
  stretch->after = number;
  bytes += 1 + found.events.emplace_back(Found::Event{number, channel::bytesOf(entry.body())}).data.size();
}

}  // namespace sse::api
