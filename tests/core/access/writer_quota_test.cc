#include "access/writer_quota.h"

#include <doctest/doctest.h>

using sse::access::WriterQuota;

TEST_CASE("each publisher has a limited number of writer slots") {
  WriterQuota quota;
  quota.set({.writers = 2});
  auto first = quota.enter("ann");
  const auto second = quota.enter("ann");
  CHECK(second != nullptr);
  CHECK(quota.enter("ann") == nullptr);
  CHECK(quota.enter("bob") != nullptr);
  first.reset();
  CHECK(quota.enter("ann") != nullptr);
}

TEST_CASE("a publisher gets half of the bytes, and a line may always shrink") {
  WriterQuota quota;
  quota.set({.bytes = 100 << 20});
  auto ann = quota.enter("ann");
  const auto bob = quota.enter("bob");
  const auto eve = quota.enter("eve");
  CHECK(!ann->resize(51 << 20));
  CHECK(ann->resize(50 << 20));
  CHECK(bob->resize(50 << 20));
  CHECK(!eve->resize(1 << 20));
  CHECK(eve->resize(WriterQuota::kMinShare));
  ann.reset();
  CHECK(eve->resize(50 << 20));
  quota.set({.bytes = 10 << 20});
  CHECK(eve->resize(40 << 20));
}
