#include "kernel/input_events.h"

#include <utility>

#include "api/publish_event.h"
#include "api/publisher.h"
#include "base/clock.h"
#include "channel/idempotency.h"
#include "channel/position.h"
#include "sse/messages.h"

namespace sse::kernel {

InputEvents::InputEvents(const Parts& parts)
    : parts_(parts), acknowledgements_(parts.bus.subscribe<PeersAcknowledged>([this](const PeersAcknowledged& message) {
        acknowledged_ = message.position;
        settle();
      })) {}

Result<void> InputEvents::check(const Publication& event) const {
  const auto state = parts_.node.state.load();
  if (state == api::NodeState::Starting) return Error{Code::Unavailable, "node: starting"};
  if (state == api::NodeState::Leaving) return Error{Code::Unavailable, "node: leaving"};
  if (event.data.size() > parts_.most_bytes) {
    return Error{Code::TooLarge, "data: expected at most " + std::to_string(parts_.most_bytes) +
                                     " bytes (limits.body), got " + std::to_string(event.data.size())};
  }
  if (!parts_.node.transport.carries(api::kindOf(event.channels.size(), event.restricted), event.channels.size() > 1))
    return Error{Code::Unsupported, "channels: this node's transport carries no such event; publish to one channel"};
  return api::checkPublication(event);
}

void InputEvents::publish(std::string_view owner, const Publication& event, std::string_view key,
                          Host::Published done) {
  if (const auto good = check(event); !good) {
    return parts_.control.post([done = std::move(done), why = good.error()] { done(why); });
  }
  if (submissions_.empty()) parts_.control.post([this] { flush(); });
  submissions_.push_back({api::makeEntry(event, key.empty() ? "" : channel::inputKey(owner, key, event.data))});
  answers_.push_back(std::move(done));
}

void InputEvents::flush() {
  auto& journal = *parts_.node.journal;
  auto answer_all = [this, answers = std::exchange(answers_, {})](const std::vector<channel::Submission>& submissions) {
    for (std::size_t i = 0; i < submissions.size(); ++i) answer(submissions[i], answers[i]);
    settle();
  };
  auto submissions = std::exchange(submissions_, {});
  if (parts_.node.log_outside == nullptr) {
    journal.append(submissions, base::microseconds(parts_.control.now()));
    parts_.appends.notify();
    return answer_all(submissions);
  }
  journal.review(submissions);
  parts_.node.log_outside->append(
      std::move(submissions), [this, &journal, answer_all = std::move(answer_all)](auto stored) {
        journal.review(stored);
        parts_.control.post([answer_all, stored = std::move(stored)] { answer_all(stored); });
      });
}

/// A repeat of another node's event needs no waiting: peers catch up from any node that has it.
void InputEvents::answer(const channel::Submission& submission, Host::Published done) {
  using Outcome = channel::Submission::Outcome;
  if (submission.outcome == Outcome::Conflict || submission.outcome == Outcome::Refused)
    return done(api::refusalOf(submission));
  auto& counters = *parts_.node.counters;
  (submission.outcome == Outcome::Appended ? counters.published : counters.repeated).add();
  if (submission.identity.origin != parts_.node.journal->tag() || parts_.node.log_outside != nullptr)
    return done(channel::identityText(submission.identity));
  waiting_.push_back({submission.identity, parts_.control.now() + kPatience, std::move(done)});
}

void InputEvents::settle() {
  const auto now = parts_.control.now();
  while (!waiting_.empty() && (waiting_.front().id.number <= acknowledged_ || waiting_.front().until <= now)) {
    const Waiting first = std::move(waiting_.front());
    waiting_.pop_front();
    first.done(first.id.number <= acknowledged_ ? Result<std::string>(channel::identityText(first.id))
                                                : Error{Code::Unavailable, "not every peer has the event yet"});
  }
  if (waiting_.empty()) return timer_.cancel();
  timer_ = parts_.control.after(std::chrono::ceil<Duration>(waiting_.front().until - now), [this] { settle(); });
}

}  // namespace sse::kernel
