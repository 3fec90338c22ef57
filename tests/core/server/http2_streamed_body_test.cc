// Bodies that are read in pieces, by HTTP/2.
#include "core/server/frames.h"
#include "core/server/streamed_body_world.h"

using namespace sse;
using test::Frames;
using test::PiecesWorld;

namespace {

struct Http2World : PiecesWorld {
  using PiecesWorld::PiecesWorld;
  void put(int id, const std::string& path, const Frames::Fields& more = {}) {
    client.send(Frames::head(id, "PUT", path, false, more));
  }
  void end(int id) { client.send(Frames::data(id, "", true)); }

  Frames frames{client};
};

}  // namespace

TEST_CASE("HTTP/2: DATA is forwarded as it arrives, with one call for each read") {
  Http2World world;
  world.client.send(Frames::head(1, "PUT", "/pieces", false) + Frames::data(1, "ab") + Frames::data(1, "cd"));
  world.waitForText("abcd");
  world.on([&] { CHECK(world.answers.uploads[0].calls == 1); });
  world.client.send(Frames::data(1, "e", true) + Frames::head(3, "PUT", "/pieces", true));
  CHECK(world.frames.answer(1) == "got 5.");
  CHECK(world.frames.answer(3) == "got 0.");
}

TEST_CASE("HTTP/2: limits.body applies to ordinary PUTs, but not to streamed bodies") {
  Http2World world({.body = 10, .http2 = {}});
  world.put(1, "/pieces", {{"content-length", "1000000"}});
  world.frames.send(1, std::string(1'000'000, 'x'));
  world.end(1);
  CHECK(world.frames.answer(1) == "got 1000000.");
  world.put(3, "/whole", {{"content-length", "11"}});
  CHECK(world.frames.answer(3).find("limits.body") != std::string::npos);
}

TEST_CASE("HTTP/2: tiny DATA frames do not count as a flood") {
  Http2World world;
  world.put(1, "/pieces");
  world.frames.send(1, std::string(100'000, 'x'), 1);
  world.end(1);
  CHECK(world.frames.answer(1) == "got 100000.");
}

TEST_CASE("HTTP/2: 100 is sent once, when the body is first read") {
  Http2World world;
  world.put(1, "/pieces/wait", {{"expect", "100-continue"}});
  world.frames.catchUp();
  CHECK(world.frames.streams[1].heads == 0);
  world.on([&it = world.upload()] {
    it.read();
    it.pause();
    it.read();
  });
  world.frames.until([&] { return world.frames.streams[1].heads > 0; });
  world.end(1);
  CHECK(world.frames.answer(1) == "got 0.");
  CHECK(world.frames.streams[1].heads == 2);
}

TEST_CASE("HTTP/2: a paused body fills its own window, and blocks no other stream") {
  Http2World world;
  world.put(1, "/pieces/wait");
  world.put(3, "/pieces");
  world.on([&it = world.upload(1)] { it.pause(); });
  for (const int id : {1, 3}) world.frames.send(id, std::string(Frames::kWindow, 'a'));
  world.put(5, "/pieces");
  world.client.send(Frames::head(7, "POST", "/post", false));
  for (const int id : {5, 7}) world.frames.send(id, std::string(200'000, 'b'));
  world.end(5);
  world.end(7);
  CHECK(world.frames.answer(5) == "got 200000.");
  world.frames.until([&] { return !world.frames.streams[7].body.empty(); });
  world.frames.catchUp();
  for (const int id : {1, 3}) {
    CHECK(world.frames.streams[id].window == 0);
    world.on([&it = world.upload(id == 1 ? 0 : 1)] { it.read(); });
    world.frames.send(id, "more");
    world.end(id);
    CHECK(world.frames.answer(id) == "got 65539.");
  }
}

TEST_CASE("HTTP/2: a stream that exceeds its window is reset") {
  Http2World world;
  world.put(1, "/pieces");
  world.on([&it = world.upload()] { it.pause(); });
  world.frames.send(1, std::string(Frames::kWindow, 'a'));
  world.frames.catchUp();
  world.client.send(Frames::data(1, "x"));
  CHECK(world.waitForLoss() == PiecesWorld::Lost::Gone);
}

TEST_CASE("HTTP/2: a body is aborted if it is reset, is too short or loses its connection") {
  Http2World world;
  for (const int id : {1, 3, 5, 7}) world.put(id, "/pieces", {{"content-length", "2"}});
  world.on([&it = world.upload(1)] { it.pause(); });
  world.upload(3);
  world.client.send(Frames::data(1, "ab", true) + Frames::cancel(1) + Frames::cancel(3) + Frames::data(5, "a", true));
  for (const std::size_t n : {0U, 1U, 2U}) CHECK(world.waitForLoss(n) == PiecesWorld::Lost::Gone);
  world.waitForText("ab");
  world.client.close();
  CHECK(world.waitForLoss(3) == PiecesWorld::Lost::Gone);
}

TEST_CASE("HTTP/2: a reader can respond and detach until it is notified that its stream has closed") {
  Http2World world;
  world.put(1, "/pieces");
  auto& upload = world.upload();
  world.on([&] { world.answers.release = [&] { upload.answer(409, "stopped"); }; });
  world.client.send(Frames::head(3, "GET", "/release", true) + Frames::cancel(1));
  CHECK(world.frames.answer(3) == "GET /release []");
  world.on([&] { CHECK(!upload.lost); });
}

TEST_CASE("HTTP/2: an early response is followed by NO_ERROR, and a silent body times out unless paused") {
  Http2World world({.body_time_ms = 10, .piece_time_ms = 10, .http2 = {}});
  world.put(1, "/pieces/wait");
  world.on([&it = world.upload()] {
    it.read();
    it.pause();
  });
  world.put(3, "/pieces/refuse");
  world.put(5, "/pieces");
  world.frames.send(3, std::string(100'000, 'x'));
  CHECK(world.frames.answer(3) == "refused");
  CHECK(world.frames.answer(5) == "late");
  world.frames.until([&] { return world.frames.streams[3].reset.has_value(); });
  CHECK(world.frames.streams[3].reset == 0U);
  world.end(1);
  world.frames.catchUp();
  world.on([&it = world.upload()] { it.read(); });
  CHECK(world.frames.answer(1) == "got 0.");
  CHECK(world.metrics.limited_piece_time.value() == 1);
  CHECK(world.metrics.limited_body_time.value() == 0);
}
