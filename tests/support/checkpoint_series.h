// Checkpoints as a node records them in a cluster that has had many restarts.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "sse/conformance/fake_journal.h"
#include "sse/event.h"

namespace sse::checkpoint_series {

/// `count` checkpoints of the node `a`. Between two of them, one of `running` peers publishes, chosen at random.
inline std::vector<Checkpoint> afterRestarts(std::size_t ended, std::size_t running, std::size_t count) {
  const Tag own = conformance::tagOf("a");
  std::vector<Identity> highest{{own, 0}};
  for (std::size_t i = 0; i < ended + running; ++i) highest.push_back({conformance::tagOf(std::to_string(i) + "x"), 1});
  std::mt19937 random(1);
  std::vector<Checkpoint> series;
  for (std::uint64_t position = 1; position <= count; ++position) {
    const auto publisher = highest.end() - 1 - static_cast<std::ptrdiff_t>(random() % running);
    std::rotate(publisher, publisher + 1, highest.end());
    highest.back().number += 1;
    highest.front().number = position;
    series.push_back({own, position, highest, position / 2});
  }
  return series;
}

/// Checkpoints whose vectors grow, shrink, change anywhere and are sometimes empty.
inline std::vector<Checkpoint> arbitrary(std::size_t count) {
  std::mt19937 random(2);
  std::vector<Identity> highest;
  std::vector<Checkpoint> series;
  for (std::uint64_t position = 1; position <= count; ++position) {
    if (random() % 8 == 0) highest.resize(random() % 12, {conformance::tagOf("b"), position});
    if (!highest.empty()) highest[random() % highest.size()].number += random() % 2;
    series.push_back({conformance::tagOf("a"), position, highest});
  }
  return series;
}

inline bool same(const Checkpoint& a, const Checkpoint& b) {
  return a.node == b.node && a.position == b.position && a.highest == b.highest && a.own_number == b.own_number;
}

}  // namespace sse::checkpoint_series
