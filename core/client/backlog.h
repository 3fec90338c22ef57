#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sse::client {

/// Buffers the most recent part of a streamed request body, which the writer may have to resend. Offsets are relative
/// to the start of the body. Each byte of invalid UTF-8 is replaced with U+FFFD, and the result does not depend on how
/// the input is split.
///
/// Owned by the writer. It uses no clock and performs no I/O. [any, one at a time]
class Backlog {
 public:
  /// Bytes retained before the confirmed offset. With the relay, a node that crashes may have confirmed more than its
  /// peers have received.
  static constexpr std::uint64_t kMargin = std::uint64_t{4} << 20U;

  /// Appends input. An incomplete character at the end is buffered until the rest arrives.
  void append(std::string_view input);
  /// Marks the end of the input.
  void finish();

  /// Records that a node has stored the body up to `offset`. Returns true if the confirmed offset advanced.
  bool confirm(std::uint64_t offset);
  /// Moves the confirmed offset back, because a node has the body only up to `offset`. Returns false if the bytes from
  /// there on are no longer buffered.
  bool rewind(std::uint64_t offset);

  /// Returns the bytes from `offset`, which must be at least `confirmed()`. The view is valid until the next change.
  [[nodiscard]] std::string_view from(std::uint64_t offset) const {
    return std::string_view(bytes_).substr(offset - first_);
  }
  [[nodiscard]] std::uint64_t confirmed() const { return confirmed_; }
  [[nodiscard]] std::uint64_t end() const { return first_ + bytes_.size(); }
  [[nodiscard]] bool finished() const { return finished_; }

 private:
  std::string bytes_;
  std::string cut_;          ///< an incomplete UTF-8 character
  std::uint64_t first_ = 0;  ///< offset in the body at which `bytes_` starts
  std::uint64_t confirmed_ = 0;
  bool finished_ = false;
};

}  // namespace sse::client
