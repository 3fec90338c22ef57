// Channels with so many sessions that their deliveries are bulk work.
#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <sys/epoll.h>
#include <vector>

#include "core/stream/world.h"
#include "stream/fan_out.h"

using namespace sse;
using test::Texts;
using test::World;

namespace {

using Audience = std::vector<std::unique_ptr<test::Reader>>;

/// Opens streams of the channel "all". Every second one also has a private channel, named after its index.
Audience openAudience(World& world) {
  Audience audience;
  for (std::size_t i = 0; i < 3 * stream::FanOut::kSmallChannel; ++i) {
    World::Wish wish;
    wish.channels = {"all"};
    if (i % 2 == 1) wish.channels.push_back(std::to_string(i));
    audience.push_back(world.open(wish));
  }
  return audience;
}

}  // namespace

TEST_CASE("a private event does not wait for a large channel, and its stream keeps the journal's order") {
  World world;
  const auto audience = openAudience(world);
  const std::size_t last = audience.size() - 1;
  world.on([&] {
    world.book.publish("all", "shared");
    world.book.publish(std::to_string(last), "private");
    // The turn is overdue if this thread has been preempted for long, and small channels are then queued too.
    world.behind_turn = [&] {
      for (const auto& reader : audience) reader->read();
      if (!world.loop.scheduler().isOverdue()) CHECK(audience[last]->data() == Texts{"shared", "private"});
      CHECK(audience[0]->data().empty());
    };
  });
  world.settle();
  for (const auto& reader : audience) reader->read();
  CHECK(audience[last]->data() == Texts{"shared", "private"});
  for (std::size_t i = 0; i < last; ++i) CHECK(audience[i]->data() == Texts{"shared"});
}

TEST_CASE("an event of a small channel does not overtake an earlier broadcast of the same turn") {
  World world;
  const auto reader = world.open("a");
  world.on([&] {
    world.book.publish("a", "1");
    world.book.broadcast("2");
    world.book.publish("a", "3");
  });
  world.settle();
  reader->read();
  CHECK(reader->data() == Texts{"1", "2", "3"});
}

TEST_CASE("streams may leave a large channel while its deliveries are queued") {
  std::size_t staying = 0;
  SUBCASE("all of them") {}
  SUBCASE("all but a few") { staying = 3; }
  World world;
  const auto audience = openAudience(world);
  world.on([&] {
    world.book.publish("all", "1");
    world.behind_turn = [&] {
      for (std::size_t i = staying; i < audience.size(); ++i) audience[i]->session->onReady(EPOLLHUP);
      world.book.publish("all", "2");
    };
  });
  world.settle();
  world.publish("all", "3");
  CHECK(world.size() == staying);
  for (std::size_t i = 0; i < staying; ++i) {
    audience[i]->read();
    CHECK(audience[i]->data() == Texts{"1", "2", "3"});
  }
}
