#include "presence/arriving_lists.h"

#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "presence/presence.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_loop.h"

using namespace sse;
using namespace sse::presence;

namespace {

/// A new node whose memory limit is the estimated size of 1,000 clients.
struct SmallNode {
  /// Returns `count` clients, whose IDs have the same length and begin at `first`.
  static std::vector<PresentClient> clients(int first, int count) {
    std::vector<PresentClient> list;
    list.reserve(static_cast<std::size_t>(count));
    for (int id = first; id < first + count; ++id) list.push_back({"room", std::to_string(10'000 + id), 1});
    return list;
  }

  const Tag a = conformance::tagOf("a");
  const Tag b = conformance::tagOf("b");
  conformance::FakeLoop loop;
  conformance::FakeBus bus{loop};
  Roster roster;
  const std::size_t client_bytes = roster.growthFor(clients(0, 1));
  std::size_t room = 0;
  int room_calls = 0;
  int failures = 0;
  ArrivingLists lists{bus,
                      loop,
                      roster,
                      {.limit = [this] { return 1000 * client_bytes; },
                       .make_room =
                           [this](std::size_t bytes) {
                             room = bytes;
                             ++room_calls;
                           },
                       .give_up = [this](std::size_t /*bytes*/) { ++failures; }}};
};

}  // namespace

TEST_CASE_FIXTURE(SmallNode, "arriving lists: a node gives up once, at the part that does not fit") {
  CHECK(lists.admitPart(a, true, clients(0, 400)));
  CHECK(lists.admitPart(a, false, clients(400, 300)));
  CHECK(room == 700 * client_bytes);
  CHECK_FALSE(lists.admitPart(a, false, clients(700, 100)));
  CHECK_FALSE(lists.admitList(b, clients(0, 1)));
  CHECK(failures == 1);
}

TEST_CASE_FIXTURE(SmallNode, "arriving lists: room is made for each percent of the limit, not for each part") {
  for (int id = 0; id < 505; ++id) CHECK(lists.admitPart(a, id == 0, clients(id, 1)));
  CHECK(room_calls == 50);
  CHECK(lists.admitList(a, clients(0, 505)));
  CHECK(room == 505 * client_bytes);
}

TEST_CASE_FIXTURE(SmallNode, "arriving lists: lists that fit one by one may not fit together") {
  roster.replace(a, clients(0, 400));
  CHECK_FALSE(lists.admitList(b, clients(400, 400)));
}

TEST_CASE_FIXTURE(SmallNode, "arriving lists: full lists fit although they are sent again, or share their clients") {
  CHECK(lists.admitPart(a, true, clients(0, 500)));
  CHECK(lists.admitPart(a, true, clients(0, 500)));
  CHECK(lists.admitPart(b, true, clients(0, 500)));
  CHECK(lists.admitList(a, clients(0, 500)));
  roster.replace(a, clients(0, 500));
  CHECK(lists.admitList(b, clients(0, 500)));
  CHECK(lists.admitList(a, clients(0, 500)));
  CHECK(room == 0);
}

TEST_CASE_FIXTURE(SmallNode, "arriving lists: a node that has been ready for a while never gives up") {
  bus.publish(NodeStateChanged{NodeStateChanged::State::Ready});
  loop.run();
  SUBCASE("soon after it became ready") {
    loop.advance(ArrivingLists::kProbation / 2);
    CHECK_FALSE(lists.admitList(a, clients(0, 900)));
  }
  SUBCASE("later") {
    loop.advance(ArrivingLists::kProbation);
    CHECK(lists.admitList(a, clients(0, 900)));
    CHECK(room == 900 * client_bytes);
  }
}

TEST_CASE_FIXTURE(SmallNode, "arriving lists: a node that serves does not give up over a new or returning peer") {
  CHECK(lists.admitList(a, {}));
  roster.replace(a, clients(0, 900));
  CHECK(lists.admitList(b, {}));
  CHECK(lists.admitList(a, clients(0, 950)));
  CHECK(failures == 0);
}
