#pragma once

#include <charconv>
#include <cstdint>
#include <string>

namespace sse::redis {

/// Says whether a log stores batches (see batch.h), and from which event on. It is a copy of two fields of the log's
/// metadata. [any]
struct Layout {
  std::string born;     ///< the log's first epoch, which is part of the names of its Redis keys
  std::string batched;  ///< empty if the log stores one entry per event; otherwise it starts with `boundary()`

  [[nodiscard]] bool hasBatches() const { return !batched.empty(); }
  /// Events up to this number are stream entries, and all later ones are in batches.
  [[nodiscard]] std::uint64_t boundary() const {
    std::uint64_t number = 0;
    std::from_chars(batched.data(), batched.data() + batched.size(), number);
    return number;
  }
  bool operator==(const Layout&) const = default;
};

}  // namespace sse::redis
