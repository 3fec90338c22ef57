#include "shared/log_index/log_index.h"

#include <algorithm>
#include <cstdlib>
#include <doctest/doctest.h>
#include <map>
#include <random>
#include <string>
#include <vector>

// A model test: several nodes index one log and share its blocks, and every page is compared with a plain scan.

using namespace sse;
using namespace sse::log_index;

namespace {

struct ModelEvent {
  EventKind kind = EventKind::Channel;
  std::vector<std::string> channels;
  std::string more_channels;
  bool has_body = true;

  [[nodiscard]] EventView view() const {
    EventView event;
    event.kind = kind;
    if (!channels.empty()) event.channel = channels.front();
    event.more_channels = more_channels;
    event.body = has_body ? "data: x\n" : "";
    return event;
  }
  [[nodiscard]] bool isFor(const std::vector<std::string>& wanted) const {
    if (channels.empty() || kind > EventKind::Restricted) return true;
    return std::ranges::find_first_of(channels, wanted) != channels.end();
  }
  [[nodiscard]] bool counts() const {
    return kind == EventKind::Several || (has_body && (kind == EventKind::Channel || kind == EventKind::Broadcast));
  }
};

struct ModelTerms {
  std::uint64_t span = 8;
  unsigned hash_bits = 2;
  std::uint64_t burst = 6;  ///< maximum number of events appended in one step
  int steps = 300;
  std::uint64_t channels = 7;
};

/// How often the runs reached each path, so that the test cannot pass by scanning alone.
struct Coverage {
  std::size_t slices = 0;
  std::size_t groups = 0;
  std::size_t scans = 0;
  std::size_t damaged = 0;
  std::size_t rebuilt = 0;
};

class IndexModel {
 public:
  IndexModel(std::uint64_t seed, const ModelTerms& terms, Coverage& coverage)
      : terms_(terms), coverage_(coverage), random_(seed), hasher_(std::to_string(seed), terms.hash_bits) {
    has_records_ = seed % 2 == 0;
    nodes_.assign(3, LogIndex(hasher_, terms.span, 0));
  }

  void run() {
    for (int i = 0; i < terms_.steps; ++i) {
      auto& node = nodes_[below(nodes_.size())];
      step(node);
      compare(node, below(2) == 0 ? Direction::Forward : Direction::Backward);
    }
    for (auto& node : nodes_) checkRecovery(node);
  }

 private:
  std::uint64_t below(std::uint64_t end) { return random_() % end; }
  std::string anyChannel() { return "c" + std::to_string(below(2) == 0 ? 0 : below(terms_.channels)); }
  std::uint64_t anyNumber() {
    if (log_.empty() || below(8) == 0) return below(last_ + 3);
    return std::next(log_.begin(), static_cast<std::ptrdiff_t>(below(log_.size())))->first - below(2);
  }

  [[nodiscard]] Location locationOf(std::uint64_t number) const {
    if (!has_records_) return {.number = number};
    return {number, number / 5 * 5 + 2, static_cast<std::uint32_t>(number * 977), static_cast<std::uint32_t>(number)};
  }

  void step(LogIndex& node) {
    const auto choice = below(100);
    if (choice < 2) return node.limitMemory(below(3) == 0 ? SIZE_MAX : node.memoryUsage() >> below(12));
    if (choice < 30) return append();
    if (choice < 55) return follow(node, below(3) == 0 ? anyNumber() : last_);
    if (choice < 73) return storeNextBlock(node);
    if (choice < 78) return deliverLateBlock(node);
    if (choice < 81) return deleteChannel();
    if (choice < 83) return trimLog();
    if (choice < 87) return node.trim(lost_);
    if (choice < 90) return restart(node);
    if (choice < 91) return node.restartTail(anyNumber() % (last_ + 1));
    if (choice < 95) return damageBlock();
    rebuild(node);
  }

  void append() {
    if (below(40) == 0) last_ += 1'000'000 + below(8);
    for (auto count = 1 + below(terms_.burst); count > 0; --count) {
      ModelEvent event;
      event.kind = below(2) == 0 ? EventKind::Channel : static_cast<EventKind>(below(9));
      event.has_body = below(5) != 0;
      if (event.kind != EventKind::Broadcast && event.kind != EventKind::Hole) event.channels = {anyChannel()};
      if (event.kind == EventKind::Several || event.kind == EventKind::Restricted) {
        for (auto more = below(12); more > 0; --more)
          event.more_channels += event.channels.emplace_back(anyChannel()) + "\n";
      }
      log_[++last_] = event;
    }
  }

  template <typename Index>
  void feed(Index& index, Range range) {
    for (auto at = log_.upper_bound(range.after); at != log_.end() && at->first <= range.upto; ++at)
      index.add(at->second.view(), locationOf(at->first));
    index.advance(range.upto);
  }

