#include "stream/gzip.h"

#include <random>

#include "core/stream/world.h"

namespace sse::test {
namespace {

constexpr std::string_view kExample = R"( data: {"kind":"order-changed","customer":"someone","state":"shipped"})";

struct GzipWorld : World {
  GzipWorld(std::string_view examples, std::uint32_t readers) { reload(examples, readers); }

  void reload(std::string_view examples, std::uint32_t readers, std::int64_t heartbeat_ms = 25'000) {
    stream::StreamSettings settings;
    settings.heartbeat_ms = heartbeat_ms;
    settings.drain_window_ms = 0;
    settings.packer = std::make_shared<stream::Packer>(examples, journal().tag(), readers, cells);
    on([&] { streamer.setSettings(settings); });
  }
  std::unique_ptr<Reader> openGzip(Wish wish) {
    wish.gzip = true;
    return open(std::move(wish));
  }
  /// Bytes that an event takes on the wire.
  std::size_t cost(Reader& reader, const std::string& data) {
    const auto before = reader.gzip->z.total_in;
    publish("a", data);
    reader.read();
    CHECK(reader.data().back() == data);
    return reader.gzip->z.total_in - before;
  }
  std::uint64_t packed(const char* as) { return cells.counter("sse_stream_packed_total", "", {{"as", as}}).value(); }
};

std::string noise(std::mt19937& random, std::size_t size) {
  std::string text(size, ' ');
  for (auto& c : text) c = static_cast<char>('!' + random() % (size % 2 == 0 ? 4 : 90));
  return text;
}

TEST_CASE("gzip: an event is compressed once, and only when its channel has enough streams in gzip") {
  GzipWorld world("", 3);
  const std::string data(2000, 'x');
  const auto first = world.openGzip({});
  World::Wish several;
  several.channels = {"b", "a"};
  auto second = world.openGzip(several);
  const auto uncompressed = world.open();
  CHECK(world.cost(*first, data) > data.size());
  auto third = world.openGzip({});
  CHECK(world.cost(*first, data) < 100);
  CHECK(world.packed("stored") == 1);
  CHECK(world.packed("compressed") == 1);
  for (auto* reader : {second.get(), uncompressed.get()}) {
    reader->read();
    CHECK(reader->data() == Texts{data, data});
  }
  second.reset();
  world.settle();
  CHECK(world.cost(*first, data) > data.size());
}

TEST_CASE("gzip: the dictionary makes a small event smaller, from a stream's second event on") {
  const std::string data = R"({"kind":"order-changed","customer":"nobody","state":"shipped"})";
  GzipWorld world("", 1);
  const auto reader = world.openGzip({});
  const auto alone = world.cost(*reader, data);
  world.reload(kExample, 1);
  CHECK(world.cost(*reader, data) > alone);
  CHECK(world.cost(*reader, data) < alone / 2);
}

TEST_CASE("gzip: heartbeats that end no block do not fill it with dictionaries") {
  GzipWorld world(kExample, 1);
  world.reload(kExample, 1, 1);
  World::Wish wish;
  wish.kind = stream::ClientKind::Plain;
  const auto reader = world.openGzip(wish);
  world.cost(*reader, "first");
  const auto before = world.metrics.heartbeats.value();
  world.readUntil(*reader, [&] { return world.metrics.heartbeats.value() >= before + 2; });
  CHECK(reader->text.find(kExample) == reader->text.rfind(kExample));
  world.cost(*reader, "second");
}

TEST_CASE("gzip: lines of any length leave the dictionary of any length in place") {
  conformance::FakeMetrics cells;
  std::mt19937 random(1);
  for (std::size_t size = 1; size < 4096; size += size < 600 ? 1 : 97) {
    const stream::Packer packer(noise(random, size), {}, 1, cells);
    Inflater client;
    stream::GzipState state;
    state.add(packer.dictionary());
    const auto comment =
        client.take(std::string(stream::kGzipHeader) + std::string(packer.dictionary().frame->block()));
    const auto lines = noise(random, 1 + random() % (1U << (size % 18)));
    const bool near = lines.size() + comment.size() <= 32768;
    REQUIRE(client.take(packer.wrap(lines, state)) == (near ? lines + comment : lines));
    REQUIRE((state.dictionary != 0) == near);
    client.take(state.trailer());
    REQUIRE(client.complete);
  }
}

TEST_CASE("gzip: the oldest compressed events are evicted") {
  conformance::FakeMetrics cells;
  stream::Packer packer("", {}, 2, cells);
  const auto make = [] { return channel::Entry::makeFrame(std::string(1 << 20, 'x'), 0); };
  const auto entry = make();
  const std::weak_ptr<const stream::Packed> oldest = packer.pack(entry, false, 1);
  CHECK(packer.pack(entry, false, 1) == oldest.lock());
  for (std::size_t i = 0; i < stream::Packer::kMaxKept >> 21; ++i) packer.pack(make(), false, 1);
  CHECK(oldest.expired());
}

TEST_CASE("gzip: streams that join anywhere and read slowly get all events, and end with the right checksum") {
  for (unsigned seed = 0; seed < 4; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    GzipWorld world(kExample, 2);
    Texts published;
    std::vector<std::pair<std::unique_ptr<Reader>, std::size_t>> readers;
    for (unsigned step = 0; step < 60; ++step) {
      if (step % 5 == 0) {
        World::Wish wish;
        if (random() % 3 == 0) wish.channels = {"b", "a"};
        if (random() % 4 == 0) wish.framing = stream::Framing::Plain;
        if (random() % 2 == 0) wish.kind = stream::ClientKind::Plain;
        wish.send_buffer = 2048;
        const auto back = std::min<std::size_t>(random() % 4, published.size());
        wish.start.after = world.journal().head() - back;
        readers.emplace_back(world.openGzip(wish), published.size() - back);
      }
      if (random() % 12 == 0) world.reload(noise(random, random() % 700), 1 + random() % 6);
      world.on([&] {
        for (auto burst = 1 + random() % 3; burst > 0; --burst) {
          world.book.publish("a", published.emplace_back(noise(random, 1 + random() % (step == 30 ? 70'000 : 3000))));
        }
      });
      world.settle();
      for (auto& [reader, first] : readers) reader->read(random() % 6000);
    }
    for (auto& each : readers) {
      const Texts expected(published.begin() + static_cast<std::ptrdiff_t>(each.second), published.end());
      world.readUntil(*each.first, [&] { return each.first->data().size() >= expected.size(); });
      world.settle();
      each.first->read();
      REQUIRE(each.first->data() == expected);
    }
    world.on([&] { world.streamer.drain([](std::uint64_t) {}, [] {}); });
    for (auto& [reader, first] : readers) {
      world.readUntil(*reader, [] { return false; });
      CHECK(reader->gzip->complete);
    }
  }
}

}  // namespace
}  // namespace sse::test
