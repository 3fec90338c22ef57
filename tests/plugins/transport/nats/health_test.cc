#include "transport/nats/health.h"

#include <doctest/doctest.h>

using namespace sse;
using namespace sse::nats;

namespace {

const Clock::time_point kBegin{std::chrono::hours(1)};

Clock::time_point at(int milliseconds) { return kBegin + Duration(milliseconds); }

/// Of a connection that has a consumer since `at(0)`.
Health following(bool replicated) {
  Health health;
  health.begin(kBegin);
  health.follow(kBegin, replicated);
  health.followed(kBegin);
  return health;
}

}  // namespace

TEST_CASE("a server is overdue if the consumer is silent, or a stream query gets no response") {
  for (const auto& [replicated, limit] : {std::pair{true, 4'500}, {false, 8'000}}) {
    auto health = following(replicated);
    CHECK_FALSE(health.isOverdue(at(3'500)));
    CHECK(health.isOverdue(at(3'501)));
    CHECK(health.ask(at(0)));
    CHECK_FALSE(health.ask(at(100)));
    health.hear(at(limit));
    CHECK_FALSE(health.isOverdue(at(limit)));
    CHECK(health.isOverdue(at(limit + 1)));
    CHECK(health.answered(at(limit), true));
    CHECK_FALSE(health.isOverdue(at(limit + 1)));
  }
}

TEST_CASE("the stream is queried every two seconds, and sooner after an error") {
  auto health = following(true);
  CHECK_FALSE(health.isTimeToAsk(at(1'999)));
  CHECK(health.isTimeToAsk(at(2'000)));
  CHECK_FALSE(health.isTimeToAsk(at(2'001)));
  CHECK(health.answered(at(2'100), false));
  CHECK(health.isTimeToAsk(at(2'350)));
}

TEST_CASE("a server counts as partitioned if no leader responds for a while") {
  auto health = following(true);
  CHECK(health.answered(at(0), false));
  CHECK(health.answered(at(1'400), false));
  CHECK(health.answered(at(1'450), true));
  CHECK(health.answered(at(1'500), false));
  CHECK(health.answered(at(2'999), false));
  CHECK_FALSE(health.answered(at(3'000), false));
}

TEST_CASE("the timeout for creating a consumer in a cluster grows for three attempts, and then resets") {
  Health health;
  for (const int limit : {750, 1'500, 3'000, 750, 1'500}) {
    health.begin(kBegin);
    health.follow(kBegin, true);
    CHECK(health.isFollowing());
    CHECK_FALSE(health.isOverdue(at(limit)));
    CHECK(health.isOverdue(at(limit + 1)));
  }
  health.settle();
  health.begin(kBegin);
  health.follow(kBegin, true);
  CHECK(health.isOverdue(at(751)));
}

TEST_CASE("a single server gets up to 20 seconds to respond while its data keeps arriving") {
  auto health = following(false);
  CHECK(health.ask(at(0)));
  health.onData(at(10'000));
  CHECK_FALSE(health.isOverdue(at(13'500)));
  CHECK(health.isOverdue(at(13'501)));
  health.onData(at(20'000));
  CHECK_FALSE(health.isOverdue(at(20'000)));
  CHECK(health.isOverdue(at(20'001)));
}

TEST_CASE("the wait for a single server's response does not count as its consumer's silence") {
  auto health = following(false);
  CHECK(health.ask(at(2'000)));
  health.onData(at(9'000));
  CHECK(health.answered(at(9'000), true));
  CHECK_FALSE(health.isOverdue(at(10'500)));
  CHECK(health.isOverdue(at(10'501)));
}

TEST_CASE("other data does not excuse a silent consumer in a cluster") {
  auto health = following(true);
  CHECK(health.ask(at(2'000)));
  health.onData(at(3'000));
  CHECK(health.isOverdue(at(3'501)));
}
