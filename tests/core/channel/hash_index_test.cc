#include "channel/hash_index.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <numeric>
#include <random>
#include <set>

using sse::channel::HashIndex;

TEST_CASE("an index finds what was added and not removed, and shows each item in one slice") {
  // Few hashes, on both sides of the array's end: items share homes, and runs of them wrap around.
  const auto hash_of = [](int item) { return static_cast<std::uint64_t>(item % 40 - 20); };
  std::vector<int> items(90);
  std::iota(items.begin(), items.end(), 0);
  HashIndex<int> index;
  std::set<int> model;
  std::mt19937 chance;
  for (int step = 0; step < 1000; ++step) {
    int& item = items[chance() % items.size()];
    const bool was_there = model.erase(item) == 1;
    REQUIRE(index.remove(hash_of(item), item) == was_there);
    if (!was_there) {
      index.add(hash_of(item), item);
      model.insert(item);
    }
    REQUIRE(index.size() == model.size());
    REQUIRE(std::ranges::all_of(items, [&](const int& each) {
      return index.find(hash_of(each), [&](int other) { return other == each; }) ==
             (model.contains(each) ? &each : nullptr);
    }));
    std::multiset<int> shown;
    for (std::size_t home = 0; home < index.homes(); home += 4) {
      index.each(home, home + 4, [&](int each) { shown.insert(each); });
    }
    REQUIRE(std::ranges::equal(shown, model));
  }
}
