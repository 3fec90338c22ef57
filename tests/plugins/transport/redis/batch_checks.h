#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <vector>

#include "transport/redis/batch.h"

/// Checks of the batch decoder, which its unit test and its fuzzer share.
namespace sse::test {

inline bool haveSameContent(const EventView& a, const EventView& b) {
  const auto content = [](const EventView& event) {
    return std::tie(event.kind, event.channel, event.more_channels, event.client, event.publisher_id, event.idempotency,
                    event.body);
  };
  return content(a) == content(b);
}

/// Whether any bytes decode to events in ascending order within the batch's numbers, each of which survives being
/// encoded and decoded again.
inline bool decodesSafely(std::string_view batch, std::uint64_t count) {
  constexpr std::uint64_t kLast = 1'000;
  std::vector<EventView> events;
  redis::decodeBatch(batch, {{}, kLast}, count, events);
  auto previous = kLast - std::max<std::uint64_t>(count, 1);
  for (auto event : events) {
    if (event.id.number <= previous || event.id.number > kLast) return false;
    previous = event.id.number;
    if (!event.hasMark() && !event.isOfInput()) event.idempotency = {};
    redis::BatchEncoder encoder;
    encoder.add(event);
    const auto bytes = encoder.finish();
    std::vector<EventView> again;
    redis::decodeBatch(bytes, event.id, 1, again);
    if (again.size() != 1 || !haveSameContent(again[0], event)) return false;
  }
  return true;
}

}  // namespace sse::test
