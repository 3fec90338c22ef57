#include "kernel/name_claim.h"

#include <doctest/doctest.h>
#include <string>
#include <unistd.h>

namespace sse::kernel {

TEST_CASE("a name belongs to one node on the host until that node exits") {
  const auto name = "name-claim-test-" + std::to_string(::getpid());
  NameClaim second;
  {
    NameClaim first;
    CHECK(first.take(name));
    CHECK(!second.take(name));
    CHECK(second.take(name + "-8081"));
  }
  CHECK(NameClaim().take(name));
  CHECK(NameClaim().take(std::string(255, 'n') + name));
}

}  // namespace sse::kernel
