#include "transport/disk/idempotency_keys.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr std::int64_t kKeyLifetimeUs = 120'000'000;
constexpr std::size_t kKeyNameSize = 16;  ///< bytes that identify a key; the rest identifies the event's content

std::string_view keyNameOf(std::string_view key) { return key.substr(0, kKeyNameSize); }
bool hasKey(const EventView& event) { return event.idempotency.size() >= kKeyNameSize && !event.isPiece(); }
bool hasExpiringKey(const EventView& event) { return hasKey(event) && !event.isOfInput(); }

}  // namespace

std::uint32_t IdempotencyKeys::hashOf(const EventView& event) const {
  return hasher_.channel(keyNameOf(event.idempotency));
}

std::optional<IdempotencyKeys::Match> IdempotencyKeys::find(const EventView& event, std::int64_t now) {
  if (!hasKey(event)) return std::nullopt;
  if (event.isOfInput()) return findOfInput(event);
  if (!unloaded_.empty()) expire({expired_upto_, unloaded_.upto}, now);
  while (!unloaded_.empty()) loadSome();
  std::optional<Match> match;
  table_.find(hashOf(event), [&](std::uint64_t number) {
    StatementRun row(key_of_, number, now - kKeyLifetimeUs);
    if (row.next() && keyNameOf(row.text(0)) == keyNameOf(event.idempotency))
      match = {number, row.text(0) == event.idempotency};
    return match.has_value();
  });
  return match;
}

/// This lookup has no time limit, because an input plugin publishes its last events again after an outage of any
/// length.
std::optional<IdempotencyKeys::Match> IdempotencyKeys::findOfInput(const EventView& event) {
  const std::string first(keyNameOf(event.idempotency));
  const std::string last = first + std::string(event.idempotency.size(), '\xff');
  StatementRun row(of_input_, Blob{first}, Blob{last});
  if (!row.next()) return std::nullopt;
  return Match{row.number(0), row.text(1) == event.idempotency};
}

void IdempotencyKeys::add(const EventView& event, std::uint64_t number) {
  if (hasExpiringKey(event)) table_.add(hashOf(event), number);
}

void IdempotencyKeys::enforceLimit() {
  constexpr std::size_t kBytesPerKey = 20;  // with its part of the buckets
  evicted_ += table_.shrinkTo(std::min(limit_, memory_.table_bytes / kBytesPerKey));
}

bool IdempotencyKeys::maintain(log_index::Range kept, std::int64_t now) {
  if (table_.size() > 0 || !unloaded_.empty()) expire(kept, now);
  if (!unloaded_.empty()) loadSome();
  enforceLimit();
  return !unloaded_.empty();
}

/// Finds an expired event by binary search, and drops the keys up to that event. This is safe even if a clock change
/// has left the timestamps unsorted, because all events with lower numbers were stored earlier.
void IdempotencyKeys::expire(log_index::Range kept, std::int64_t now) {
  expired_upto_ = std::max(expired_upto_, kept.after);
  for (auto high = kept.upto; expired_upto_ < high;) {
    const auto middle = expired_upto_ + (high - expired_upto_ + 1) / 2;
    StatementRun row(time_from_, middle);
    if (row.next() && static_cast<std::int64_t>(row.number(1)) <= now - kKeyLifetimeUs) {
      expired_upto_ = row.number(0);
    } else {
      high = middle - 1;
    }
  }
  table_.dropUpTo(expired_upto_);
  unloaded_.after = std::max(unloaded_.after, expired_upto_);
}

void IdempotencyKeys::loadSome() {
  constexpr std::size_t kKeysPerStep = 16'384;
  std::size_t count = 0;
  for (StatementRun rows(keys_, unloaded_.after, unloaded_.upto, kKeysPerStep); rows.next(); ++count) {
    EventView event;
    event.idempotency = rows.text(1);
    unloaded_.after = rows.number(0);
    add(event, unloaded_.after);
  }
  if (count < kKeysPerStep) unloaded_.after = unloaded_.upto;
  enforceLimit();
}

}  // namespace sse::disk
