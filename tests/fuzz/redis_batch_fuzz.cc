#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "plugins/transport/redis/batch_checks.h"

/// The input is a byte with the number of events that the stream entry names, followed by the batch.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size == 0) return 0;
  SSE_CHECK(sse::test::decodesSafely({reinterpret_cast<const char*>(bytes) + 1, size - 1}, bytes[0]));
  return 0;
}
