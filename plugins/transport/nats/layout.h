#pragma once

#include <cstdint>
#include <string>

#include "sse/pack.h"

namespace sse::nats {

/// How a stream is named and numbered, depending on whether it uses *packs*, which store several chunks of a run in one
/// message. A value type.
///
/// NATS gives each message a sequence number. With packs, the number of a message's last event is 256 times that, which
/// leaves room for the earlier chunks. For example, if message 3 has two chunks, they are the events 767 and 768.
struct Layout {
  bool packs = false;

  /// Returns the stream's name on the server, given the option nats.stream. Both layouts use the same subjects, which
  /// the server assigns to only one stream, so a node can never use a stream with the other numbering.
  [[nodiscard]] std::string nameOf(const std::string& stream) const { return packs ? stream + "+packs" : stream; }

  /// The number of a message's last event.
  [[nodiscard]] std::uint64_t numberOf(std::uint64_t sequence) const { return sequence * step(); }
  /// The sequence number of the message that contains the event `number`.
  [[nodiscard]] std::uint64_t sequenceOf(std::uint64_t number) const {
    return number == 0 ? 0 : sequenceUpto(number - 1) + 1;
  }
  /// The sequence number of the last message that contains no event after `number`.
  [[nodiscard]] std::uint64_t sequenceUpto(std::uint64_t number) const { return number / step(); }

 private:
  [[nodiscard]] std::uint64_t step() const { return packs ? pack::kMostPieces : 1; }
};

}  // namespace sse::nats
