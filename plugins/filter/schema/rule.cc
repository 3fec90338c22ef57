#include "filter/schema/rule.h"

#include <algorithm>
#include <string_view>

#include "filter/schema/strict_json.h"

namespace sse::schema {
namespace {

bool isListed(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

/// Whether a page would attribute an event with this name to the node. Hyphens are ignored, because the browser client
/// drops them to find a callback: `clientleft` also reaches `onclientleft`.
bool imitatesNodeEvent(std::string name, FilterEvent::Type type) {
  std::erase(name, '-');
  // The writer of a run decides its outcome anyway, and the streams of LLM providers use these names.
  if (name == "error" || name == "end") return type != FilterEvent::Type::RunEvent;
  return name == "open" || name == "interrupted" || name == "clients" || name == "clientjoined" ||
         name == "clientleft" || name == "gap" || name == "tokenexpiring" || name.starts_with("ssecluster");
}

}  // namespace

bool Rule::covers(const FilterEvent& event) const {
  if (isListed(trusted_users, event.identity) || isListed(trusted_inputs, event.input)) return false;
  // An event without channels reaches the subscribers of any channel.
  if (event.channels.empty()) return true;
  return std::ranges::any_of(event.channels, [&](std::string_view channel) {
    return isListed(channels, channel) ||
           std::ranges::any_of(patterns, [&](const ChannelPattern& pattern) { return pattern.matches(channel); });
  });
}

Result<void> Rule::admits(const FilterEvent& event) const {
  using Type = FilterEvent::Type;
  if (stamp && event.identity.empty()) {
    return invalid(event.input.empty()
                       ? "expected an authenticated publisher, because events are stamped with the user; send a token"
                       : "an input has no user to stamp events with; list it in the rule's trusted_inputs");
  }
  if (event.type == Type::Removal)
    return allow_removal ? Result<void>() : invalid("only trusted publishers may remove this channel's value");
  if (event.type == Type::RunStart) {
    if (allow_runs) return {};
    return invalid("only trusted publishers may start a run or a stream in this channel; publish events with POST");
  }
  if (event.type != Type::Event && event.type != Type::RunEvent)
    return invalid("expected complete JSON events, got text or bytes of a stream, which cannot be checked");
  // Subscribers resume from an ID, so one that repeats an earlier ID could make them skip or repeat events.
  if (!event.id.empty() && !allow_id)
    return invalid("id: this channel does not accept a publisher's own ID; remove it");
  if (event.sets_retry) return invalid("retry: only trusted publishers may change the reconnection delay; remove it");
  // Browsers deliver an event without a name as "message".
  const auto name = event.event.empty() ? std::string_view("message") : event.event;
  if (!isListed(events, name) && !isListed(events, "*"))
    return invalid("event: expected one of " + abbreviated(Json(events).dump()) + ", got \"" + abbreviated(name) +
                   "\"");
  if (!isListed(events, name) && imitatesNodeEvent(std::string(name), event.type))
    return invalid("event: \"" + abbreviated(name) +
                   "\" is reserved for the node's own events; choose another name, or list it in the rule's events");
  if (event.data.size() > max_bytes) {
    return invalid("data: expected at most " + std::to_string(max_bytes) + " bytes, got " +
                   std::to_string(event.data.size()));
  }
  return {};
}

}  // namespace sse::schema
