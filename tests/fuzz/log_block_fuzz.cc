#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "support/log_block_checks.h"

// Blocks of the log index, as a disk or a Redis server returns them.

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  static const sse::log_index::Hasher hasher("log", 2);
  SSE_CHECK(sse::log_index::checks::decodesSafely(hasher, std::string(reinterpret_cast<const char*>(bytes), size)));
  return 0;
}
