#pragma once

#include <cstdint>

namespace sse::stream {

/// How a client takes the blocks of a stream that hold no event.
enum class ClientKind : std::uint8_t {
  /// Shows its application every block that ends, also an empty one: it gets none.
  Plain,
  /// An `EventSource` by the standard. Some (Firefox, Safari) keep an id only if data comes with it, so that it gets
  /// its position as an event too, for which no application listens.
  EventSource,
  /// Keeps the id of each block that ends, and shows its application events alone, of every name: this program's own
  /// commands, htmx 4, and an `EventSource` made with XMLHttpRequest, as in React Native.
  KeepsId,
  /// A client of another protocol (sse/protocol.h): it gets events and comments, and no position or `gap` of ours.
  EventsOnly,
};

/// Whether the client gets Entry::plainBlock.
constexpr bool takesPlainBlocks(ClientKind kind) { return kind == ClientKind::Plain || kind == ClientKind::EventsOnly; }

}  // namespace sse::stream
