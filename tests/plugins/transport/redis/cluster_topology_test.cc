#include "transport/redis/cluster_topology.h"

#include <doctest/doctest.h>
#include <string>

#include "reply_text.h"

namespace {

std::string shardMemberText(const std::string& endpoint, const std::string& role, const std::string& health) {
  using sse::test::bulk;
  return "*12\r\n" + bulk("port") + ":7000\r\n" + bulk("tls-port") + ":7001\r\n" + bulk("ip") + bulk("10.0.0.9") +
         bulk("endpoint") + bulk(endpoint) + bulk("role") + bulk(role) + bulk("health") + bulk(health);
}

std::string shardText(const std::string& first, const std::string& second) {
  return "*4\r\n" + sse::test::bulk("slots") + "*0\r\n" + sse::test::bulk("nodes") + "*2\r\n" + first + second;
}

}  // namespace

TEST_CASE("a key's hash slot depends only on its first pair of braces") {
  using sse::redis::hashSlotOf;
  CHECK(hashSlotOf("123456789") == 0x31C3);  // the check value in the Redis Cluster specification
  CHECK(hashSlotOf("{sse}:log") == 8273);
  CHECK(hashSlotOf("{sse}:0a1b2c3d:c:{news}") == 8273);
  CHECK(hashSlotOf("{grüße}:log") == 3194);
}

TEST_CASE("the members of a cluster have usable addresses, and failed ones are omitted") {
  using sse::redis::Endpoint;
  const auto reply = sse::test::replyOf(
      "*2\r\n" + shardText(shardMemberText("a", "master", "fail"), shardMemberText("b", "master", "online")) +
      shardText(shardMemberText("", "master", "online"), shardMemberText("?", "replica", "loading")));
  const auto members = sse::redis::clusterMembersOf(*reply, "seed", false);
  REQUIRE(members.size() == 3);
  CHECK(members[0].endpoint == Endpoint{"b", 7000});
  CHECK(members[1].endpoint == Endpoint{"seed", 7000});
  CHECK(members[2].endpoint == Endpoint{"10.0.0.9", 7000});
  CHECK(members[0].shard != members[1].shard);
  CHECK(members[1].shard == members[2].shard);
  CHECK(members[1].is_master);
  CHECK_FALSE(members[2].is_master);
  CHECK(sse::redis::clusterMembersOf(*reply, "seed", true)[0].endpoint.port == 7001);
}

TEST_CASE("CLUSTER SLOTS yields each server once, with a usable address") {
  using sse::redis::Endpoint;
  using sse::test::bulk;
  const auto plain = "*3\r\n" + bulk("a") + ":7000\r\n" + bulk("id1");
  const auto unnamed = "*4\r\n" + bulk("?") + ":7001\r\n" + bulk("id2") + sse::test::array({"ip", "10.0.0.9"});
  const auto unknown = "*4\r\n$-1\r\n:7002\r\n" + bulk("id3") + sse::test::array({"hostname", "c"});
  const auto reply = sse::test::replyOf("*3\r\n*4\r\n:0\r\n:9\r\n" + plain + unnamed + "*3\r\n:10\r\n:19\r\n" +
                                        unknown + "*4\r\n:20\r\n:16383\r\n" + plain + unnamed);
  const auto members = sse::redis::slotServersOf(*reply, "seed");
  REQUIRE(members.size() == 3);
  CHECK(members[0].endpoint == Endpoint{"a", 7000});
  CHECK(members[1].endpoint == Endpoint{"10.0.0.9", 7001});
  CHECK(members[2].endpoint == Endpoint{"seed", 7002});
  CHECK(members[2].hostname == "c");
  CHECK(members[0].shard == members[1].shard);
  CHECK(members[0].shard != members[2].shard);
  CHECK(members[0].is_master);
  CHECK_FALSE(members[1].is_master);
}
