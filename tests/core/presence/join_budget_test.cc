#include "presence/join_budget.h"

#include <doctest/doctest.h>

using namespace sse;
using namespace sse::presence;

TEST_CASE("join budget: joins count before the roster has them, and for every node until the peers confirm them") {
  const Clock::time_point now;
  JoinBudget budget;
  budget.setMemoryLimit(1800);
  budget.setPeers(2);
  budget.noteQueued(299);
  CHECK_FALSE(budget.isFull(0));
  budget.noteQueued(1);
  CHECK(budget.isFull(0));

  budget.noteStored(300, 300, 7, now);
  budget.release(6, now + JoinBudget::kMaxUnconfirmed / 2);
  CHECK(budget.isFull(300));
  SUBCASE("the peers confirm") { budget.release(7, now); }
  SUBCASE("a peer never confirms") { budget.release(6, now + JoinBudget::kMaxUnconfirmed); }
  CHECK_FALSE(budget.isFull(899));
  CHECK(budget.isFull(900));
}
