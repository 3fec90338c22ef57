#include "access/user_rate.h"

#include <doctest/doctest.h>
#include <string>

using sse::access::UserRate;
using UserVerdict = UserRate::Outcome::Verdict;

TEST_CASE("a user's bucket refills at the rate, up to the burst, and cannot be overdrawn") {
  UserRate rate;
  rate.set({2, 10});
  CHECK(rate.take("ann", 11, 0, 0).verdict == UserVerdict::OverBurst);
  CHECK(rate.take("ann", 10, 0, 0).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 1, 0, 499'000).verdict == UserVerdict::Wait);
  CHECK(rate.take("ann", 1, 0, 501'000).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 10, 0, 60'000'000).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 1, 0, 60'000'000).verdict == UserVerdict::Wait);
}

TEST_CASE("the wait of a request that has paid in part covers the whole cost of its retry") {
  UserRate rate;
  rate.set({1, 10});
  CHECK(rate.take("ann", 9, 0, 0).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 6, 3, 0).seconds == 5);
  CHECK(rate.take("ann", 6, 0, 5'000'000).verdict == UserVerdict::Taken);
}

TEST_CASE("a loop whose clock is behind neither adds nor removes a user's tokens") {
  UserRate rate;
  rate.set({1, 2});
  CHECK(rate.take("ann", 1, 0, 5'000'000).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 1, 0, 3'000'000).verdict == UserVerdict::Taken);
  CHECK(rate.take("ann", 1, 0, 5'000'000).verdict == UserVerdict::Wait);
}

TEST_CASE("only users whose buckets are not full take memory") {
  UserRate rate;
  rate.set({1, 10});
  for (int user = 0; user < 100'000; ++user) (void)rate.take(std::to_string(user), 1, 0, 0);
  CHECK(rate.take("ann", 10, 0, 0).verdict == UserVerdict::Taken);
  CHECK(rate.size() == 100'001);
  CHECK(rate.take("ann", 3, 0, 2'000'000).verdict == UserVerdict::Wait);
  CHECK(rate.size() == 1);
}
