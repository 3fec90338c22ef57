#include "channel/expiry.h"

#include "base/clock.h"

namespace sse::channel {

std::shared_ptr<const Error> Expiry::check() const {
  if (deadline_ms != kNoDeadline && base::unixMilliseconds() > deadline_ms) return deadlineError();
  if (stale_at != TimePoint::max() && std::chrono::steady_clock::now() > stale_at) return pauseError();
  return nullptr;
}

const std::shared_ptr<const Error>& deadlineError() {
  static const auto error =
      std::make_shared<const Error>(Error{Code::Unavailable,
                                          "Publish-Deadline: the deadline has passed on this node's clock, so nothing "
                                          "was changed; retry with a later deadline"});
  return error;
}

const std::shared_ptr<const Error>& pauseError() {
  static const auto error =
      std::make_shared<const Error>(Error{Code::Unavailable,
                                          "node: it was paused while this value change was waiting, so the change may "
                                          "be outdated and was not applied; retry if it is still the latest"});
  return error;
}

}  // namespace sse::channel
