#include "resume/baseline.h"

#include <algorithm>

namespace sse::resume {

bool Baseline::has(const channel::Entry& entry, bool skips_late, const Tag& own) const {
  if (!placed.empty() && (entry.step() != channel::Step::None || entry.breaksRun())) {
    const auto run = std::ranges::find(placed, entry.channel(), &Placed::channel);
    if (run != placed.end()) return entry.position() <= run->position;
  }
  if (entry.breaksRun()) return false;
  const bool late = entry.position() > had_until;
  // When the stream started, the client received a gap for each known lost range that affected it.
  if (!late && entry.kind() == EventKind::Hole) return true;
  // A client cannot have received one of this node's own events before it was in this journal.
  if (late && (!skips_late || entry.identity().origin == own)) return false;
  return entry.identity().number <= highestOf(had, entry.identity().origin);
}

std::uint64_t Baseline::placedUntil() const {
  return placed.empty() ? 0 : std::ranges::max_element(placed, {}, &Placed::position)->position;
}

}  // namespace sse::resume
