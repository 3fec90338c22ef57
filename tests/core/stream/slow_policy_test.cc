#include "core/stream/world.h"

using namespace sse;
using test::Texts;
using test::World;

namespace {

channel::Limits limitsWith(channel::Slow slow, std::size_t events = 1000) {
  channel::Limits limits;
  limits.backlog_events = 20;
  limits.burst_us = 0;
  limits.groups = match::PatternList({"a", "b/*"});
  limits.policies = {{.events = events, .slow = slow}, {.events = events, .slow = slow}};
  return limits;
}

World::Wish tight(std::vector<std::string> channels) {
  World::Wish wish;
  wish.channels = std::move(channels);
  wish.send_buffer = 4096;
  return wish;
}

std::string big(int number) { return std::to_string(number) + ":" + std::string(2000, 'd'); }

int numberIn(const std::string& data) { return std::stoi(data); }

}  // namespace

TEST_CASE("with the slow policy `latest`, a stalled subscriber receives the latest event and no gap") {
  World world(limitsWith(channel::Slow::Latest, 1));
  auto channels = std::vector<std::string>{"a"};
  SUBCASE("one channel") {}
  SUBCASE("two channels") { channels.emplace_back("c"); }
  const auto reader = world.open(tight(channels));
  for (int i = 1; i <= 200; ++i) world.publish("a", big(i));
  CHECK(world.size() == 1);
  world.readUntil(*reader, [&] { return !reader->data().empty() && numberIn(reader->data().back()) == 200; });
  CHECK(reader->data().size() < 20);
  CHECK(world.metrics.closed_slow.value() == 0);
  CHECK(world.metrics.gaps.value() == 0);
  world.publish("a", "201");
  world.publish("a", "202");
  world.readUntil(*reader, [&] { return reader->data().back() == "202"; });
  CHECK(reader->data()[reader->data().size() - 2] == "201");
}

TEST_CASE("a slow reader of a pattern gets the latest event of each channel") {
  World world(limitsWith(channel::Slow::Latest));
  const auto reader = world.open(tight({ChannelPattern::wildcard("b/*")->name()}));
  for (int i = 1; i <= 200; ++i) world.publish("b/" + std::to_string(i % 3), big(i));
  world.readUntil(*reader, [&] { return !reader->data().empty() && numberIn(reader->data().back()) == 200; });
  const auto data = reader->data();
  REQUIRE(data.size() > 3);
  CHECK(data.size() < 20);
  CHECK(numberIn(data[data.size() - 2]) == 199);
  CHECK(numberIn(data[data.size() - 3]) == 198);
}

TEST_CASE("with the slow policy `skip`, a stalled subscriber receives a gap and continues") {
  World world(limitsWith(channel::Slow::Skip, 50));
  const auto reader = world.open(tight({"a"}));
  for (int i = 1; i <= 200; ++i) world.publish("a", big(i));
  CHECK(world.size() == 1);
  world.readUntil(*reader, [&] { return !reader->data().empty() && reader->data().back() == big(200); });
  const auto data = reader->data();
  const auto gap = std::ranges::find_if(data, [](const auto& each) { return each.starts_with('{'); });
  REQUIRE(gap != data.end());
  CHECK(world.metrics.skipped.value() >= 1);
  CHECK(numberIn(*std::next(gap)) == 151);
  CHECK(data.end() - gap == 51);
}

TEST_CASE("a slow reader that may have missed a direct message or an end is closed under every policy") {
  auto slow = channel::Slow::Latest;
  SUBCASE("latest") {}
  SUBCASE("skip") { slow = channel::Slow::Skip; }
  World world(limitsWith(slow, 50));
  auto wish = tight({"a"});
  wish.client = "bob";
  const auto reader = world.open(wish);
  for (int i = 1; i <= 30; ++i) world.publish("a", big(i));
  world.on([&] { world.book.control(EventKind::CloseClient, "a", "bob"); });
  for (int i = 31; i <= 200; ++i) world.publish("a", big(i));
  world.readUntil(*reader, [&] { return reader->closed; });
  CHECK(world.size() == 0);
}
