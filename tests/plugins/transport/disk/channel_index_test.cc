#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <doctest/doctest.h>
#include <map>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "plugins/transport/disk/folder.h"

using namespace sse;
using namespace sse::disk;
using namespace sse::disk::testing;
using namespace std::chrono_literals;

namespace {

DiskConfig withSpan(std::uint64_t span, unsigned hash_bits = 32) {
  return {"", Sync::Second, 1h, 1UL << 30, span, SIZE_MAX, hash_bits};
}

Numbers readAll(EventReader& reader, const std::vector<std::string>& channels, std::uint64_t after, std::uint64_t until,
                std::size_t limit = 100) {
  Numbers all;
  while (after < until) {
    const auto page = reader.read(channels, after, until, limit);
    for (const auto number : numbersOf(page)) all.push_back(number);
    REQUIRE(page->upto > after);
    after = page->upto;
  }
  return all;
}

/// Runs random operations on a real database, and compares every read with a list of the events in memory.
class DatabaseModel {
 public:
  explicit DatabaseModel(std::uint64_t seed) : random_(seed) { restart(); }

  void run() {
    for (int i = 0; i < 150; ++i) {
      step();
      std::erase_if(events_, [&](const auto& each) { return each.first <= file_->lost(); });
      compare();
    }
    finishMaintenance(*file_);
    const auto stored = folder_.count("SELECT count(*) FROM event");
    CHECK(stored == std::ranges::count_if(events_, [&](const auto& each) { return each.first > file_->lost(); }));
  }

  std::size_t repairs = 0;

 private:
  struct Event {
    EventKind kind = EventKind::Channel;
    std::set<std::string> channels;
    std::string key;
  };

  std::uint64_t below(std::uint64_t end) { return random_() % end; }
  std::string anyChannel() { return "c" + std::to_string(below(6)); }

  void step() {
    const auto choice = below(100);
    if (choice < 50) return append();
    if (choice < 57) return deleteChannel();
    if (choice < 62) return failAppend();
    if (choice < 85) return maintain();
    if (choice < 88) return expire();
    if (choice < 92) return restart();
    damage();
  }

  void restart() {
    reader_.reset();
    file_.reset();
    file_ = folder_.openWith(withSpan(below(3) == 0 ? 1 + below(20) : 8, 2));
    reader_ = folder_.read(*file_);
  }

  void maintain() {
    REQUIRE(file_->runMaintenance().ok());
    repairs += file_->takeStatus().repairs.size();
  }

  void append() {
    for (auto count = 1 + below(5); count > 0; --count) {
      constexpr EventKind kKinds[] = {EventKind::Broadcast, EventKind::Client, EventKind::Several,
                                      EventKind::Restricted};
      Event added{below(2) == 0 ? EventKind::Channel : kKinds[below(4)], {}, {}};
      const auto channel = added.kind == EventKind::Broadcast ? "" : anyChannel();
      const auto more = added.kind > EventKind::Hole ? anyChannel() + "\n" + anyChannel() + "\n" : "";
      forEachName(channel + "\n" + more, [&](std::string_view name) { added.channels.emplace(name); });
      if (added.kind == EventKind::Channel) added.key = "sixteen bytes " + std::to_string(10 + below(40)) + "content1";
      auto view = event(channel, "data: x\n", added.key);
      view.kind = added.kind;
      view.more_channels = more;
      const auto earlier = std::ranges::find_if(
          events_, [&](const auto& each) { return !added.key.empty() && each.second.key == added.key; });
      const auto next = file_->last() + 1;
      const auto number = add(*file_, view);
      REQUIRE(number == (earlier == events_.end() || earlier->first <= file_->lost() ? next : earlier->first));
      events_.emplace(number, added);
    }
  }

