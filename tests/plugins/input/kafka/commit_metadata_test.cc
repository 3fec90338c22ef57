#include "input/kafka/commit_metadata.h"

#include <doctest/doctest.h>

namespace sse::kafka {
namespace {

TEST_CASE("commit metadata keeps its fields, and the prefix and epoch that version 0.3.0 reads") {
  const CommitMetadata metadata{{1, 2}, 3, 4, 5, TableFault::Rewound, true, true};
  for (const char* epoch : {"", "0a1b2c3d"}) CHECK(CommitMetadata::parse(metadata.format(epoch)) == metadata);
  CHECK(metadata.format("0a1b2c3d").starts_with("sse-cluster relay "));
  CHECK(metadata.format("0a1b2c3d").ends_with("0a1b2c3d"));
  CHECK_FALSE(metadata.format("").starts_with("sse-cluster relay "));
}

TEST_CASE("commit metadata from other versions and other programs has the defaults") {
  for (const char* stored :
       {"", "sse-cluster relay 0a1b2c3d", "tool fault=1", "sse-cluster log new=1 synced=-1 fault="}) {
    CHECK(CommitMetadata::parse(stored) == CommitMetadata());
  }
}

}  // namespace
}  // namespace sse::kafka
