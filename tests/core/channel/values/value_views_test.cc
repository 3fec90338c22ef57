// The work that readers' patterns cause for publishers, and under the journal's lock.
#include "channel/values/value_views.h"

#include <array>
#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "channel/values/value_table.h"
#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;

namespace {

struct ViewedTable {
  ValueView& join(const std::string& pattern) {
    return table.views.of(*table.views.join(ChannelPattern::wildcard(pattern)->name(), 0, 0, SIZE_MAX));
  }
  void set(const std::string& channel) { table.put({Entry::make(test::draft(channel, "x")), placeOf(++changes)}, 0); }

  WakeList wakes;
  ValueTable table{wakes};
  std::uint64_t changes = 0;
};

}  // namespace

TEST_CASE("a change is matched against a bounded number of patterns, however many have readers") {
  ViewedTable world;
  for (std::size_t n = 0; n < 2 * ValueViews::kMaxCrowd; ++n) world.join("s/*-" + std::to_string(n));
  CHECK(world.table.views.crowd() == ValueViews::kMaxCrowd);
  CHECK(world.join("s/*-last").untracked);
  CHECK_FALSE(world.join("t/*").untracked);

  world.set("s/a-last");
  std::vector<const Log*> woken;
  world.wakes.takeNews(0, [&woken](const StoredLog& log, std::uint64_t /*first*/) -> std::uint64_t {
    woken.push_back(&log);
    return 0;
  });
  CHECK(woken == std::vector{world.table.views.anyChange()});
}

TEST_CASE("an index that is built in several reads has each value once, also those that change in between") {
  ViewedTable world;
  for (int n = 0; n < 100; ++n) world.set("s/" + std::to_string(n));
  ValueView& view = world.join("s/*");
  SearchTime used_up;
  while (!used_up.isOver()) used_up.spend(1);
  world.table.views.decide(view, world.table.rows().by_name, used_up);
  REQUIRE(view.search == ValueView::Search::Indexing);

  world.set("s/5");
  world.set("s/new");
  ValueCursor cursor;
  std::vector<Value> values;
  for (bool current = false; !current;) {
    SearchTime time;
    current = world.table.read(std::array{&view}, cursor, SIZE_MAX, time, values);
  }
  REQUIRE(values.size() == 101);
  CHECK(values[99].entry->channel() == "s/5");
  CHECK(values[100].entry->channel() == "s/new");
}
