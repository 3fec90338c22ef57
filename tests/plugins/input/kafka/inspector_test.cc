#include "input/kafka/inspector.h"

#include <doctest/doctest.h>
#include <librdkafka/rdkafka.h>

namespace sse::kafka {
namespace {

TEST_CASE("the retention of tombstones is not guessed if no broker responds") {
  auto* client = rd_kafka_new(RD_KAFKA_CONSUMER, nullptr, nullptr, 0);
  REQUIRE(client != nullptr);
  CHECK_FALSE(static_cast<bool>(Inspector(client).tombstoneRetentionMs("t")));
  rd_kafka_destroy(client);
}

}  // namespace
}  // namespace sse::kafka
