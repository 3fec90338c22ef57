#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "http/head.h"

namespace sse::http {

/// Spares the parser the heads that it has seen before. A publisher sends the same lines again and again, and only
/// the path and the `Content-Length` change. A head that differs in anything else is for HeadParser. Owned by a server,
/// lives on its loop.
///
/// Always holds: `recognise` says of a head what HeadParser would say.
class LastPost {
 public:
  /// `bytes` are a whole head, and HeadParser has made `head` of them. Only a POST with a length is kept.
  void keep(std::string_view bytes, const Head& head);
  /// The size of the head that `bytes` begin with, if it is like the one that is kept; `into` is set then. Else 0.
  [[nodiscard]] std::size_t recognise(std::string_view bytes, Head& into) const;

 private:
  /// Places are counted from the space behind the target, as if the length had no digits.
  struct Line {
    std::size_t name_at;
    std::size_t name_size;
    std::size_t value_at;
    std::size_t value_size;
  };

  std::string before_;  ///< from that space up to the length's digits; empty: nothing is kept
  std::string behind_;  ///< from there to the end
  std::vector<Line> lines_;
  HeadFields fields_;  ///< its views are not used
};

}  // namespace sse::http
