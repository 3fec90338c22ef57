#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sse/form.h"
#include "sse/header.h"

/// HTTP as values: bytes in, values out. Nothing in this room knows a socket, a thread or a clock; every free function
/// and every const method may be called from any thread.
namespace sse::http {

/// What a parser says of the bytes it was given.
enum class Parse : std::uint8_t {
  NeedMore,  ///< fine so far, and not complete
  Done,      ///< complete; `consumed` says how many bytes
  Bad,       ///< refused; the Problem says what to answer, then the connection closes
};

/// What to answer when the bytes are bad.
struct Problem {
  int status = 0;      ///< of HTTP; 0: there is no problem
  std::string detail;  ///< for people: what was expected, what was found
};

using sse::sameWithoutCase;
/// Auth plugins see the lines of a request as they are.
using Header = HeaderLine;

enum class Method : std::uint8_t { Get, Head, Post, Put, Delete, Options, Patch, Other };
inline constexpr std::size_t kMethods = 8;

/// Sets `problem` and says Bad.
inline Parse refuse(Problem& problem, int status, std::string_view detail) {
  problem.status = status;
  problem.detail = detail;
  return Parse::Bad;
}

/// What the body of a request may take.
struct BodyTerms {
  std::size_t most = 0;  ///< bytes; 0: limits.body
  bool slow = false;     ///< if its length is not told, limits.piece_time counts in place of limits.body_time
};

/// Memory for one body that is not complete yet. It is given back when this is destroyed. [one thread]
class BodyRoom {
 public:
  virtual ~BodyRoom() = default;
  /// The body takes so many bytes now. False if there is no room for them.
  [[nodiscard]] virtual bool resize(std::size_t bytes) = 0;
};
/// A slow body of this size needs no BodyRoom.
inline constexpr std::size_t kSmallBody = 16 << 10;
inline constexpr const char* kNoBodyRoom =
    "body: not enough buffer memory for another large request body (limits.unfinished_lines); retry later";

/// What to say of a body with `got` bytes where `limit` are allowed.
[[nodiscard]] inline std::string tooLarge(std::size_t limit, std::string_view got) {
  return "body: expected at most " + std::to_string(limit) + " bytes (limits.body), got " + std::string(got);
}

using sse::hexDigit;

}  // namespace sse::http