  /// The second event collides with a row, so the transaction is rolled back after the first one was inserted.
  void failAppend() {
    const auto number = std::to_string(file_->last() + 2);
    folder_.count(("INSERT INTO event VALUES (" + number + ", 9e18, 0, 'x', NULL, NULL, NULL, '')").c_str());
    const auto channel = anyChannel();
    REQUIRE(!file_->append(std::vector{event(channel, "data: x\n", "a key that never was stored"), deletionOf(channel)})
                 .ok());
    folder_.count(("DELETE FROM event WHERE number = " + number).c_str());
  }

  void deleteChannel() {
    const auto channel = anyChannel();
    for (auto& [number, each] : events_) each.channels.erase(channel);
    std::erase_if(events_, [](const auto& each) { return each.second.channels.empty(); });
    events_[add(*file_, deletionOf(channel))] = {EventKind::DeleteChannel, {channel}, {}};
  }

  void expire() {
    const auto upto = below(file_->last() + 1) / 2;
    folder_.count(("UPDATE event SET time = 0 WHERE number <= " + std::to_string(upto)).c_str());
    finishMaintenance(*file_);
  }

  void damage() {
    constexpr const char* kChanges[] = {
        "DELETE FROM index_block",
        "UPDATE index_block SET bytes = substr(bytes, 1, 20)",
        "UPDATE index_block SET bytes = substr(bytes, 1, length(bytes) - 1)",
        "UPDATE index_block SET bytes = substr(bytes, 1, length(bytes) - 5) || x'0200000000'",
    };
    const auto where = " WHERE upto % 5 = " + std::to_string(below(5));
    folder_.count((kChanges[below(4)] + where).c_str());
  }

  void compare() {
    const std::vector channels{anyChannel(), anyChannel()};
    const auto after = below(2) == 0 ? 0 : below(file_->last() + 1);
    const auto until = below(2) == 0 ? file_->last() + 5 : below(file_->last() + 1);
    Numbers expected;
    Numbers counted;
    for (const auto& [number, each] : events_) {
      const auto& names = each.channels;
      if (number > until || !(names.contains("") || names.contains(channels[0]) || names.contains(channels[1])))
        continue;
      if (number > after) expected.push_back(number);
      if (each.kind == EventKind::Channel || each.kind == EventKind::Broadcast || each.kind == EventKind::Several)
        counted.push_back(number);
    }
    const auto count = 1 + below(30);
    const auto before = counted.size() < count ? 0 : counted[counted.size() - count] - 1;
    // Whichever read comes first is the one that runs into new damage.
    if (below(2) == 0) REQUIRE(reader_->beforeLast(channels, until, count).value() == before);
    REQUIRE(readAll(*reader_, channels, after, until, 1 + below(20)) == expected);
  }

  const Folder folder_;
  std::mt19937_64 random_;
  std::shared_ptr<EventFile> file_;
  std::shared_ptr<EventReader> reader_;
  std::map<std::uint64_t, Event> events_;
};

/// Appends `count` events that alternate between the channels `even` and `odd`, and stores their blocks.
void fill(EventFile& file, std::uint64_t count) {
  std::vector<EventView> events;
  for (std::uint64_t i = 1; i <= count; ++i)
    events.push_back(event((file.last() + i) % 2 == 0 ? "even" : "odd", "data: x\n"));
  REQUIRE(file.append(events).ok());
  finishMaintenance(file);
}

}  // namespace

TEST_CASE("every read equals a plain list of the events, with spans of 8 and a hash of 2 bits") {
  const char* wanted = std::getenv("SSE_SIMULATIONS");
  std::size_t repairs = 0;
  for (std::uint64_t seed = 1; seed <= (wanted ? std::strtoull(wanted, nullptr, 10) : 10); ++seed) {
    CAPTURE(seed);
    DatabaseModel model(seed);
    model.run();
    repairs += model.repairs;
  }
  CHECK(repairs > 0);
}

