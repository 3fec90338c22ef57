#include "transport/redis/batch.h"

#include <algorithm>

namespace sse::redis {
namespace {

constexpr std::size_t kWordSize = 4;
constexpr std::size_t kBatchHeaderSize = 2 * kWordSize;
constexpr std::uint64_t kMaxPlausibleCount = 65'536;  ///< limits the holes that a damaged stream entry can cause

void appendWord(std::string& out, std::size_t value) {
  for (std::size_t i = 0; i < kWordSize; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

/// The caller has checked that `bytes` is long enough.
std::size_t wordAt(std::string_view bytes, std::size_t offset) {
  std::size_t value = 0;
  for (std::size_t i = 0; i < kWordSize; ++i) {
    value |= std::size_t{static_cast<unsigned char>(bytes[offset + i])} << (8 * i);
  }
  return value;
}

void appendField(std::string& out, std::string_view field) {
  auto size = field.size();
  for (; size >= 0x80; size >>= 7) out.push_back(static_cast<char>(size | 0x80));
  out.push_back(static_cast<char>(size));
  out += field;
}

bool takeField(std::string_view& bytes, std::string_view& field) {
  std::uint64_t size = 0;
  for (unsigned shift = 0; shift < 35 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    size |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte >= 0x80) continue;
    if (size > bytes.size()) return false;
    field = bytes.substr(0, size);
    bytes.remove_prefix(size);
    return true;
  }
  return false;
}

bool takeNames(std::string_view& bytes, EventView& event) {
  if (bytes.size() < kWordSize || wordAt(bytes, 0) > bytes.size() - kWordSize) return false;
  const auto names = bytes.substr(kWordSize, wordAt(bytes, 0));
  bytes.remove_prefix(kWordSize + names.size());
  if (!names.ends_with('\n')) return false;
  event.channel = names.substr(0, names.find('\n'));
  const auto others = names.substr(event.channel.size() + 1);
  const auto end = others.find_last_not_of('\n');
  if (end != std::string_view::npos) event.more_channels = others.substr(0, end + 2);
  return true;
}

bool hasValidOffsets(std::string_view batch, std::uint64_t count) {
  if (batch.size() < kBatchHeaderSize || wordAt(batch, kWordSize) != count) return false;
  const auto records = kBatchHeaderSize + (count + 1) * kWordSize;
  if (batch.size() < records || wordAt(batch, kBatchHeaderSize) != records) return false;
  for (auto at = kBatchHeaderSize + kWordSize; at < records; at += kWordSize) {
    if (wordAt(batch, at) < wordAt(batch, at - kWordSize)) return false;
  }
  return wordAt(batch, records - kWordSize) == batch.size();
}

}  // namespace

void BatchEncoder::add(const EventView& event) {
  const bool lacks_lf = !event.more_channels.empty() && !event.more_channels.ends_with('\n');
  records_.push_back(static_cast<char>(static_cast<unsigned>(event.kind) + 1));
  appendWord(records_, event.channel.size() + 1 + event.more_channels.size() + (lacks_lf ? 1 : 0));
  records_.append(event.channel).append(1, '\n').append(event.more_channels).append(lacks_lf ? 1 : 0, '\n');
  appendField(records_, event.client);
  appendField(records_, event.publisher_id);
  appendField(records_, event.hasMark() || event.isOfInput() ? event.idempotency : std::string_view());
  records_ += event.body;
  ends_.push_back(records_.size());
}

std::string BatchEncoder::finish() const {
  const auto start = kBatchHeaderSize + (count() + 1) * kWordSize;
  std::string batch;
  batch.reserve(start + records_.size());
  appendWord(batch, 0);
  appendWord(batch, count());
  appendWord(batch, start);
  for (const auto end : ends_) appendWord(batch, start + end);
  batch += records_;
  return batch;
}

EventView holeAt(const Identity& id) {
  EventView hole;
  hole.kind = EventKind::Hole;
  hole.id = id;
  return hole;
}

void decodeRecord(std::string_view record, const Identity& id, std::vector<EventView>& events) {
  if (record.find_first_not_of('\0') == std::string_view::npos) return;
  auto& event = events.emplace_back();
  event.id = id;
  event.kind = static_cast<EventKind>(static_cast<unsigned char>(record.front() - 1));
  record.remove_prefix(1);
  const bool is_known = event.kind <= EventKind::Restricted && event.kind != EventKind::Hole;
  if (is_known && takeNames(record, event) && takeField(record, event.client) &&
      takeField(record, event.publisher_id) && takeField(record, event.idempotency)) {
    event.body = record;
  } else {
    event = holeAt(id);
  }
}

void decodeBatch(std::string_view batch, const Identity& last, std::uint64_t count, std::vector<EventView>& events) {
  if (count == 0 || count > std::min(last.number, kMaxPlausibleCount)) return events.push_back(holeAt(last));
  const bool is_readable = hasValidOffsets(batch, count);
  for (std::uint64_t i = 0; i < count; ++i) {
    const Identity id{last.origin, last.number - count + 1 + i};
    if (!is_readable) {
      events.push_back(holeAt(id));
      continue;
    }
    const auto start = wordAt(batch, kBatchHeaderSize + i * kWordSize);
    const auto end = wordAt(batch, kBatchHeaderSize + (i + 1) * kWordSize);
    decodeRecord(batch.substr(start, end - start), id, events);
  }
}

void mergeHoles(std::vector<EventView>& events) {
  const auto is_hole = [](const EventView& event) { return event.kind == EventKind::Hole && event.body.empty(); };
  auto kept = std::ranges::find_if(events, is_hole);
  for (auto event = kept; event != events.end(); ++event) {
    const auto next = event + 1;
    const bool continues = next != events.end() && is_hole(*next) && next->id.number == event->id.number + 1;
    if (!is_hole(*event) || !continues) *kept++ = *event;
  }
  events.erase(kept, events.end());
}

}  // namespace sse::redis
