#include "api/subscribe/view_queue.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "sse/channel_pattern.h"

namespace sse::api {
namespace {

/// Without a pause, this thread would reacquire the journal's lock immediately and starve the waiting threads.
constexpr Duration kBetweenSlices{1};
constexpr std::ptrdiff_t kManyParameters = 16;

}  // namespace

bool ViewQueue::mustWaitToParse(std::string_view query) const {
  return std::ranges::count(query, '&') >= kManyParameters && Clock::now() - loop_.now() >= kSlice;
}

bool ViewQueue::prepare(const std::vector<std::string>& channels, Clock::time_point began) {
  for (const auto& channel : channels) {
    while (ChannelPattern::isName(channel) && !journal_.prepareView(channel, base::microseconds(loop_.now()))) {
      if (Clock::now() - began >= kSlice) return false;
    }
  }
  return true;
}

void ViewQueue::add(WaitingRequests::Ticket ticket, std::vector<std::string> channels,
                    std::function<void(bool ready)> done) {
  queue_.push_back({ticket, std::move(channels), std::move(done), loop_.now() + kTimeout});
  if (!timer_.active()) timer_ = loop_.after(kBetweenSlices, [this] { work(); });
}

void ViewQueue::work() {
  const auto began = Clock::now();
  while (!queue_.empty() && Clock::now() - began < kSlice) {
    auto next = std::move(queue_.front());
    queue_.pop_front();
    const bool wanted = loop_.now() < next.until && !waiting_.hasGone(next.ticket);
    if (wanted && !prepare(next.channels, began)) {
      queue_.push_back(std::move(next));
    } else {
      next.done(wanted);
    }
  }
  timer_ = queue_.empty() ? Registration() : loop_.after(kBetweenSlices, [this] { work(); });
}

}  // namespace sse::api
