#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "http/chunked_decoder.h"
#include "http/head.h"
#include "http/types.h"

namespace sse::http {

/// Incrementally decodes one HTTP/1 body of any size, which may be chunked, have a Content-Length, or be absent. It
/// buffers no data. Owned by a connection and used on its thread.
class PieceDecoder {
 public:
  explicit PieceDecoder(const HeadFields& head);

  /// Returns the body data in `bytes`, as a view into either `bytes` or `scratch`, which must be empty on entry. Sets
  /// `consumed` to the number of bytes that belong to the body. Data before a malformed chunk is still returned.
  std::string_view feed(std::string_view bytes, std::string& scratch, std::size_t& consumed);

  /// NeedMore until the body has ended or is malformed. Nothing is consumed after that.
  [[nodiscard]] Parse state() const { return state_; }
  /// Returns true if the client waits for `100 Continue` before sending the body.
  [[nodiscard]] bool expectsContinue() const { return expects_continue_ && state_ == Parse::NeedMore; }

 private:
  ChunkedDecoder chunks_;
  std::uint64_t left_;  ///< remaining bytes of Content-Length
  const bool chunked_;
  const bool expects_continue_;
  Parse state_;
};

}  // namespace sse::http
