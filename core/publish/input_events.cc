#include "publish/input_events.h"

#include <string>
#include <utility>

#include "channel/idempotency.h"
#include "channel/position.h"
#include "publish/publication.h"

namespace sse::publish {

Result<void> InputEvents::check(const Publication& event) const {
  if (auto open = parts_.appender.check(Source::Input); !open) return open;
  if (event.data.size() > parts_.most_bytes) {
    return Error{Code::TooLarge, "data: expected at most " + std::to_string(parts_.most_bytes) +
                                     " bytes (limits.body), got " + std::to_string(event.data.size())};
  }
  if (!parts_.transport.carries(kindOf(event.channels.size(), event.restricted), event.channels.size() > 1))
    return Error{Code::Unsupported, "channels: this node's transport carries no such event; publish to one channel"};
  return checkPublication(event);
}

void InputEvents::publish(std::string_view owner, const Publication& event, std::string_view key,
                          Host::Published done) {
  Loop& control = parts_.appender.loop();
  if (const auto good = check(event); !good) {
    return control.post([done = std::move(done), why = good.error()] { done(why); });
  }
  if (submissions_.empty()) control.post([this] { flush(); });
  submissions_.push_back({makeEntry(event, key.empty() ? "" : channel::inputKey(owner, key, event.data))});
  answers_.push_back(std::move(done));
}

void InputEvents::flush() {
  auto answer = [answers = std::exchange(answers_, {})](std::size_t index, const channel::Submission& outcome) {
    if (!outcome.accepted()) return answers[index](refusalOf(outcome));
    answers[index](channel::identityText(outcome.identity));
  };
  parts_.appender.append(std::exchange(submissions_, {}), Source::Input, std::move(answer));
}

}  // namespace sse::publish
