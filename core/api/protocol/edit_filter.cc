#include "api/protocol/edit_filter.h"

#include "channel/idempotency.h"

namespace sse::api {

void EditFilter::onAuthorized(Action action, std::string_view channel, const Decision& decision) {
  // Do not take the identity from the permission to read a fork's source, because a public source is read anonymously.
  if (action == Action::Subscribe) {
    source_ = channel;
  } else {
    identity_ = decision.identity;
  }
}

Result<void> EditFilter::check(std::string_view channel, const Edit& edit) {
  const bool forks = edit.makes && !source_.empty() && source_ != channel;
  if (edit.erases || (!edit.makes && !edit.data)) return {};
  const auto data = edit.data ? std::string_view(*edit.data) : std::string_view();
  auto digest = channel::idempotencyKey(channel, identity_, forks ? source_ : "", data);
  digest += edit.makes ? '+' : '=';
  if (digest == accepted_) return {};
  if (forks) {
    if (auto accepted = call(FilterEvent::Type::StreamFork, channel, source_); !accepted) return accepted;
  }
  if (edit.makes) {
    if (auto accepted = call(FilterEvent::Type::RunStart, channel, {}); !accepted) return accepted;
  }
  if (edit.data) {
    if (auto accepted = call(FilterEvent::Type::StreamBytes, channel, data); !accepted) return accepted;
  }
  accepted_ = std::move(digest);
  return {};
}

Result<void> EditFilter::call(FilterEvent::Type type, std::string_view channel, std::string_view data) {
  const auto changes = filters_.check(
      {.type = type, .channels = {&channel, 1}, .data = data, .identity = identity_, .may_rewrite = false});
  if (changes) return {};
  rejected_ = true;
  return changes.error();
}

}  // namespace sse::api
