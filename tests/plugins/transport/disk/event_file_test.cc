#include "transport/disk/event_file.h"

#include <doctest/doctest.h>
#include <filesystem>
#include <string>
#include <vector>

#include "plugins/transport/disk/folder.h"

using namespace sse;
using namespace sse::disk;
using namespace sse::disk::testing;
using namespace std::chrono_literals;

TEST_CASE("a reopened file continues its numbers and keeps its epoch") {
  const Folder folder;
  const auto tag = [&] {
    const auto file = folder.open();
    CHECK(add(*file, event("a", "data: 1\n")) == 1);
    return file->tag();
  }();
  const auto file = folder.open();
  CHECK(file->tag() == tag);
  CHECK(add(*file, event("a", "data: 2\n")) == 2);
}

TEST_CASE("a page has its channels' events and the broadcasts in order, and reports where it ends") {
  const Folder folder;
  const auto file = folder.open();
  for (int i = 0; i < 10; ++i) add(*file, event(i % 2 == 0 ? "even" : "odd", "data: x\n"));
  auto to_all = event("", "data: all\n");
  to_all.kind = EventKind::Broadcast;
  add(*file, to_all);
  CHECK(numbersOf(folder.read(*file)->read({"even"}, 2, 11, 100)) == Numbers{3, 5, 7, 9, 11});
  CHECK(numbersOf(folder.read(*file)->read({"even", "odd"}, 0, 11, 4)) == Numbers{1, 2, 3, 4});
  CHECK(folder.read(*file)->read({"even", "odd"}, 0, 11, 4)->upto == 4);
  CHECK(numbersOf(folder.read(*file)->read({"even"}, 0, 11, 2)) == Numbers{1, 3});
  CHECK(folder.read(*file)->read({"even"}, 0, 11, 2)->upto == 3);
  CHECK(folder.read(*file)->read({"none"}, 0, 9, 2)->upto == 9);
}

