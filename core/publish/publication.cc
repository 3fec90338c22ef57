#include "publish/publication.h"

#include <algorithm>

#include "base/name.h"
#include "base/utf8.h"
#include "channel/position.h"

namespace sse::publish {
namespace {

constexpr std::size_t kMaxId = 128;
constexpr std::size_t kMaxEvent = 256;

channel::Draft draftOfPublication(const Publication& event, std::string_view more, std::string_view idempotency) {
  const auto kind = kindOf(event.channels.size(), event.restricted);
  return {kind, event.channels.front(), {}, event.id, idempotency, event.event, event.data, event.retry_ms, {}, more};
}

}  // namespace

/// Clients send the ID back in an HTTP header, so an ID that is invalid there would break them permanently.
Result<void> checkId(std::string_view id) {
  const bool printable = std::ranges::all_of(id, [](char c) { return c >= 0x20 && c <= 0x7e; });
  if (id.empty() || id.size() > kMaxId || !printable || id.front() == ' ' || id.back() == ' ') {
    return invalid("id: expected 1 to 128 printable ASCII characters without leading or trailing spaces");
  }
  if (id == "earliest")
    return invalid("id: earliest is reserved for resuming from the start of the history; choose another ID");
  if (channel::parsePosition(id))
    return invalid("id: it has the format of the IDs that the cluster generates; choose another ID");
  return {};
}

Result<void> checkEvent(std::string_view event) {
  if (event.size() > kMaxEvent || base::hasControl(event)) {
    return invalid("event: expected at most 256 bytes without control characters");
  }
  if (event == "gap" || event == "token-expiring") return invalid("event: gap and token-expiring are reserved");
  return {};
}

std::string joinedNames(std::span<const std::string> names) {
  std::string joined;
  for (const auto& name : names) joined.append(name).append(1, '\n');
  return joined;
}

EventKind kindOf(std::size_t channels, bool restricted) {
  if (restricted) return EventKind::Restricted;
  return channels > 1 ? EventKind::Several : EventKind::Channel;
}

Result<void> checkPublication(const Publication& event) {
  if (event.channels.empty()) return invalid("channels: expected at least one");
  for (auto name = event.channels.begin(); name != event.channels.end(); ++name) {
    if (const auto good = base::checkName(*name); !good) return invalid("channel: " + good.error().text);
    if (std::find(event.channels.begin(), name, *name) != name)
      return invalid("channels: a channel is listed more than once");
  }
  if (!base::validUtf8(event.data) || !base::validUtf8(event.event)) return invalid("data and event: expected UTF-8");
  if (auto good = checkEvent(event.event); !good || event.id.empty()) return good;
  return checkId(event.id);
}

Result<channel::EntryRef> makeEntry(const Publication& event, const Filters& filters, const Filters::Origin& origin,
                                    std::string_view idempotency) {
  const auto more = joinedNames(std::span(event.channels).subspan(1));
  return filters.makeEntry(draftOfPublication(event, more, idempotency), origin);
}

channel::EntryRef makeOwnEntry(const Publication& event) {
  const auto more = joinedNames(std::span(event.channels).subspan(1));
  return channel::Entry::make(draftOfPublication(event, more, {}));
}

}  // namespace sse::publish
