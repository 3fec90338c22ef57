#include "channel/patterns/match_time.h"

#include <doctest/doctest.h>
#include <vector>

#include "channel/patterns/selection.h"

using namespace std::chrono_literals;
using sse::channel::MatchTime;

namespace {

struct Matching {
  MatchTime time;
  MatchTime::Time now{1h};

  /// How many of `count` matches in a row are allowed.
  int match(MatchTime::Account& pattern, int count, MatchTime::Time::duration each) {
    int allowed = 0;
    for (; allowed < count && time.allows(pattern, now); ++allowed) {
      time.charge(pattern, now, now + each);
      now += each;
    }
    return allowed;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Matching, "slow patterns share a time budget, which is refilled in the next step") {
  MatchTime::Account first;
  MatchTime::Account second;
  CHECK(match(first, 1000, 1ms) < 40);
  CHECK(match(second, 1000, 1ms) <= 3);
  time.enterStep(1);
  CHECK(match(second, 20, 1ms) == 20);
}

TEST_CASE_FIXTURE(Matching, "slow patterns are detected even if one round of them takes seconds") {
  std::vector<MatchTime::Account> patterns(2000);
  int allowed = 0;
  for (int round = 0; round < 10; ++round) {
    for (auto& pattern : patterns) allowed += match(pattern, 1, 1ms);
  }
  CHECK(allowed == 2 * 2000);
}

TEST_CASE_FIXTURE(Matching,
                  "an ordinary pattern is still matched when the budget is used up, even after one slow match") {
  MatchTime::Account slow;
  MatchTime::Account usual;
  match(slow, 1000, 1ms);
  for (int round = 0; round < 10; ++round) {
    CHECK(match(usual, 1, 50ms) == 1);
    CHECK(match(usual, 100, 1us) == 100);
  }
  CHECK_FALSE(time.allows(slow, now));
}

TEST_CASE("a selection without time left still rules out channels with a different prefix") {
  const sse::channel::Selection selection({sse::match::Pattern::url("/ann/(.*1.{200}x)")->name()});
  std::string name = "/ann/" + std::string(240, '0');
  std::uint32_t random = 1;
  for (int tries = 0; tries < 100'000 && selection.tryHas(name).has_value(); ++tries) {
    for (std::size_t i = 5; i < name.size(); ++i) {
      random = random * 1'664'525 + 1'013'904'223;
      name[i] = random >> 31U == 0 ? '0' : '1';
    }
  }
  CHECK_FALSE(selection.tryHas(name).has_value());
  CHECK(selection.tryHas("/bob/1") == false);
}
