#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "plugins/transport/disk/folder.h"
#include "transport/disk/key_table.h"

using namespace sse;
using namespace sse::disk;
using namespace sse::disk::testing;
using namespace std::chrono_literals;

namespace {

std::string keyOf(std::uint64_t i) { return "key-" + std::to_string(100'000'000'000 + i) + "content1"; }

/// Appends the events with the keys `first` to `last`, and returns how many were duplicates.
std::size_t publishKeys(EventFile& file, std::uint64_t first, std::uint64_t last) {
  std::vector<std::string> keys;
  for (auto i = first; i <= last; ++i) keys.push_back(keyOf(i));
  std::vector<EventView> events;
  events.reserve(keys.size());
  for (const auto& key : keys) events.push_back(event("a", "data: x\n", key));
  const auto before = file.last();
  REQUIRE(file.append(events).ok());
  return events.size() - (file.last() - before);
}

Numbers numbersWith(const KeyTable& table, std::uint32_t hash) {
  Numbers numbers;
  table.find(hash, [&](std::uint64_t number) {
    numbers.push_back(number);
    return false;
  });
  return numbers;
}

}  // namespace

TEST_CASE("keys apply after a restart, however many of them have been loaded so far") {
  const Folder folder;
  publishKeys(*folder.open(), 1, 40'000);
  folder.count("UPDATE event SET time = time + 3600000000");  // no key expires, however slow the test is
  for (const int steps : {0, 1, 5}) {
    const auto file = folder.open();
    for (int i = 0; i < steps; ++i) REQUIRE(file->runMaintenance().ok());
    CHECK(publishKeys(*file, 1, 100) == 100);
    CHECK(publishKeys(*file, 39'901, 40'000) == 100);
    CHECK(file->takeStatus().keys == 40'000);
  }
}

TEST_CASE("a publisher's key expires after two minutes and leaves memory, and an input's key never expires") {
  const Folder folder;
  const auto input_key = std::string(kInputKey) + "twelve bytescontent1";
  for (const bool restarts : {false, true}) {
    auto file = folder.open();
    CHECK(add(*file, event("a", "data: x\n", input_key)) == 1);
    publishKeys(*file, 1, 100);
    folder.count("UPDATE event SET time = time - 121000000");
    publishKeys(*file, 101, 110);
    if (restarts) file.reset(), file = folder.open();
    finishMaintenance(*file);
    CHECK(file->takeStatus().keys == 10);
    CHECK(publishKeys(*file, 91, 110) == 10);
    folder.count("UPDATE event SET time = time - 121000000");
  }
}

TEST_CASE("ten times as many keys as the limit evict the oldest, and are counted") {
  const Folder folder;
  const auto file = folder.openWith({"", Sync::Second, 1h, 1UL << 30, log_index::kDefaultSpan, 1000});
  for (std::uint64_t first = 1; first <= 10'000; first += 500) publishKeys(*file, first, first + 499);
  const auto status = file->takeStatus();
  CHECK(status.keys == 1000);
  CHECK(status.evicted_keys == 9000);
  CHECK(publishKeys(*file, 9001, 10'000) == 1000);
  CHECK(publishKeys(*file, 9000, 9000) == 0);
}

TEST_CASE("the keys and the channel index keep to the node's memory limit, also while the file is opened") {
  const Folder folder;
  const DiskConfig config{"", Sync::Second, 1h, 1UL << 30, 512};
  auto file = folder.openWith(config);
  for (std::uint64_t first = 0; first < 50'000; first += 500) {
    std::vector<std::string> channels;
    std::vector<EventView> events;
    channels.reserve(500);
    events.reserve(500);
    for (auto i = first; i < first + 500; ++i) events.push_back(event(channels.emplace_back(std::to_string(i)), "x"));
    REQUIRE(file->append(events));
    publishKeys(*file, first + 1, first + 500);
  }
  finishMaintenance(*file);
  constexpr std::size_t kLimit = 100'000;
  CHECK(file->takeStatus().index_bytes > 4 * kLimit);

  config.memory->table_bytes = kLimit;
  SUBCASE("while it is open") { finishMaintenance(*file); }
  SUBCASE("after a restart") {
    file.reset();
    SUBCASE("with its index") {}
    SUBCASE("without an index, as after an upgrade") { folder.count("DELETE FROM index_block"); }
    file = folder.openWith(config);
    CHECK(file->takeStatus().index_bytes < 2 * kLimit);  // the newest events were indexed after the last block
    finishMaintenance(*file);
  }
  const auto status = file->takeStatus();
  CHECK(status.index_bytes <= kLimit);
  CHECK(status.keys == 5000);
  CHECK(status.evicted_keys == 45'000);
}

TEST_CASE("the key table holds two minutes of 10,000 keys a second in at most 18 bytes each, and then shrinks") {
  constexpr std::uint32_t kKeys = 1'200'000;
  const auto hash_of = [](std::uint32_t i) { return i * 2'654'435'761U; };
  KeyTable table;
  const auto empty = table.memoryUsage();
  for (std::uint32_t i = 1; i <= kKeys; ++i) table.add(hash_of(i), i);
  CHECK(table.memoryUsage() <= 18UL * kKeys);
  for (std::uint32_t i = 1; i <= kKeys; i += 997) REQUIRE(numbersWith(table, hash_of(i)) == Numbers{i});
  table.dropUpTo(kKeys - 1);
  CHECK(table.memoryUsage() < empty + 100);
  CHECK(numbersWith(table, hash_of(1)).empty());
  CHECK(numbersWith(table, hash_of(kKeys)) == Numbers{kKeys});
}

TEST_CASE("the key table returns numbers beyond 32 bits, newest first, and forgets those of a failed transaction") {
  constexpr std::uint64_t kWrap = 5ULL << 32;
  KeyTable table;
  table.add(7, 1);
  for (const auto number : {kWrap - 1, kWrap, kWrap + 1, kWrap + 2}) table.add(7, number);
  table.dropAfter(kWrap);
  table.add(8, kWrap + 1);
  CHECK(numbersWith(table, 7) == Numbers{kWrap, kWrap - 1});
  CHECK(numbersWith(table, 8) == Numbers{kWrap + 1});
}
