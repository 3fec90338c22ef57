#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sse::client {

/// The newest part of a body that grows: what its writer may have to send again. Offsets count from the body's first
/// byte. The body is UTF-8: each byte of the input that is not becomes U+FFFD, wherever the input is cut.
///
/// Owned by the writer. Pure: no clock, no I/O. [any, one at a time]
class Backlog {
 public:
  /// Kept below the confirmed offset. With the relay, a node that dies may have confirmed more than its peers have.
  static constexpr std::uint64_t kMargin = std::uint64_t{4} << 20U;

  /// Adds the next bytes of the input. A character that is cut off waits for its rest.
  void append(std::string_view input);
  /// The input has ended.
  void finish();

  /// A node has stored the body up to `offset`. True if that is more than was known.
  bool confirm(std::uint64_t offset);
  /// A node has less than was confirmed: the body up to `offset`. False if the bytes from there on are not kept.
  bool rewind(std::uint64_t offset);

  /// The bytes from `offset` on, which is `confirmed()` at least. Valid until the next change.
  [[nodiscard]] std::string_view from(std::uint64_t offset) const {
    return std::string_view(bytes_).substr(offset - first_);
  }
  [[nodiscard]] std::uint64_t confirmed() const { return confirmed_; }
  [[nodiscard]] std::uint64_t end() const { return first_ + bytes_.size(); }
  [[nodiscard]] bool finished() const { return finished_; }

 private:
  std::string bytes_;
  std::string cut_;          ///< the beginning of a character
  std::uint64_t first_ = 0;  ///< offset of `bytes_`
  std::uint64_t confirmed_ = 0;
  bool finished_ = false;
};

}  // namespace sse::client
