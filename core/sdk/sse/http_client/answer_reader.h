#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sse/http_client.h"
#include "sse/result.h"

namespace sse::http_client {

/// Parses one HTTP response incrementally. Buffers at most kMaxHead plus the maximum body size. Owned by its
/// connection. [control]
class AnswerReader {
 public:
  static constexpr std::size_t kMaxHead = std::size_t{16} << 10U;

  /// `largest` is the maximum body size in bytes. Set `head_only` for a HEAD request, whose response has no body
  /// regardless of its headers.
  explicit AnswerReader(std::size_t largest, bool head_only = false) : largest_(largest), head_only_(head_only) {}

  /// Consumes the next bytes. Returns the response once it is complete, nullopt until then, or an error if the response
  /// is malformed or too large.
  Result<std::optional<HttpAnswer>> take(std::string_view bytes);
  /// Call this when the connection closes. Returns the response if the close delimits its body, otherwise an error.
  Result<HttpAnswer> end();
  /// Returns true once any bytes have been received.
  [[nodiscard]] bool begun() const { return begun_; }
  /// Returns true if the connection can carry another request. Valid only once the response is complete.
  [[nodiscard]] bool reusable() const { return reusable_; }

 private:
  enum class Part : std::uint8_t { Head, Length, UntilEnd, ChunkSize, Chunk, ChunkEnd, Trailer };

  Result<bool> step();
  Result<bool> readHead();
  Result<bool> beginBody();
  Result<bool> beginLength(const std::string& text);
  Result<bool> readChunkSize();
  Result<bool> readChunkEnd();
  Result<bool> readTrailer();
  [[nodiscard]] Result<std::optional<std::string_view>> line() const;
  Result<bool> moveBody();

  std::size_t largest_;
  bool head_only_;
  Part part_ = Part::Head;
  bool begun_ = false;
  bool whole_ = false;
  bool reusable_ = false;
  std::string rest_;        ///< bytes received but not yet parsed
  std::uint64_t left_ = 0;  ///< bytes of the body or the chunk that are still to come
  HttpAnswer answer_;
};

}  // namespace sse::http_client
