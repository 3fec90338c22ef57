#pragma once

#include <cstddef>
#include <deque>

#include "input/postgres/statements.h"

namespace sse::postgres {

/// The outbox rows that this node has published or rejected but not yet deleted, oldest first. Normally these are the
/// rows of one query. While the node cannot reach its peers, the rows stay in the table so that another node can
/// publish them too. Owned by the Reader. [control]
class SettledRows {
 public:
  static constexpr std::size_t kMaxKept = 1'000'000;

  void add(const Settled& page);
  void clear();
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Whether there are rows to delete. If `keeps` is true, rows are deleted only while there are more than kMaxKept.
  [[nodiscard]] bool due(bool keeps) const { return size_ > (keeps ? kMaxKept : 0); }
  /// Removes and returns the oldest rows, as many as one statement deletes. Call it only if `due` returns true.
  Settled pop();

 private:
  std::deque<Settled> batches_;
  std::size_t size_ = 0;
};

}  // namespace sse::postgres
