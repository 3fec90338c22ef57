#include "stream/value_reader.h"

#include <algorithm>
#include <utility>

namespace sse::stream {

ValueReader::Chunk ValueReader::read(std::span<channel::Log* const> logs, std::size_t max_bytes) {
  Chunk chunk;
  const bool resumes = isInBatch();
  if (resumes) {
    resume(chunk, max_bytes);
  } else if (!fetch(logs, chunk, max_bytes)) {
    return {};
  }
  const bool complete = current_ && !isInBatch();
  if (complete) addCurrent(chunk.bytes);
  // If this batch took several reads, values may have changed since it was fetched. The stream was not waiting for
  // changes then, so nothing will wake it, and it must read once more.
  chunk.more = !complete || resumes;
  return chunk;
}

bool ValueReader::fetch(std::span<channel::Log* const> logs, Chunk& chunk, std::size_t max_bytes) {
  auto changes = values_.readChanges(logs, cursor_, format_.batch_bytes);
  searched_ = changes && changes->searched;
  if (!beginBatch(chunk.bytes, changes ? &*changes : nullptr) || !changes) return false;
  current_ = changes->current;
  untracked_ = changes->untracked;
  std::span<channel::Value> left = changes->values;
  if (!left.empty()) {
    constexpr std::size_t kUsualOverhead = 80;
    chunk.bytes.reserve(std::min(max_bytes, left.size() * (left.front().entry->body().size() + kUsualOverhead)));
  }
  while (!left.empty() && renderValue(*left.front().entry, left.front().place, chunk, max_bytes))
    left = left.subspan(1);
  if (left.empty()) return true;
  rest_ = std::make_shared<std::vector<channel::EntryRef>>();
  rest_->reserve(left.size());
  for (auto& value : left) {
    rest_->push_back(std::move(value.entry));
    if (format_.needs_places) places_.push_back(value.place);
  }
  return true;
}

void ValueReader::resume(Chunk& chunk, std::size_t max_bytes) {
  for (; next_ < rest_->size(); ++next_) {
    if (!renderValue(*(*rest_)[next_], format_.needs_places ? places_[next_] : 0, chunk, max_bytes)) return;
  }
  rest_.reset();
  places_ = std::vector<std::uint64_t>();
  next_ = 0;
}

bool ValueReader::renderValue(const channel::Entry& entry, std::uint64_t place, Chunk& chunk, std::size_t max_bytes) {
  if (chunk.bytes.size() >= max_bytes) return false;
  if (!body_) body_ = beginValue(chunk.bytes, entry, place);
  body_->remove_prefix(addBody(chunk.bytes, *body_, max_bytes));
  if (!body_->empty()) return false;
  if (!isRemoval(entry)) endValue(chunk.bytes);
  body_.reset();
  ++chunk.changes;
  return true;
}

std::shared_ptr<const std::vector<channel::EntryRef>> ValueReader::heldEntries() {
  if (rest_.use_count() == 1 && next_ > 0) {
    const auto rendered = static_cast<std::ptrdiff_t>(std::exchange(next_, 0));
    rest_->erase(rest_->begin(), rest_->begin() + rendered);
    rest_->shrink_to_fit();
    if (format_.needs_places) places_ = std::vector(places_.begin() + rendered, places_.end());
  }
  return rest_;
}

}  // namespace sse::stream