TEST_CASE("a large event ends a page, and none is left out") {
  const Folder folder;
  const auto file = folder.open();
  const std::string large = "data: " + std::string(700'000, 'x') + "\n";
  for (int i = 0; i < 5; ++i) add(*file, event("a", large));
  Numbers all;
  std::uint64_t after = 0;
  int pages = 0;
  for (; after < 5; ++pages) {
    const auto page = folder.read(*file)->read({"a"}, after, 5, 100);
    for (const auto number : numbersOf(page)) all.push_back(number);
    after = page->upto;
  }
  CHECK(all == Numbers{1, 2, 3, 4, 5});
  CHECK(pages == 3);
}

TEST_CASE("a reused key returns the original number, unless the content differs") {
  const Folder folder;
  const auto file = folder.open();
  const std::vector events{
      event("a", "data: 1\n", "first one's key:content1"), event("a", "data: 1\n", "first one's key:content1"),
      event("a", "data: 2\n", "first one's key:content2"), event("a", "data: 3\n", "other one's key:content1")};
  const auto stored = file->append(events);
  REQUIRE(stored.ok());
  CHECK(stored->at(0).number == 1);
  CHECK((stored->at(1).repeated && stored->at(1).number == 1));
  CHECK((stored->at(2).repeated && stored->at(2).number == 0));
  CHECK(stored->at(3).number == 2);
}

TEST_CASE("the oldest events are evicted by age and by size, but never the newest") {
  const Folder folder;
  {
    const auto file = folder.open();
    for (int i = 0; i < 20; ++i) add(*file, event("a", "data: x\n"));
  }
  {
    const auto file = folder.open(1ms);
    while (file->lost() < 19) REQUIRE(file->runMaintenance().ok());
    CHECK(numbersOf(folder.read(*file)->read({"a"}, 0, 20, 100)) == Numbers{20});
    CHECK(folder.read(*file)->read({"a"}, 0, 20, 100)->lost == 19);
  }
  const auto file = folder.open(24h, 1UL << 20);
  const std::string body = "data: " + std::string(100'000, 'x') + "\n";
  for (int i = 0; i < 40; ++i) add(*file, event("a", body));
  CHECK(file->lost() > 19);
  CHECK(file->last() == 60);
  CHECK(std::filesystem::file_size(folder.path + "/events.db") < 3UL << 20);
}

TEST_CASE("deleting a channel keeps the deletion record and the events of other channels") {
  const Folder folder;
  const auto file = folder.open();
  add(*file, event("a", "data: 1\n"));
  add(*file, event("b", "data: 2\n"));
  add(*file, deletionOf("a"));
  CHECK(numbersOf(folder.read(*file)->read(0, 100)) == Numbers{2, 3});
}

TEST_CASE("a deleted channel is hidden at once and erased incrementally, also after a restart") {
  constexpr int kEvents = 60'000;
  const Folder folder;
  {
    const auto file = folder.open();
    const std::vector events(kEvents, event("a", "data: x\n"));
    REQUIRE(file->append(events).ok());
    add(*file, event("a", "data: x\n", "the name of a key:content1"));
    add(*file, deletionOf("a"));
    const auto again = file->append(std::vector{event("a", "data: x\n", "the name of a key:content1")});
    REQUIRE(again.ok());
    CHECK(again->at(0).number == kEvents + 3);
    const auto reader = folder.read(*file);
    CHECK(numbersOf(reader->read({"a"}, 0, kEvents + 3, 100)) == Numbers{kEvents + 2, kEvents + 3});
    CHECK(reader->beforeLast({"a"}, kEvents + 3, 2).value() == 0);
    CHECK(reader->beforeLast({"a"}, kEvents + 3, 1).value() == kEvents + 2);
    CHECK(file->runMaintenance().value());
  }
  const auto file = folder.open();
  int steps = 0;
  while (file->runMaintenance().value()) ++steps;
  CHECK(steps > 0);
  CHECK(folder.count("SELECT count(*) FROM event") == 2);
  CHECK(folder.count("SELECT count(*) FROM deleted") == 0);
}

TEST_CASE("an event of several channels is erased with the last of them") {
  const Folder folder;
  const auto file = folder.open();
  auto shared = event("a", "data: 1\n");
  shared.kind = EventKind::Several;
  shared.more_channels = "b\nc\n";
  add(*file, shared);
  const auto reader = folder.read(*file);
  const auto every = std::string(kEveryChannel);
  for (const char* erased : {"not yet", "yes"}) {
    CAPTURE(erased);
    if (std::string_view(erased) == "not yet") add(*file, deletionOf("a"));
    CHECK(numbersOf(reader->read({"a"}, 0, 2, 100)) == Numbers{2});
    const auto page = reader->read({"b"}, 0, 2, 100);
    REQUIRE(numbersOf(page) == Numbers{1});
    CHECK(page->batch.events.at(0).channel == "b");
    CHECK(page->batch.events.at(0).more_channels == "c\n");
    CHECK(reader->read({every}, 0, 2, 100)->batch.events.at(0).channel == "b");
    while (file->runMaintenance().value()) continue;
  }
  add(*file, deletionOf("b"));
  add(*file, deletionOf("c"));
  CHECK(numbersOf(reader->read({every}, 0, 4, 100)) == Numbers{2, 3, 4});
  while (file->runMaintenance().value()) continue;
  CHECK(folder.count("SELECT count(*) FROM event") == 3);
}

TEST_CASE("an event with a future timestamp does not block the expiry of others") {
  const Folder folder;
  const auto file = folder.open(1h);
  for (int i = 0; i < 40; ++i) add(*file, event("a", "data: x\n"));
  folder.count("UPDATE event SET time = time - 7200000000 WHERE number <= 30");
  folder.count("UPDATE event SET time = time + 3600000000000 WHERE number IN (1, 2, 20, 35)");
  while (file->runMaintenance().value()) continue;
  CHECK(file->lost() == 30);
  CHECK(folder.count("SELECT min(number) FROM event") == 31);
}

TEST_CASE("a version that knows nothing of deleted channels erases them when it opens the file") {
  const Folder folder;
  {
    const auto file = folder.open();
    for (const char* channel : {"a", "a", "b"}) add(*file, event(channel, "data: x\n"));
    auto shared = event("a", "data: 1\n");
    shared.kind = EventKind::Several;
    shared.more_channels = "b\n";
    add(*file, shared);
    add(*file, deletionOf("a"));
  }
  CHECK(folder.count("SELECT count(*) FROM event") == 5);
  folder.count("UPDATE log SET running = ''");
  CHECK(folder.count("SELECT count(*) FROM event") == 3);
  CHECK(folder.count("SELECT count(*) FROM also") == 1);
  CHECK(folder.count("SELECT count(*) FROM deleted") == 0);
}

TEST_CASE("stored events are synced within a second, even if no write follows") {
  const Folder folder;
  const auto file = EventFile::open({folder.path + "/events.db", Sync::Second, 24h, 1UL << 30});
  REQUIRE(file.ok());
  for (int i = 0; i < 2; ++i) add(**file, event("a", "data: x\n"));
  const auto wal = [&] { return std::filesystem::file_size(folder.path + "/events.db-wal"); };
  const auto before = wal();
  REQUIRE((*file)->runMaintenance().ok());
  const auto synced = wal();
  CHECK(synced > before);
  REQUIRE((*file)->runMaintenance().ok());
  CHECK(wal() == synced);
}

TEST_CASE("another connection reads while the first one writes") {
  const Folder folder;
  const auto file = folder.open();
  const auto reader = folder.read(*file);
  for (std::uint64_t i = 1; i <= 3; ++i) {
    add(*file, event("a", "data: x\n"));
    CHECK(numbersOf(reader->read({"a"}, i - 1, i, 10)) == Numbers{i});
  }
}

TEST_CASE("every byte that an event may contain survives storage") {
  const Folder folder;
  const auto file = folder.open();
  auto one = event("a/b c?&=", std::string_view("event: e\ndata: \0 t\xC3\xA4xt '\"\\\n", 27));
  one.client = "client 1";
  one.publisher_id = "order-17";
  one.kind = EventKind::Client;
  add(*file, one);
  const auto page = folder.read(*file)->read(0, 10);
  REQUIRE(page.ok());
  const auto& got = page->batch.events.at(0);
  CHECK(got.kind == one.kind);
  CHECK(got.channel == one.channel);
  CHECK(got.client == one.client);
  CHECK(got.publisher_id == one.publisher_id);
  CHECK(got.body == one.body);
}
