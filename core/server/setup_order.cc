#include "server/setup_order.h"

#include <utility>

namespace sse::server {

void SetupOrder::add(Group group, const Entry& entry) {
  if (group == Group::Begun) return begun_.push_back(entry);
  (group == Group::Backend ? backends_ : others_).entries.push_back(entry);
}

SetupOrder::Entry SetupOrder::take() {
  const bool has_newcomers = !backends_.entries.empty() || !others_.entries.empty();
  if (!begun_.empty() && (!has_newcomers || begun_in_a_row_ < kMaxBegunInARow)) {
    begun_in_a_row_ = has_newcomers ? begun_in_a_row_ + 1 : 0;
    const Entry entry = begun_.front();
    begun_.pop_front();
    return entry;
  }
  begun_in_a_row_ = 0;
  took_backend_ = others_.entries.empty() || (!backends_.entries.empty() && !took_backend_);
  return (took_backend_ ? backends_ : others_).take();
}

SetupOrder::Entry SetupOrder::Newcomers::take() {
  const bool is_newest = std::exchange(takes_newest, !takes_newest);
  const Entry entry = is_newest ? entries.back() : entries.front();
  is_newest ? entries.pop_back() : entries.pop_front();
  return entry;
}

}  // namespace sse::server
