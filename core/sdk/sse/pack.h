#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"

/// A *pack* stores several chunks of a run, all from one writer, as one record of the event log. It has the event
/// number of its last chunk, and the others are numbered backward: pack 12 with three chunks holds the events 10, 11
/// and 12. It contains each chunk's mark and body, each preceded by its size as a two-byte little-endian integer. All
/// functions: [any]
namespace sse::pack {

inline constexpr std::size_t kMostPieces = 256;
inline constexpr std::size_t kMostBytes = 64 << 10;
inline constexpr std::size_t kSizeBytes = 2;

/// Returns how many leading `events` of one EventsOffered fit into one record. If that is 1, the first event is stored
/// without a pack.
[[nodiscard]] inline std::size_t countFitting(std::span<const EventView> events) {
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const auto& event : events.first(std::min(events.size(), kMostPieces))) {
    bytes += 2 * kSizeBytes + event.idempotency.size() + event.body.size();
    if (!event.isPiece() || event.channel != events.front().channel || bytes > kMostBytes) break;
    ++count;
  }
  return std::max<std::size_t>(count, 1);
}

/// Encodes chunks as a pack. They must fit into one; see `countFitting`.
[[nodiscard]] inline std::string encode(std::span<const EventView> pieces) {
  std::string bytes;
  for (const auto& piece : pieces) {
    for (const auto part : {piece.idempotency, piece.body}) {
      bytes += static_cast<char>(part.size() % 256);
      bytes += static_cast<char>(part.size() / 256);
      bytes += part;
    }
  }
  return bytes;
}

/// Appends the chunks of `pack` to `events`. They point into its channel and body. For a damaged pack, appends one
/// EventKind::Hole.
inline void unpack(const EventView& pack, std::vector<EventView>& events) {
  auto rest = pack.body;
  const auto read = [&rest](std::string_view& part) {
    if (rest.size() < kSizeBytes) return false;
    const std::size_t size = static_cast<std::uint8_t>(rest[0]) + 256U * static_cast<std::uint8_t>(rest[1]);
    part = rest.substr(kSizeBytes, size);
    rest.remove_prefix(kSizeBytes + part.size());
    return part.size() == size;
  };
  const std::size_t first = events.size();
  const auto most = std::min<std::uint64_t>(kMostPieces, pack.id.number);
  do {
    auto& piece = events.emplace_back(pack);
    if (!read(piece.idempotency) || !read(piece.body) || !piece.isPiece() || events.size() - first > most) {
      events.resize(first);
      auto& hole = events.emplace_back();
      hole.kind = EventKind::Hole;
      hole.id = pack.id;
      return;
    }
  } while (!rest.empty());
  for (std::size_t i = first; i < events.size(); ++i) events[i].id.number -= events.size() - 1 - i;
}

/// Keeps only the events with numbers above `after` and up to `until`, since a read may start or end inside a pack.
inline void keepBetween(std::vector<EventView>& events, std::uint64_t after, std::uint64_t until) {
  std::erase_if(events, [&](const EventView& event) { return event.id.number <= after || event.id.number > until; });
}

}  // namespace sse::pack
