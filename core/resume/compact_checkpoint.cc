#include "resume/compact_checkpoint.h"

#include <algorithm>
#include <span>
#include <utility>

namespace sse::resume {
namespace {

std::size_t commonPrefixLength(std::span<const Identity> a, std::span<const Identity> b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

}  // namespace

CompactCheckpoint::CompactCheckpoint(const Checkpoint& whole, std::shared_ptr<const std::vector<Identity>> base,
                                     std::size_t shared)
    : rest_{whole.node, whole.position, {}, whole.own_number}, base_(std::move(base)), shared_(shared) {
  if (whole.highest.empty()) return;
  const auto tail = std::span(whole.highest).subspan(1 + shared);
  rest_.highest.reserve(1 + tail.size());
  rest_.highest.push_back(whole.highest.front());
  rest_.highest.insert(rest_.highest.end(), tail.begin(), tail.end());
}

Checkpoint CompactCheckpoint::expand() const {
  Checkpoint whole = rest_;
  if (shared_ > 0) {
    const auto shared = std::span(*base_).first(shared_);
    whole.highest.insert(whole.highest.begin() + 1, shared.begin(), shared.end());
  }
  return whole;
}

CompactCheckpoint CheckpointCompactor::compact(const Checkpoint& checkpoint) {
  if (checkpoint.highest.empty()) return {checkpoint, nullptr, 0};
  const auto others = std::span(checkpoint.highest).subspan(1);
  const auto unchanged = others.first(commonPrefixLength(others, previous_));
  previous_.assign(others.begin(), others.end());
  const std::size_t shared = base_ ? commonPrefixLength(others, *base_) : 0;
  if (unchanged.size() <= shared) return {checkpoint, base_, shared};

  // A new base could share more vector entries, but takes memory itself. Create it only once keeping the old base has
  // wasted as many entries as the new one would hold. Otherwise nodes that publish only occasionally, and so keep
  // changing the common prefix, would cause a new base for each checkpoint.
  wasted_ += unchanged.size() - shared;
  if (wasted_ < unchanged.size()) return {checkpoint, base_, shared};
  wasted_ = 0;
  base_ = std::make_shared<const std::vector<Identity>>(unchanged.begin(), unchanged.end());
  return {checkpoint, base_, unchanged.size()};
}

}  // namespace sse::resume