TEST_CASE("a damaged part of a large block is reported once and rebuilt") {
  const Folder folder;
  const auto file = folder.openWith(withSpan(20'000));
  fill(*file, 20'000);
  const auto parts = folder.count("SELECT count(*) FROM index_block");
  REQUIRE(parts > 3);
  folder.count("DELETE FROM index_block WHERE part = 2");
  for (const std::size_t expected_repairs : {1, 0}) {
    CHECK(readAll(*folder.read(*file), {"even", "odd"}, 0, 20'000, 256).size() == 20'000);
    finishMaintenance(*file);
    CHECK(file->takeStatus().repairs.size() == expected_repairs);
    CHECK(folder.count("SELECT count(*) FROM index_block") == parts);
  }
}

TEST_CASE("blocks stay valid when a restored backup gets a new epoch") {
  const Folder folder;
  fill(*folder.openWith(withSpan(8)), 100);
  folder.count("UPDATE log SET tag = 'restored'");
  const auto file = folder.openWith(withSpan(8));
  CHECK(file->takeStatus().index_blocks == 12);
  CHECK(readAll(*folder.read(*file), {"even"}, 0, 100).size() == 50);
  finishMaintenance(*file);
  CHECK(file->takeStatus().repairs.empty());
}

TEST_CASE("blocks of events that were removed by hand do not hide new events with the same numbers") {
  const Folder folder;
  fill(*folder.openWith(withSpan(8)), 40);
  folder.count("DELETE FROM event WHERE number > 20");
  for (const std::uint64_t last : {30, 40}) {
    const auto file = folder.openWith(withSpan(100));
    while (file->last() < last) add(*file, event("new", "data: x\n"));
    CHECK(readAll(*folder.read(*file), {"new"}, 0, last).size() == last - 20);
  }
}

TEST_CASE("blocks count toward the size limit, and are deleted with their events") {
  const Folder folder;
  auto terms = withSpan(8);
  terms.max_bytes = 1UL << 20;
  const auto file = folder.openWith(terms);
  for (int i = 0; i < 80; ++i) fill(*file, 500);
  REQUIRE(file->lost() > 0);
  CHECK(folder.count("SELECT page_count - freelist_count FROM pragma_page_count, pragma_freelist_count") <= 260);
  CHECK(folder.count("SELECT count(*) FROM index_block, log WHERE upto <= lost") == 0);
  CHECK(file->takeStatus().index_blocks == folder.count("SELECT count(*) FROM index_block"));
}

TEST_CASE("reads skip a large deleted channel, and still return its later events and all broadcasts") {
  const Folder folder;
  const auto file = folder.openWith(withSpan(1000));
  auto broadcast = event("", "data: all\n");
  broadcast.kind = EventKind::Broadcast;
  add(*file, broadcast);
  fill(*file, 4000);
  add(*file, deletionOf("even"));
  add(*file, event("even", "data: x\n"));
  finishMaintenance(*file);
  const auto reader = folder.read(*file);
  CHECK(readAll(*reader, {"even"}, 0, 4003) == Numbers{1, 4002, 4003});
  CHECK(reader->beforeLast({"even"}, 4003, 1).value() == 4002);
  CHECK(reader->beforeLast({"even"}, 4003, 2).value() == 0);
  CHECK(reader->beforeLast({"even", "odd"}, 4003, 2).value() == 4000);
}

TEST_CASE("after a restart, neither reads nor another deletion look up the erased events of a large channel") {
  const Folder folder;
  {
    const auto file = folder.openWith(withSpan(1000));
    fill(*file, 4000);
    add(*file, deletionOf("even"));
    add(*file, event("even", "data: x\n"));
    finishMaintenance(*file);
  }
  // Whatever reads a list of these blocks now causes a repair.
  folder.count("UPDATE index_block SET bytes = substr(bytes, 1, 150)");
  const auto file = folder.openWith(withSpan(1000));
  const auto reader = folder.read(*file);
  CHECK(readAll(*reader, {"even"}, 0, 4002) == Numbers{4001, 4002});
  CHECK(reader->beforeLast({"even"}, 4002, 10).value() == 0);
  add(*file, deletionOf("even"));
  finishMaintenance(*file);
  CHECK(folder.count("SELECT count(*) FROM event WHERE channel = 'even'") == 1);
  CHECK(file->takeStatus().repairs.empty());
}

TEST_CASE("a deletion that was removed by hand does not hide new events") {
  const Folder folder;
  {
    const auto file = folder.openWith(withSpan(1000));
    fill(*file, 4000);
    add(*file, deletionOf("even"));
    finishMaintenance(*file);
  }
  folder.count("DELETE FROM event WHERE number > 1");
  const auto file = folder.openWith(withSpan(1000));
  fill(*file, 4);
  CHECK(readAll(*folder.read(*file), {"even"}, 0, 5) == Numbers{2, 4});
}

TEST_CASE("blocks do not accumulate when all events are erased with their channels before they expire") {
  const Folder folder;
  auto file = folder.openWith(withSpan(100));
  for (int round = 0; round < 3; ++round) {
    fill(*file, 2400);
    add(*file, deletionOf("even"));
    add(*file, deletionOf("odd"));
    finishMaintenance(*file);
    CHECK(folder.count("SELECT count(*) FROM index_block") == 0);
    if (round == 1) file.reset(), file = folder.openWith(withSpan(100));
    finishMaintenance(*file);
    const auto status = file->takeStatus();
    CHECK(status.index_blocks == 0);
    CHECK(status.repairs.empty());
  }
  CHECK(file->lost() == 0);
  CHECK(readAll(*folder.read(*file), {"even", "odd"}, 0, file->last()) == Numbers{7205, 7206});
}

TEST_CASE("a reader misses nothing and finds no damage while blocks are stored and trimmed") {
  const Folder folder;
  auto terms = withSpan(8);
  terms.max_bytes = 128UL << 10;
  const auto file = folder.openWith(terms);
  const auto reader = folder.read(*file);
  std::atomic<std::uint64_t> last = 0;
  constexpr std::uint64_t kEvents = 15'000;
  std::thread writer([&] {
    for (; last < kEvents; last = file->last()) fill(*file, 50);
  });
  std::size_t incomplete = 0;
  for (std::uint64_t until = 0; until < kEvents && incomplete == 0;) {
    until = last;
    const auto page = reader->read({"even"}, 0, until, 64);
    const auto kept = [&](std::uint64_t number) { return number > page->lost; };
    const auto found = static_cast<std::uint64_t>(std::ranges::count_if(numbersOf(page), kept));
    if (found != page->upto / 2 - std::min(page->upto, page->lost) / 2) ++incomplete;
  }
  writer.join();
  CHECK(incomplete == 0);
  CHECK(file->lost() > 0);
  CHECK(file->takeStatus().repairs.empty());
}

TEST_CASE("a page contains no event from before its own gap, even if events are trimmed while it is read") {
  const Folder folder;
  // With one bit, the page needs many plans and snapshots to pass over the events of other channels.
  auto terms = withSpan(8, 1);
  terms.max_bytes = 128UL << 10;
  const auto file = folder.openWith(terms);
  const auto reader = folder.read(*file);
  std::atomic<std::uint64_t> last = 0;
  constexpr std::uint64_t kEvents = 15'000;
  std::thread writer([&] {
    for (; last < kEvents; last = file->last()) {
      add(*file, event("rare", "data: x\n"));
      for (const char* channel : {"a", "b", "c", "d", "e", "f", "g", "h", "i"}) add(*file, event(channel, "data: x\n"));
      fill(*file, 40);
    }
  });
  std::size_t wrong = 0;
  for (std::uint64_t until = 0; until < kEvents && wrong == 0;) {
    until = last;
    const auto page = reader->read({"rare"}, 0, until, 32);
    Numbers expected;
    for (auto number = (page->lost + 49) / 50 * 50 + 1; number <= page->upto; number += 50) expected.push_back(number);
    if (numbersOf(page) != expected) ++wrong;
  }
  writer.join();
  CHECK(wrong == 0);
  CHECK(file->lost() > 0);
}
