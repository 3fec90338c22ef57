#include "publish/input_events.h"

#include <algorithm>
#include <string>
#include <utility>

#include "channel/idempotency.h"
#include "channel/position.h"
#include "publish/publication.h"

namespace sse::publish {
namespace {

/// For this long after an append, the next append need not catch up with the log first. Even together with the time
/// that an event may wait for the log, this is well within an idempotency key's lifetime.
constexpr Duration kCurrentFor{5'000};
constexpr Duration kAfterPause{1'000};
constexpr Duration kStaleAfter{3'000};

}  // namespace

Result<void> InputEvents::check(const Publication& event) const {
  if (auto open = parts_.appender.check(Source::Input); !open) return open;
  if (event.data.size() > parts_.max_bytes) {
    return Error{Code::TooLarge, "data: expected at most " + std::to_string(parts_.max_bytes) +
                                     " bytes (limits.body), got " + std::to_string(event.data.size())};
  }
  if (!parts_.transport.carries(kindOf(event.channels.size(), event.restricted), event.channels.size() > 1))
    return Error{Code::Unsupported,
                 "channels: this node's transport does not support this kind of event; publish to one channel"};
  if (auto good = checkPublication(event); !good || event.event != kRemovalEvent) return good;
  return parts_.appender.checkLatest(event.channels.front());
}

Result<channel::EntryRef> InputEvents::entryOf(std::string_view owner, const Publication& event, std::string_view key) {
  if (auto good = check(event); !good) return std::move(good).error();
  if (filter_failure_) return *filter_failure_;
  const Filters::Origin origin{.input = owner.substr(owner.find('/') + 1)};
  const auto idempotency = key.empty() ? "" : channel::inputKey(owner, key, event.data);
  auto entry = makeEntry(event, parts_.appender.shared().filters, origin, idempotency);
  if (!entry && entry.error().code == Code::Unavailable) {
    filter_failure_ = entry.error();
    parts_.appender.loop().post([this] { filter_failure_.reset(); });
  }
  return entry;
}

void InputEvents::publish(std::string_view owner, const Publication& event, std::string_view key,
                          Host::Published done) {
  Loop& control = parts_.appender.loop();
  auto entry = entryOf(owner, event, key);
  if (!entry) return control.post([done = std::move(done), why = entry.error()] { done(why); });
  if (submissions_.empty()) {
    control.post([this] { flush(); });
    stale_at_ = control.now() + kStaleAfter;
  }
  if (keepsValues()) {
    // Extend the deadline with each event, since it only serves to detect a suspended process. Otherwise a batch that
    // takes long to collect, for example because of a slow filter, would expire on every retry.
    if (const auto now = Clock::now(); now <= stale_at_) stale_at_ = std::max(stale_at_, now + kStaleAfter);
  }
  submissions_.push_back({std::move(entry).value()});
  answers_.push_back(std::move(done));
}

void InputEvents::flush() {
  Loop& control = parts_.appender.loop();
  if (!parts_.appender.shared().hasLog() || (!failed_ && control.now() < current_until_)) return append(false);
  if (!failed_) timeout_ = control.after(kAfterPause, [this] { append(false); });
  parts_.appender.catchUp([this](bool current) {
    failed_ = !current;
    current ? append(true) : refuse();
  });
}

void InputEvents::append(bool has_caught_up) {
  timeout_.cancel();
  const auto& history = parts_.appender.shared().journal.history();
  const bool has_log = parts_.appender.shared().hasLog();
  const auto now = parts_.appender.loop().now();
  current_until_ = now + kCurrentFor;
  auto all = std::exchange(submissions_, {});
  auto all_answers = std::exchange(answers_, {});
  Submissions fresh;
  std::vector<Host::Published> answers;
  fresh.reserve(all.size());
  answers.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto key = all[i].entry->idempotency();
    if (const auto known = has_log && !key.empty() ? history.findKey(key, base::microseconds(now)) : std::nullopt) {
      all_answers[i](channel::identityText(*known));
      continue;
    }
    if (keepsValues()) all[i].expiry.stale_at = stale_at_;
    fresh.push_back(std::move(all[i]));
    answers.push_back(std::move(all_answers[i]));
  }
  auto answer = [this, has_caught_up, answers = std::move(answers)](std::size_t index,
                                                                    const channel::Submission& outcome) {
    if (outcome.accepted()) return answers[index](channel::identityText(outcome.identity));
    const auto refusal = refusalOf(outcome);
    // Setting `failed_` makes the retry catch up with the log first. Avoid that if this event expired while catching
    // up, because the retry would expire in the same way.
    if (refusal.code == Code::Unavailable && !(has_caught_up && outcome.hasExpired())) failed_ = true;
    answers[index](refusal);
  };
  if (!fresh.empty()) parts_.appender.append(std::move(fresh), Source::Input, std::move(answer));
}

void InputEvents::refuse() {
  timeout_.cancel();
  submissions_.clear();
  for (const auto& answer : std::exchange(answers_, {}))
    answer(Error{Code::Unavailable, "log: the event log is temporarily unavailable"});
}

}  // namespace sse::publish
