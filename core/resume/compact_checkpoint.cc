#include "resume/compact_checkpoint.h"

#include <algorithm>
#include <span>

namespace sse::resume {
namespace {

std::size_t commonPrefixLength(std::span<const Identity> a, std::span<const Identity> b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

Checkpoint CompactCheckpoint::expand() const {
  Checkpoint whole = rest_;
  if (shared_ > 0) {
    const auto shared = std::span(*base_).first(shared_);
    whole.highest.insert(whole.highest.begin() + 1, shared.begin(), shared.end());
  }
  return whole;
}

CompactCheckpoint CheckpointCompactor::compact(const Checkpoint& checkpoint) {
  CompactCheckpoint compact;
  compact.rest_ = {checkpoint.node, checkpoint.position, {}, checkpoint.own_number};
  if (checkpoint.highest.empty()) return compact;

  const auto others = std::span(checkpoint.highest).subspan(1);
  const auto unchanged = others.first(commonPrefixLength(others, previous_));
  previous_.assign(others.begin(), others.end());
  compact.shared_ = base_ ? commonPrefixLength(others, *base_) : 0;
  if (unchanged.size() > compact.shared_) {
    // A new base is created once the old one has wasted as much as the new one costs. Nodes that publish now and then
    // keep changing the unchanged part, and would otherwise cause a new base for each checkpoint.
    wasted_ += unchanged.size() - compact.shared_;
    if (wasted_ >= unchanged.size()) {
      base_ = std::make_shared<const std::vector<Identity>>(unchanged.begin(), unchanged.end());
      compact.shared_ = unchanged.size();
      wasted_ = 0;
    }
  }
  compact.base_ = base_;

  const auto tail = others.subspan(compact.shared_);
  compact.rest_.highest.reserve(1 + tail.size());
  compact.rest_.highest.push_back(checkpoint.highest.front());
  compact.rest_.highest.insert(compact.rest_.highest.end(), tail.begin(), tail.end());
  return compact;
}

}  // namespace sse::resume
