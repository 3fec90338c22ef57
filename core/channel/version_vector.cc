#include "channel/version_vector.h"

#include <algorithm>
#include <iterator>

#include "base/tag.h"

namespace sse::channel {
namespace {

/// Searches backward, because the epochs of running nodes are raised constantly and so stay near the end.
auto newest(const std::vector<Identity>& ids, const Tag& epoch) {
  return std::find_if(ids.rbegin(), ids.rend(),
                      [&epoch](const Identity& id) { return base::sameTag(id.origin, epoch); });
}

}  // namespace

Identity& VersionVector::touch(const Tag& epoch) {
  if (const auto found = newest(ids_, epoch); found != ids_.crend()) {
    const auto at = ids_.begin() + (std::distance(found, ids_.crend()) - 1);
    std::rotate(at, at + 1, ids_.end());
    return ids_.back();
  }
  if (ids_.size() == kLimit) {
    const auto quiet = std::ranges::find(ids_, 0U, &Identity::number);
    ids_.erase(quiet != ids_.end() ? quiet : ids_.begin());
  }
  return ids_.emplace_back(Identity{epoch, 0});
}

bool VersionVector::raise(const Identity& id) {
  if (id.number == 0) return false;
  auto& known = touch(id.origin);
  if (id.number <= known.number) return false;
  known.number = id.number;
  return true;
}

void VersionVector::note(const Tag& epoch) { touch(epoch); }

bool VersionVector::knows(const Tag& epoch) const { return newest(ids_, epoch) != ids_.rend(); }

std::uint64_t VersionVector::numberOf(const Tag& epoch) const {
  const auto found = newest(ids_, epoch);
  return found == ids_.rend() ? 0 : found->number;
}

std::vector<Identity> VersionVector::select(bool heard) const {
  std::vector<Identity> found;
  found.reserve(ids_.size());
  std::ranges::copy_if(ids_, std::back_inserter(found),
                       [heard](const Identity& id) { return (id.number > 0) == heard; });
  return found;
}

std::vector<Identity> VersionVector::heard() const { return select(true); }

std::vector<Identity> VersionVector::quiet() const { return select(false); }

bool VersionVector::crowded() const {
  constexpr std::size_t kAlmostAll = kLimit - kLimit / 16;
  return ids_.size() >= kAlmostAll && heard().size() >= kAlmostAll;
}

bool VersionVector::exceeds(const std::vector<Identity>& had, const std::function<bool(const Tag&)>& counts) const {
  return std::ranges::any_of(ids_, [&](const Identity& id) {
    const auto found = std::ranges::find(had, id.origin, &Identity::origin);
    return (found == had.end() ? 0 : found->number) < id.number && counts(id.origin);
  });
}

}  // namespace sse::channel
