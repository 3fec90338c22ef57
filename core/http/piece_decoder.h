#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "http/chunked_decoder.h"
#include "http/head.h"
#include "http/types.h"

namespace sse::http {

/// Finds the data and the end of one HTTP/1 body of any size, as it arrives: in chunks, by Content-Length, or none.
/// Keeps nothing of the data. Owned by its connection, lives on that one's thread.
class PieceDecoder {
 public:
  explicit PieceDecoder(const HeadFields& head);

  /// The data in `bytes`: a view into them or into `scratch`, which is empty before. `consumed` is what belongs to the
  /// body. Data in front of a bad chunk counts.
  std::string_view feed(std::string_view bytes, std::string& scratch, std::size_t& consumed);

  /// NeedMore until the body has ended or is malformed. Nothing is consumed after that.
  [[nodiscard]] Parse state() const { return state_; }
  /// Whether the client waits for 100 before it sends.
  [[nodiscard]] bool expectsContinue() const { return expects_continue_ && state_ == Parse::NeedMore; }

 private:
  ChunkedDecoder chunks_;
  std::uint64_t left_;  ///< of Content-Length
  const bool chunked_;
  const bool expects_continue_;
  Parse state_;
};

}  // namespace sse::http
