#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "transport/relay/dial.h"

// Answers of other nodes' HTTP ports to the upgrade: any head says who is there, or is refused with a reason.

using namespace sse;
using namespace sse::relay;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(bytes), size);
  const auto end = input.find("\r\n\r\n");
  if (end == std::string_view::npos) return 0;
  const auto verdict = judgeUpgradeAnswer(input.substr(0, end + 4));
  SSE_CHECK(verdict.ok() || !verdict.error().text.empty());
  return 0;
}
