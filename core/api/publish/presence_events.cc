#include "api/publish/presence_events.h"

#include <string>
#include <utility>

#include "presence/event_text.h"
#include "publish/publication.h"

namespace sse::api {
namespace {

channel::EntryRef ownEvent(const presence::Move& move) {
  const auto channel = std::string(kPresenceOf) + move.client.channel;
  const auto data = presence::moveData(move);
  // Use EventKind::Several although there is only one channel. That kind is not sent to nodes of older versions, which
  // would show the internal presence channel in their channel lists.
  channel::Draft draft;
  draft.kind = EventKind::Several;
  draft.channel = channel;
  draft.event = presence::moveName(move);
  draft.data = data;
  return channel::Entry::make(draft);
}

channel::EntryRef eventOf(const presence::Move& move, const Node& node) {
  if (move.client.about.empty()) return ownEvent(move);
  const auto* protocol = node.protocols.find(move.client.channel);
  const auto told = protocol == nullptr ? std::nullopt : protocol->plugin->told(move.client, move.here);
  if (!told || told->channels.empty()) return {};
  return publish::makeOwnEntry(
      {.channels = told->channels, .event = told->event, .data = told->data, .restricted = told->restricted});
}

}  // namespace

void publishMoves(const std::vector<presence::Move>& moves, const Node& node, publish::Appender& appender) {
  publish::Submissions events;
  std::vector<presence::Move> published;
  for (const auto& move : moves) {
    auto entry = eventOf(move, node);
    if (!entry) continue;
    events.push_back({.entry = std::move(entry)});
    published.push_back(move);
  }
  if (events.empty()) return;
  auto done = [&node, published = std::move(published), failed = std::vector<presence::Move>()](
                  std::size_t index, const channel::Submission& outcome) mutable {
    const bool may_pass_later = outcome.problem && outcome.problem->code != Code::TooLarge && !outcome.isLeftOut();
    if (may_pass_later) failed.push_back(published[index]);
    if (index + 1 == published.size() && !failed.empty()) node.presence->publishAgain(std::move(failed));
  };
  appender.append(std::move(events), publish::Source::Presence, std::move(done));
}

}  // namespace sse::api
