#include "stream/search_queue.h"

namespace sse::stream {

void SearchQueue::add(Stream stream) {
  if (!queued_.insert(stream.generation).second) return;
  queue_.push_back(stream);
  if (queue_.size() == 1 && !running_) timer_ = loop_.after(Duration(0), [this] { work(); });
}

void SearchQueue::work() {
  const auto until = Clock::now() + channel::CurrentValues::kSearchSlice;
  running_ = true;
  while (!queue_.empty() && Clock::now() < until && values_->maySearch()) {
    const Stream next = queue_.front();
    queue_.pop_front();
    queued_.erase(next.generation);
    run_(next);
  }
  running_ = false;
  if (!queue_.empty()) timer_ = loop_.after(channel::CurrentValues::kSearchPause, [this] { work(); });
}

}  // namespace sse::stream
