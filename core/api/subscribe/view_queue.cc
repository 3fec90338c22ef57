#include "api/subscribe/view_queue.h"

#include <utility>

#include "base/clock.h"
#include "sse/channel_pattern.h"

namespace sse::api {

bool ViewQueue::prepare(const std::vector<std::string>& channels) {
  for (const auto& channel : channels) {
    while (ChannelPattern::isName(channel) && !journal_.prepareView(channel, base::microseconds(loop_.now()))) {
      if (loop_.scheduler().isLate()) return false;
    }
  }
  return true;
}

void ViewQueue::add(WaitingRequests::Ticket ticket, std::vector<std::string> channels,
                    std::function<void(bool ready)> done) {
  post(std::make_shared<const Waiting>(Waiting{ticket, std::move(channels), std::move(done), loop_.now() + kTimeout}));
}

void ViewQueue::post(std::shared_ptr<const Waiting> request) {
  queue_.post([this, request = std::move(request)] {
    const bool wanted = loop_.now() < request->until && !waiting_.hasGone(request->ticket);
    wanted && !prepare(request->channels) ? post(request) : request->done(wanted);
  });
}

}  // namespace sse::api
