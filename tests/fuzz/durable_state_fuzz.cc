#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "protocol/durable/stream.h"

// What is kept with a Durable Stream: any text is read or passed over, and what an Edit keeps is read back the same.

using namespace sse;

namespace {

std::string_view nextLine(std::string_view& input) {
  const auto line = input.substr(0, input.find('\n'));
  input.remove_prefix(std::min(line.size() + 1, input.size()));
  return line;
}

Tail tailWith(std::string_view terms, std::string_view from) {
  const auto value = [terms, from](std::string_view name) { return std::string(name.empty() ? terms : from); };
  return {.exists = true, .first = 5, .last = 9, .log = {'l', 'o', 'g', '0', '0', '0', '0', '0'}, .value = value};
}

}  // namespace

/// The input is three lines: the stream's terms, what a fork has of its sources, and an offset.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(bytes), size);
  const auto terms = nextLine(input);
  const auto tail = tailWith(terms, nextLine(input));
  const auto offset = durable::Offset::parse(input);
  SSE_CHECK(!offset || offset->text() == input);
  const auto stream = durable::Stream::of(tail);
  if (!stream) return 0;
  if (stream->lives() && stream->needsUse()) SSE_CHECK(stream->ttl_s.has_value());
  const auto after = offset ? offset->number : 0;
  SSE_CHECK(stream->era.follows(stream->era.at(after)));
  const auto stretches = stream->stretches("s", tail, after);
  SSE_CHECK(!stretches || stretches->back().channel == "s");
  const auto kept = stream->edit(Duration(1000)).values.at("");
  const auto again = durable::Stream::of(tailWith(kept, ""));
  SSE_CHECK(again && again->type == stream->type && again->ttl_s == stream->ttl_s && again->source == stream->source);
  SSE_CHECK(again->seq == stream->seq && again->forks == stream->forks && again->era.loss == stream->era.loss);
  return 0;
}
