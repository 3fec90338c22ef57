#include "input/postgres/settled_rows.h"

#include <utility>

namespace sse::postgres {

void SettledRows::add(const Settled& page) {
  size_ += page.count;
  const bool fits =
      !batches_.empty() && batches_.back().server == page.server && batches_.back().count + page.count <= kPageRows;
  if (fits) return batches_.back().add(page);
  batches_.push_back(page);
}

void SettledRows::clear() {
  batches_.clear();
  size_ = 0;
}

Settled SettledRows::pop() {
  auto oldest = std::move(batches_.front());
  batches_.pop_front();
  size_ -= oldest.count;
  return oldest;
}

}  // namespace sse::postgres