  /// Delivers a few events a second time, as a feed does after a reconnect.
  void follow(LogIndex& node, std::uint64_t upto) {
    feed(node, {node.tail().upto - std::min(node.tail().upto, below(3)), std::min(upto, last_)});
  }

  void adopt(LogIndex& node, const std::string& bytes) {
    if (auto directory = Directory::decode(hasher_, bytes)) node.addBlock(std::move(*directory));
  }

  /// The first block stored under a key wins, and its author may learn that much later.
  void storeNextBlock(LogIndex& node) {
    const auto block = node.nextBlock();
    REQUIRE(block.has_value() == node.hasNextBlock());
    if (!block) return;
    auto& stored = blocks_.try_emplace(block->range.after, block->bytes).first->second;
    if (!Directory::decode(hasher_, stored)) stored = block->bytes;
    late_.push_back(stored);
    if (below(4) != 0) adopt(node, stored);
  }

  void deliverLateBlock(LogIndex& node) {
    if (!late_.empty()) adopt(node, late_[below(late_.size())]);
  }

  void deleteChannel() {
    const auto channel = anyChannel();
    std::erase_if(log_, [&](const auto& each) { return each.second.channels == std::vector{channel}; });
  }

  void trimLog() {
    lost_ = std::max(lost_, std::min({anyNumber(), anyNumber(), last_}));
    log_.erase(log_.begin(), log_.upper_bound(lost_));
    std::erase_if(blocks_, [&](const auto& each) {
      const auto directory = Directory::decode(hasher_, each.second);
      return directory && directory->range().upto <= lost_;
    });
  }

  void restart(LogIndex& node) {
    const auto span = below(3) == 0 ? 1 + below(2 * terms_.span) : terms_.span;
    node = LogIndex(hasher_, span, below(2) == 0 ? lost_ : std::min(anyNumber(), last_));
    for (const auto& [after, bytes] : blocks_) adopt(node, bytes);
    node.trim(lost_);
  }

  void damageBlock() {
    if (blocks_.empty()) return;
    const auto block = std::next(blocks_.begin(), static_cast<std::ptrdiff_t>(below(blocks_.size())));
    auto& bytes = block->second;
    const auto how = below(4);
    if (how == 0 || bytes.empty()) {
      blocks_.erase(block);
    } else if (how == 1) {
      bytes.resize(below(bytes.size()));
    } else {
      auto& byte = bytes[below(bytes.size())];
      byte = static_cast<char>(byte ^ (1 << below(8)));
    }
  }

  void rebuild(LogIndex& node) {
    const auto missing = node.firstMissing();
    if (!missing) return;
    BlockBuilder builder(hasher_, terms_.span, missing->after);
    feed(builder, *missing);
    const auto block = builder.encode(builder.completeUpTo().value_or(missing->upto));
    adopt(node, blocks_[block.range.after] = block.bytes);
    ++coverage_.rebuilt;
  }

  [[nodiscard]] std::vector<Location> scan(const std::vector<std::string>& channels, Range range,
                                           Direction direction) const {
    std::vector<Location> found;
    for (auto at = log_.upper_bound(range.after); at != log_.end() && at->first <= range.upto; ++at) {
      if (at->second.isFor(channels)) found.emplace_back(locationOf(at->first)).counted = at->second.counts();
    }
    if (direction == Direction::Backward) std::ranges::reverse(found);
    return found;
  }

  Candidates readPage(LogIndex& node, const Query& query, const std::vector<std::string>& channels) {
    const auto plan = node.plan(query);
    REQUIRE(!plan.range.empty());
    if (plan.scan) {
      ++coverage_.scans;
      return {plan.range, scan(channels, plan.range, query.direction), std::nullopt};
    }
    std::vector<std::string> bytes;
    for (const auto& slice : plan.slices) {
      coverage_.groups += slice.content == Slice::Content::Entries ? 1 : 0;
      const auto block = blocks_.find(slice.block.after);
      const bool exists = block != blocks_.end() && slice.offset <= block->second.size();
      bytes.push_back(exists ? block->second.substr(slice.offset, slice.size) : "");
    }
    coverage_.slices += bytes.size();
    auto page = resolve(hasher_, plan, bytes);
    REQUIRE(page.locations.size() <= query.limit);
    if (page.damaged) {
      ++coverage_.damaged;
      node.discard(*page.damaged);
    }
    std::erase_if(page.locations, [&](const Location& each) {
      const auto event = log_.find(each.number);
      return event == log_.end() || !event->second.isFor(channels);
    });
    return page;
  }

