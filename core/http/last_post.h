#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "http/head.h"

namespace sse::http {

/// Caches the most recent POST request head (request line and headers) to avoid parsing it again. Publishers typically
/// repeat the same headers, changing only the path, `Content-Length`, and per-request values of a fixed size such as
/// `Idempotency-Key`. A head that differs in any other way must go through HeadParser. Owned by a server and used on
/// its loop.
///
/// Invariant: when `recognise` matches a head, its result is the same as HeadParser's.
class LastPost {
 public:
  /// Caches the complete request head `bytes`, which HeadParser has parsed into `head`. Ignores anything but a POST
  /// with a `Content-Length`.
  void keep(std::string_view bytes, const Head& head);
  /// If `bytes` starts with a head that matches the cached one, fills `into` and returns the head's size. Otherwise
  /// returns 0.
  [[nodiscard]] std::size_t recognise(std::string_view bytes, Head& into) const;

 private:
  /// The location of one header. Offsets are relative to the space after the request target, and exclude the digits of
  /// `Content-Length`.
  struct Line {
    std::size_t name_at;
    std::size_t name_size;
    std::size_t value_at;
    std::size_t value_size;
  };

  /// Returns true if `bytes` starts with `kept`, apart from per-request values. `kept` is the cached text at `offset`.
  [[nodiscard]] bool matches(std::string_view bytes, std::string_view kept, std::size_t offset) const;

  std::string before_;  ///< from the end of the target to the length's digits; empty if nothing is cached
  std::string behind_;  ///< everything after the length's digits
  std::vector<Line> lines_;
  std::vector<Line> varying_;  ///< those of `lines_` that have per-request values
  HeadFields fields_;          ///< parsed fields of the cached head; `recognise` replaces their string views
};

}  // namespace sse::http
