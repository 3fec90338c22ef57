#include "server/setup_order.h"

namespace sse::server {
namespace {

SetupOrder::Entry takeEntry(std::deque<SetupOrder::Entry>& entries, bool newest = false) {
  const auto entry = newest ? entries.back() : entries.front();
  newest ? entries.pop_back() : entries.pop_front();
  return entry;
}

}  // namespace

bool SetupOrder::isBehind(Clock::time_point now) const {
  return !others_.empty() && now - others_.front().since >= kCrowdWait;
}

void SetupOrder::add(Group group, const Entry& entry) {
  if (group == Group::Begun) return begun_.push_back(entry);
  const bool is_crowd = others_.size() >= kCrowd || isBehind(entry.since);
  const bool overtakes = group == Group::Backend && (is_crowd || !backends_.empty());
  (overtakes ? backends_ : others_).push_back(entry);
}

SetupOrder::Entry SetupOrder::take(Clock::time_point now) {
  const bool has_newcomers = !backends_.empty() || !others_.empty();
  if (!begun_.empty() && (!has_newcomers || begun_in_a_row_ < kMaxBegunInARow)) {
    begun_in_a_row_ = has_newcomers ? begun_in_a_row_ + 1 : 0;
    return takeEntry(begun_);
  }
  begun_in_a_row_ = 0;
  took_backend_ = others_.empty() || (!backends_.empty() && !took_backend_);
  if (took_backend_) return takeEntry(backends_);
  took_newest_ = (others_.size() > kCrowd || isBehind(now)) && !took_newest_;
  return takeEntry(others_, took_newest_);
}

}  // namespace sse::server
