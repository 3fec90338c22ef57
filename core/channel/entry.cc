#include "channel/entry.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/check.h"
#include "base/tag.h"
#include "channel/client_id.h"
#include "channel/frame.h"
#include "channel/position.h"

namespace sse::channel {
namespace {

constexpr std::string_view kId = "id: ";
constexpr std::size_t kChunkHeader = 18;

}  // namespace

/// Room for chunk header and id line lies in front of the body, as the digits of the position are known only when the
/// journal numbers the entry.
EntryRef Entry::allocate(const EventView& parts, std::size_t body_size) {
  const std::size_t id_room = parts.publisher_id.empty() ? kMaxPositionText : parts.publisher_id.size();
  const std::size_t front = kChunkHeader + kId.size() + id_room + 1;
  const std::size_t back = parts.publisher_id.empty() ? 0 : kId.size() + kMaxPositionText + 2;
  const std::size_t frame = front + body_size + 1 + back + 2;
  const std::size_t capacity = frame + parts.channel.size() + parts.more_channels.size() + parts.client.size() +
                               parts.publisher_id.size() + parts.idempotency.size() + parts.been_to.size();
  void* memory = std::malloc(sizeof(Entry) + capacity);
  if (memory == nullptr) throw std::bad_alloc();
  auto* entry = new (memory) Entry;
  entry->kind_ = parts.kind;
  entry->identity_ = parts.id;
  entry->capacity_ = static_cast<std::uint32_t>(capacity);
  entry->body_at_ = static_cast<std::uint32_t>(front);
  entry->body_size_ = static_cast<std::uint32_t>(body_size);
  char* out = entry->text() + frame;
  const auto keep = [&](std::string_view text, std::uint32_t& at, std::uint16_t& size) {
    at = static_cast<std::uint32_t>(out - entry->text());
    size = static_cast<std::uint16_t>(text.size());
    if (!text.empty()) std::memcpy(out, text.data(), text.size());
    out += text.size();
  };
  keep(parts.channel, entry->channel_at_, entry->channel_size_);
  if (!parts.more_channels.empty()) out = std::ranges::copy(parts.more_channels, out).out;
  entry->more_channels_size_ = static_cast<std::uint32_t>(parts.more_channels.size());
  if (!parts.client.empty()) out = std::ranges::copy(parts.client, out).out;
  entry->client_size_ = static_cast<std::uint16_t>(parts.client.size());
  keep(parts.publisher_id, entry->publisher_id_at_, entry->publisher_id_size_);
  keep(parts.idempotency, entry->idempotency_at_, entry->idempotency_size_);
  if (!parts.been_to.empty()) std::memcpy(out, parts.been_to.data(), parts.been_to.size());
  entry->been_to_size_ = static_cast<std::uint16_t>(parts.been_to.size());
  if (!parts.client.empty()) entry->client_hash_ = hashOfClient(parts.client);
  entry->ephemeral_ = parts.kind == EventKind::Client && isGeneratedClient(parts.client);
  std::memcpy(entry->text() + front + body_size, "\n\r\n", 3);
  return EntryRef(entry);
}

EntryRef Entry::make(const Draft& draft) {
  EventView parts;
  parts.kind = draft.kind;
  parts.channel = draft.channel;
  parts.client = draft.client;
  parts.publisher_id = draft.publisher_id;
  parts.idempotency = draft.idempotency;
  parts.been_to = draft.been_to;
  parts.more_channels = draft.more_channels;
  auto entry = allocate(parts, bodySize(draft.event, draft.data, draft.retry_ms));
  writeBody(entry->text() + entry->body_at_, draft.event, draft.data, draft.retry_ms);
  entry->dataless_ = !draft.data;
  return entry;
}

EntryRef Entry::make(const EventView& event) {
  auto parts = event;
  parts.been_to = {};
  auto entry = allocate(parts, event.body.size());
  if (!event.body.empty()) std::memcpy(entry->text() + entry->body_at_, event.body.data(), event.body.size());
  entry->dataless_ = !hasData(event.body);
  entry->age_ms_ = event.age_ms;
  return entry;
}

EntryRef Entry::make(const Loss& loss) {
  EventView view;
  view.kind = EventKind::Hole;
  view.id = loss.upto;
  view.channel = loss.channel;
  view.age_ms = loss.age_ms;
  auto entry = make(view);
  if (loss.grown) entry->in_run_ = InRun::Break;
  return entry;
}

EntryRef Entry::make(const EventView& event, std::uint64_t position) {
  auto entry = make(event);
  entry->number(position, event.id, event.id);
  return entry;
}

EntryRef Entry::makeFrame(std::string_view bytes, std::int64_t appended_at) {
  // The last byte takes the place of the empty line behind a body.
  auto entry = allocate({}, bytes.size() - 1);
  char* const at = entry->text() + entry->body_at_;
  std::ranges::copy(bytes, at);
  entry->block_at_ = entry->body_at_;
  entry->chunk_at_ = static_cast<std::uint32_t>(writeChunkHeaderBackwards(at, bytes.size()) - entry->text());
  entry->appended_at_ = appended_at;
  return entry;
}

void Entry::number(std::uint64_t position, const Identity& identity, const Identity& deliverer) {
  position_ = position;
  identity_ = identity;
  std::array<char, kMaxPositionText> room{};
  const char* const digits = writePositionBackwards(room.data() + room.size(), identity, deliverer);
  const std::string_view place(digits, static_cast<std::size_t>(room.data() + room.size() - digits));
  if (publisher_id_size_ != 0) writePlaceBehind(place);
  const auto id = publisher_id_size_ != 0 ? publisherId() : place;
  char* at = text() + body_at_;
  *--at = '\n';
  at -= id.size();
  std::memcpy(at, id.data(), id.size());
  at -= kId.size();
  std::memcpy(at, kId.data(), kId.size());
  block_at_ = static_cast<std::uint32_t>(at - text());
  chunk_at_ = static_cast<std::uint32_t>(writeChunkHeaderBackwards(at, block().size()) - text());
}

/// A block without data shows no event, but is where a client resumes: a publisher's id may be used again, and names no
/// place among what came from others.
void Entry::writePlaceBehind(std::string_view place) {
  char* const begin = text() + body_at_ + body_size_ + 1;
  char* at = std::ranges::copy(kId, begin).out;
  at = std::ranges::copy(place, at).out;
  at = std::ranges::copy(std::string_view("\n\n"), at).out;
  place_size_ = static_cast<std::uint8_t>(at - begin);
  std::memcpy(at, "\r\n", 2);
}

EventView Entry::view() const {
  return {kind_,         identity_, position_, channel(),      client(), publisherId(),
          idempotency(), body(),    beenTo(),  moreChannels(), age_ms_};
}

void EntryRef::drop() {
  if (entry_ == nullptr || entry_->references_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  entry_->~Entry();
  std::free(entry_);
}

}  // namespace sse::channel
