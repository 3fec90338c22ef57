#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "publish/body_cutter.h"

// The cutter of bodies that grow: a body gives the same events, however its bytes arrive.

using sse::publish::BodyCutter;

namespace {

struct Outcome {
  std::string events;
  bool refused = false;
};

/// The body comes `step` bytes at a time.
Outcome cutUp(BodyCutter::Kind kind, std::string_view body, std::size_t step) {
  constexpr std::size_t kMost = 64;
  BodyCutter cutter(kind, kMost);
  Outcome outcome;
  std::size_t begin = 0;
  std::size_t end = std::min(step, body.size());
  while (begin < body.size()) {
    const std::string come(body.substr(begin, end - begin));
    const auto cut = cutter.cut(come, begin == 0, end == body.size());
    outcome.refused = !cut;
    if (!cut || (cut->size == 0 && end == body.size())) break;
    // A line has room for its CRLF, whether it has one or not.
    SSE_CHECK(cut->size <= come.size() && cut->data.value_or("").size() <= kMost + 2);
    if (cut->data && kind != BodyCutter::Kind::Text) outcome.events.append("\xFF").append(cut->event).append("\xFF");
    outcome.events += cut->data.value_or("");
    begin += cut->size;
    if (cut->size == 0 || begin == end) end = std::min(end + step, body.size());
  }
  return outcome;
}

}  // namespace

/// The input is a byte for the kind, one for the step, and the body.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto kind = static_cast<BodyCutter::Kind>(bytes[0] % 3);
  const std::string_view body(reinterpret_cast<const char*>(bytes) + 2, size - 2);
  const auto whole = cutUp(kind, body, body.size());
  const auto pieces = cutUp(kind, body, 1 + bytes[1] % 16);
  SSE_CHECK(whole.refused == pieces.refused);
  // Text is published as it comes, so more or less of it precedes a refusal.
  SSE_CHECK(whole.events == pieces.events || (whole.refused && kind == BodyCutter::Kind::Text));
  return 0;
}
