#include <regex>

#include "world.h"

// What each kind of client gets beside the events.

using namespace sse;
using namespace sse::test;
using stream::ClientKind;

namespace {

/// Opens a stream whose bytes are left as they come.
std::unique_ptr<Reader> openRaw(World& world, ClientKind kind) {
  World::Wish wish;
  wish.kind = kind;
  auto reader = std::make_unique<Reader>();
  world.on([&] { world.openNow(*reader, wish); });
  world.settle();
  return reader;
}

/// What came since the last call, without the head and the chunks; the node's own retry is N.
std::string bodyOf(Reader& reader) {
  std::vector<char> bytes(1 << 20);
  const ssize_t got = ::recv(reader.fd.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  std::string raw(bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  if (raw.starts_with("HTTP/1.1")) raw.erase(0, raw.find("\r\n\r\n") + 4);
  bool ended = false;
  return std::regex_replace(takeChunks(raw, ended), std::regex("retry: [12]\\d{3}\n"), "retry: N\n");
}

void publishAll(World& world) {
  world.on([&] {
    auto own = draft("a", "one");
    own.publisher_id = "mine";
    world.book.submit(own);
    channel::Draft retry;
    retry.channel = "a";
    retry.retry_ms = 77;
    world.book.submit(retry);
    world.book.publish("a", "two");
  });
  world.settle();
}

}  // namespace

TEST_CASE("a client that dispatches every terminated block sees only real events") {
  World world;
  const auto reader = openRaw(world, ClientKind::Plain);
  CHECK(bodyOf(*reader) == ": \nretry: N\nid: 0-here0000\n");
  publishAll(world);
  CHECK(bodyOf(*reader) == "id: mine\ndata: one\n\nid: 2-here0000\nretry: 77\nid: 3-here0000\ndata: two\n\n");
}

TEST_CASE("an EventSource receives its position both as an ID and as an event") {
  World world;
  const auto reader = openRaw(world, ClientKind::EventSource);
  CHECK(bodyOf(*reader) == ": \nretry: N\nid: 0-here0000\n\nid: 0-here0000\nevent: sse-cluster-position\ndata: {}\n\n");
  publishAll(world);
  CHECK(bodyOf(*reader) ==
        "id: mine\ndata: one\n\nid: 1-here0000\n\nid: 2-here0000\nretry: 77\n\nid: 3-here0000\ndata: two\n\n");
}

TEST_CASE("each kind of client on a channel receives its own stream format") {
  World world;
  const auto plain = openRaw(world, ClientKind::Plain);
  const auto command = openRaw(world, ClientKind::KeepsId);
  CHECK(bodyOf(*plain).ends_with("id: 0-here0000\n"));
  CHECK(bodyOf(*command).ends_with("id: 0-here0000\n\n"));
  publishAll(world);
  CHECK(bodyOf(*plain).starts_with("id: mine\ndata: one\n\nid: 2-here0000\n"));
  CHECK(bodyOf(*command).starts_with("id: mine\ndata: one\n\nid: 1-here0000\n\n"));
}

TEST_CASE("an event with a custom ID arrives intact when it is sent in several writes") {
  World world;
  World::Wish wish;
  wish.kind = ClientKind::Plain;
  wish.send_buffer = 4096;
  const auto reader = world.open(wish);
  const std::string large(200'000, 'x');
  world.on([&] {
    for (int i = 0; i < 3; ++i) {
      auto own = draft("a", large);
      own.publisher_id = "mine";
      world.book.submit(own);
    }
  });
  world.readUntil(*reader, [&] { return reader->data().size() == 3; });
  CHECK(reader->data() == Texts{large, large, large});
  CHECK(reader->blocks.size() == 3);
}