  void compare(LogIndex& node, const std::vector<std::string>& channels, Query query) {
    const bool forward = query.direction == Direction::Forward;
    query.hashes = node.hashesOf(channels);
    while (!query.range.empty()) {
      const auto page = readPage(node, query, channels);
      REQUIRE((forward ? page.range.after == query.range.after : page.range.upto == query.range.upto));
      REQUIRE((page.range.after >= query.range.after && page.range.upto <= query.range.upto));
      REQUIRE((page.damaged || !page.range.empty()));
      REQUIRE((page.locations == scan(channels, page.range, query.direction)));
      query.range = forward ? Range{page.range.upto, query.range.upto} : Range{query.range.after, page.range.after};
    }
  }

  void compare(LogIndex& node, Direction direction) {
    std::vector<std::string> channels(1 + below(3));
    for (auto& channel : channels) channel = anyChannel();
    const Range range{below(3) == 0 ? 0 : anyNumber(), below(3) == 0 ? UINT64_MAX : anyNumber()};
    compare(node, channels, {{}, range, 1 + below(4 * terms_.burst), direction});
  }

  /// Once a node has found the damage and rebuilt what is missing, it reads without scans.
  void checkRecovery(LogIndex& node) {
    const std::vector<std::string> all{"c0", "c1", "c2", "c3", "c4", "c5", "c6"};
    const Query query{{}, {0, last_}, 1000};
    follow(node, last_);
    for (int round = 0;; ++round) {
      REQUIRE(round < 100);
      const auto before = coverage_;
      for (int i = 0; node.firstMissing(); ++i, rebuild(node)) REQUIRE(i < 10'000);
      compare(node, all, query);
      if (coverage_.damaged != before.damaged) continue;
      REQUIRE(coverage_.scans == before.scans);
      return;
    }
  }

  const ModelTerms terms_;
  Coverage& coverage_;
  std::mt19937_64 random_;
  const Hasher hasher_;
  bool has_records_ = false;
  std::map<std::uint64_t, ModelEvent> log_;
  std::uint64_t last_ = 0;
  std::uint64_t lost_ = 0;
  std::map<std::uint64_t, std::string> blocks_;  ///< by the start of their range
  std::vector<std::string> late_;
  std::vector<LogIndex> nodes_;
};

/// SSE_SIMULATIONS overrides the number of seeds.
void runModel(const ModelTerms& terms, std::uint64_t seeds) {
  if (const char* wanted = std::getenv("SSE_SIMULATIONS")) seeds = std::strtoull(wanted, nullptr, 10);
  Coverage coverage;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    IndexModel(seed, terms, coverage).run();
  }
  CHECK(coverage.slices > coverage.scans);
  CHECK(coverage.groups > 0);
  CHECK(coverage.scans > 0);
  CHECK(coverage.damaged > 0);
  CHECK(coverage.rebuilt > 0);
}

}  // namespace

TEST_CASE("every page equals a plain scan, with spans of 8 and a hash of 2 bits") { runModel({}, 30); }

TEST_CASE("every page equals a plain scan when no names share a hash") { runModel({.hash_bits = 32}, 15); }

TEST_CASE("every page equals a plain scan when a channel has many lists in a block") {
  runModel({.span = 2048, .hash_bits = 2, .burst = 300, .steps = 120}, 3);
}

TEST_CASE("every page equals a plain scan when a block has busy channels among many others") {
  runModel({.span = 2048, .hash_bits = 32, .burst = 300, .steps = 120, .channels = 2000}, 4);
}

TEST_CASE("an index of ten times its memory limit stays below it, and finds each channel with small reads") {
  constexpr std::uint64_t kSpan = 1024;
  constexpr std::uint64_t kEvents = 250 * kSpan;
  constexpr std::size_t kLimit = kEvents * 8 / 10;
  const Hasher hasher("log");
  LogIndex index(hasher, kSpan, 0);
  index.limitMemory(kLimit);
  std::map<std::uint64_t, std::string> blocks;
  for (std::uint64_t number = 1; number <= kEvents; ++number) {
    const auto channel = std::to_string(number);
    EventView event;
    event.channel = channel;
    index.add(event, {.number = number});
    if (const auto block = index.nextBlock()) {
      index.addBlock(*Directory::decode(hasher, blocks[block->range.after] = block->bytes));
      REQUIRE(index.memoryUsage() <= kLimit);
    }
  }
  for (std::uint64_t number = 1; number <= kEvents; number += 97) {
    const auto after = (number - 1) / kSpan * kSpan;
    const auto plan = index.plan({{hasher.channel(std::to_string(number))}, {after, after + kSpan}, 256});
    std::vector<std::string> bytes;
    for (const auto& slice : plan.slices) {
      REQUIRE(slice.size <= 1024);
      bytes.push_back(blocks.at(after).substr(slice.offset, slice.size));
    }
    const auto found = resolve(hasher, plan, bytes).locations;
    REQUIRE(found.size() == 1);
    REQUIRE(found.front().number == number);
  }
}

