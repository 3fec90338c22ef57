#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "channel/entry.h"
#include "sse/loop.h"

namespace sse::stream {

class ValueReader;

/// A hook that controls what a stream sends and when it ends. It is used for long polling and for protocols with their
/// own event format. A stream with a tap is always served by the Pump (pump.h), which writes to each stream
/// individually. Owned by its session and used on its loop.
class Tap {
 public:
  virtual ~Tap() = default;

  /// Receives each entry of the stream once, in order. `current` is true if the journal has no more. Returns the bytes
  /// to send instead of the entries and all gaps, or nullopt for the default encoding, in which case entries may be
  /// passed again.
  virtual std::optional<std::string> render(std::span<const channel::EntryRef> /*entries*/, bool /*current*/) {
    return std::nullopt;
  }
  /// Called when the stream has caught up. `line` is the `: current` comment with the node's version vector (naming.h),
  /// which the tap receives instead of the client. It is empty without `?identities=true`, and after the first call.
  virtual void takeCurrent(std::string_view /*line*/) {}
  /// Called when everything up to `cursor` has been written. Returns true to end the stream.
  virtual bool isOver(std::uint64_t cursor, bool current) = 0;
  /// Returns true if the stream is an ordinary response body, to which the node adds no lines. Such a body is
  /// terminated cleanly only if `isWhole` returns true.
  [[nodiscard]] virtual bool isBare() const { return false; }
  /// Returns true if the stream produces one response, as a poll does, instead of staying open.
  [[nodiscard]] virtual bool isResponse() const { return isBare(); }
  /// Returns true once `render` has returned the last bytes of the response body. Applies only if `isBare` is true.
  [[nodiscard]] virtual bool isWhole() const { return false; }
  /// Returns this tap as a ValueReader if the stream reads current values, or null if it reads events, as most do.
  [[nodiscard]] virtual ValueReader* values() { return nullptr; }

  Registration timer;  ///< ends the stream after StreamOptions::life
};

}  // namespace sse::stream
