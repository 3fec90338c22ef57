#include "http/piece_decoder.h"

#include <algorithm>

namespace sse::http {

PieceDecoder::PieceDecoder(const HeadFields& head)
    : left_(head.content_length.value_or(0)),
      chunked_(head.chunked),
      expects_continue_(head.expect_continue),
      state_(chunked_ || left_ > 0 ? Parse::NeedMore : Parse::Done) {}

std::string_view PieceDecoder::feed(std::string_view bytes, std::string& scratch, std::size_t& consumed) {
  consumed = 0;
  if (state_ != Parse::NeedMore) return {};
  if (chunked_) {
    Problem problem;
    state_ = chunks_.feed(bytes, ChunkedDecoder::kEndless, scratch, consumed, problem);
    return scratch;
  }
  consumed = static_cast<std::size_t>(std::min<std::uint64_t>(left_, bytes.size()));
  left_ -= consumed;
  if (left_ == 0) state_ = Parse::Done;
  return bytes.substr(0, consumed);
}

}  // namespace sse::http