TEST_CASE("a condensed block is rarely read for other channels, until its filter must go too") {
  const Hasher hasher("log");
  LogIndex index(hasher, kDefaultSpan, 0);
  for (std::uint64_t number = 1; number <= kDefaultSpan; ++number) {
    const auto channel = std::to_string(number);
    EventView event;
    event.channel = channel;
    index.add(event, {.number = number});
  }
  auto directory = Directory::decode(hasher, index.nextBlock()->bytes).value();
  const auto reads_in_10000 = [&] {
    std::vector<Slice> slices;
    for (int i = 0; i < 10'000; ++i)
      directory.select(hasher.channel("other/" + std::to_string(i)), directory.range(), Direction::Forward, 1, slices);
    return std::ranges::count(slices, Slice::Content::Entries, &Slice::content);
  };
  const auto whole = directory.memoryUsage();
  directory.condense(hasher);
  CHECK(directory.memoryUsage() < whole * 16 / 100);
  CHECK(reads_in_10000() < 400);
  directory.dropFilter();
  CHECK(directory.memoryUsage() < whole * 3 / 100);
  CHECK(reads_in_10000() > 9'900);
}

TEST_CASE("blocks end early if their events would exceed the memory limit") {
  constexpr std::size_t kLimit = 2 << 20;
  const Hasher hasher("log");
  LogIndex index(hasher, kDefaultSpan, 0);
  index.limitMemory(kLimit);
  EventView event;
  event.channel = "a";
  event.more_channels = "b\nc\nd\n";
  std::size_t peak = 0;
  for (std::uint64_t number = 1; number <= kDefaultSpan; ++number) {
    index.add(event, {.number = number});
    peak = std::max(peak, index.memoryUsage());
    if (const auto block = index.nextBlock()) index.addBlock(*Directory::decode(hasher, block->bytes));
  }
  CHECK(peak <= kLimit);
  CHECK_FALSE(index.firstMissing());
}

TEST_CASE("a page of a busy channel reads a small part of its block") {
  const Hasher hasher("log");
  LogIndex index(hasher, kDefaultSpan, 0);
  EventView event;
  event.channel = "busy";
  for (std::uint64_t number = 1; number <= kDefaultSpan; ++number) index.add(event, {.number = number});
  index.addBlock(*Directory::decode(hasher, index.nextBlock()->bytes));
  CHECK(index.tail().empty());
  for (const auto direction : {Direction::Forward, Direction::Backward}) {
    const auto plan = index.plan({{hasher.channel("busy")}, {1000, 60'000}, 256, direction});
    CHECK(plan.slices.size() == 2);
    CHECK(plan.range.upto - plan.range.after >= 256);
  }
}

TEST_CASE("trimming releases the memory of directories") {
  const Hasher hasher("log");
  LogIndex index(hasher, 1000, 0);
  const auto empty = index.memoryUsage();
  for (std::uint64_t number = 1; number <= 10'000; ++number) {
    const auto channel = std::to_string(number);
    EventView event;
    event.channel = channel;
    index.add(event, {.number = number});
    if (const auto block = index.nextBlock()) index.addBlock(*Directory::decode(hasher, block->bytes));
  }
  CHECK(index.blockCount() == 10);
  CHECK(index.memoryUsage() - empty < 10'000 * 9);
  index.trim(10'000);
  CHECK(index.memoryUsage() == empty);
}

TEST_CASE("a page is complete wherever it starts in a list, also if its limit is exactly one list") {
  const Hasher hasher("log");
  LogIndex index(hasher, 4096, 0);
  EventView event;
  event.channel = "even";
  for (std::uint64_t number = 2; number <= 4096; number += 2) index.add(event, {.number = number});
  const auto block = index.nextBlock().value().bytes;
  index.addBlock(*Directory::decode(hasher, block));
  for (std::uint64_t start = 2044; start <= 2052; ++start) {
    for (const auto direction : {Direction::Forward, Direction::Backward}) {
      const auto range = direction == Direction::Forward ? Range{start, 4096} : Range{0, start};
      const auto plan = index.plan({{hasher.channel("even")}, range, Directory::kListLength, direction});
      std::vector<std::string> bytes;
      bytes.reserve(plan.slices.size());
      for (const auto& slice : plan.slices) bytes.push_back(block.substr(slice.offset, slice.size));
      const auto page = resolve(hasher, plan, bytes);
      CHECK(page.locations.size() == page.range.upto / 2 - page.range.after / 2);
    }
  }
}

TEST_CASE("a block that arrives ahead of the tail does not make the tail's events missing") {
  const Hasher hasher("log");
  LogIndex index(hasher, 8, 0);
  index.add(EventView{}, {.number = 3});
  index.addBlock(*Directory::decode(hasher, encodeBlock(hasher, {8, 16}, {})));
  CHECK(!index.firstMissing());
  CHECK((index.tail() == Range{0, 3}));
}
