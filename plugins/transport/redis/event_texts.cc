#include "transport/redis/event_texts.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sse/pack.h"
#include "sse/units.h"
#include "transport/redis/batch.h"

namespace sse::redis {
namespace {

constexpr std::string_view kPack = "pack";
constexpr std::pair<EventKind, std::string_view> kKinds[] = {
    {EventKind::Channel, "event"},         {EventKind::Client, "client"},     {EventKind::Broadcast, "broadcast"},
    {EventKind::DeleteChannel, "delete"},  {EventKind::CloseClient, "close"}, {EventKind::Several, "several"},
    {EventKind::Restricted, "restricted"},
};

EventKind kindOf(std::string_view word) {
  const auto* const found = std::ranges::find(kKinds, word, &std::pair<EventKind, std::string_view>::second);
  return found == std::end(kKinds) ? EventKind::Hole : found->first;
}

std::string_view wordOf(EventKind kind) {
  const auto* const found = std::ranges::find(kKinds, kind, &std::pair<EventKind, std::string_view>::first);
  return found == std::end(kKinds) ? "hole" : found->second;
}

}  // namespace

void appendTexts(const EventView& event, std::string_view by, std::vector<std::string_view>& words) {
  const auto add = [&words](std::string_view name, std::string_view value) {
    words.push_back(name);
    words.push_back(value);
  };
  add(wordOf(event.kind), event.channel);
  if (!event.more_channels.empty()) add("also", event.more_channels);
  if (!event.client.empty()) add("to", event.client);
  if (!event.publisher_id.empty()) add("id", event.publisher_id);
  if (event.hasMark()) add("mark", event.idempotency);
  if (event.isOfInput()) add("key", event.idempotency);
  add("by", by);
  add("body", event.body);
}

void appendPackTexts(const EventView& pack, std::string_view count, std::string_view by,
                     std::vector<std::string_view>& words) {
  words.insert(words.end(), {kPack, pack.channel, "count", count, "by", by, "body", pack.body});
}

void StoredEvent::appendTo(std::vector<EventView>& events, const Tag& log) const {
  auto named = event;
  named.id.origin = log;
  if (is_pack) return pack::unpack(named, events);
  if (is_batch) return decodeBatch(event.body, named.id, count, events);
  events.push_back(named);
}

std::optional<StoredEvent> storedEventOf(const redisReply& entry) {
  const auto parts = itemsOf(entry);
  if (parts.size() != 2) return std::nullopt;
  const auto id = textOf(*parts[0]);
  const auto texts = itemsOf(*parts[1]);
  StoredEvent stored;
  auto& event = stored.event;
  const auto outcome = std::from_chars(id.data(), id.data() + id.size(), event.id.number);
  if (outcome.ec != std::errc() || texts.size() < 2) return std::nullopt;
  stored.is_pack = textOf(*texts[0]) == kPack;
  stored.is_batch = textOf(*texts[0]) == "batch";
  event.kind = stored.is_pack || stored.is_batch ? EventKind::Channel : kindOf(textOf(*texts[0]));
  if (textOf(*texts[0]) == "hole" && texts.size() >= 4) event.body = textOf(*texts[3]);
  if (event.kind == EventKind::Hole) return stored;
  event.channel = textOf(*texts[1]);
  for (std::size_t i = 2; i + 1 < texts.size(); i += 2) {
    const auto name = textOf(*texts[i]);
    const auto value = textOf(*texts[i + 1]);
    if (name == "also") event.more_channels = value;
    if (name == "to") event.client = value;
    if (name == "id") event.publisher_id = value;
    if (name == "mark" || name == "key") event.idempotency = value;
    if (name == "count") stored.count = parseNumber<std::uint64_t>(value).value_or(1);
    if (name == "size") stored.size = parseNumber<std::uint64_t>(value).value_or(0);
    if (name == "by") stored.by = value;
    if (name == "body") event.body = value;
  }
  return stored;
}

EventBatch eventsOf(const redisReply& entries, const Reply& storage, const Tag& log) {
  EventBatch batch;
  for (const auto* const entry : itemsOf(entries)) {
    if (const auto stored = storedEventOf(*entry)) stored->appendTo(batch.events, log);
  }
  batch.storage = storage;
  return batch;
}

std::string hexOf(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += {kDigits[byte / 16], kDigits[byte % 16]};
  }
  return text;
}

}  // namespace sse::redis
