// Bodies that are read in pieces, by HTTP/1.
#include <sys/ioctl.h>

#include "core/server/streamed_body_world.h"

using namespace sse;
using test::get;
using test::PiecesWorld;
using test::post;

namespace {

std::string putHead(std::string_view path, std::string_view more = "Transfer-Encoding: chunked\r\n") {
  return "PUT " + std::string(path) + " HTTP/1.1\r\nHost: h\r\n" + std::string(more) + "\r\n";
}

}  // namespace

TEST_CASE("chunks are forwarded as they arrive, and the connection serves further requests") {
  PiecesWorld world;
  world.client.send(post("/before", "x") + putHead("/pieces") + "2\r\nab\r\n3\r\ncd");
  world.waitForText("abcd");
  world.on([&] { CHECK(world.answers.uploads[0].calls == 1); });
  world.client.send("e\r\n");
  world.waitForText("abcde");
  world.client.send("0\r\nTrailer: x\r\n\r\n" + putHead("/pieces", "Content-Length: 1\r\n") + "z" + get("/next"));
  REQUIRE(world.client.readUntil("GET /next []"));
  const auto& text = world.client.text;
  CHECK(text.find("POST /before [x]") < text.find("got 5."));
  CHECK(text.find("got 5.") < text.find("got 1."));
  CHECK(text.find("got 1.") < text.find("GET /next []"));
  CHECK(text.find("Connection: close") == std::string::npos);
}

TEST_CASE("limits.body applies to ordinary PUTs, but not to streamed bodies") {
  PiecesWorld world({.body = 10, .http2 = {}});
  world.client.send(putHead("/pieces", "Content-Length: 3000000\r\n") + std::string(3'000'000, 'x'));
  REQUIRE(world.client.readUntil("got 3000000."));
  world.client.send(putHead("/whole", "Content-Length: 11\r\n"));
  CHECK(world.client.readUntil("HTTP/1.1 413"));
}

TEST_CASE("a PUT without a body ends at once, also if its client sends no more") {
  PiecesWorld world;
  world.client.send(putHead("/pieces", "") + putHead("/pieces", "Content-Length: 0\r\nExpect: 100-continue\r\n"));
  world.client.endSending();
  CHECK(world.client.readUntil("got 0.", 2));
  CHECK(world.client.text.find("100 Continue") == std::string::npos);
}

TEST_CASE("100 is sent once, when the body is first read") {
  PiecesWorld world;
  world.client.send(get("/before") + putHead("/pieces/wait", "Content-Length: 1\r\nExpect: 100-continue\r\n"));
  REQUIRE(world.client.readUntil("GET /before []"));
  CHECK(world.client.text.ends_with("[]"));
  world.on([&it = world.upload()] {
    it.read();
    it.pause();
    it.read();
  });
  REQUIRE(world.client.readUntil("100 Continue\r\n\r\n"));
  world.client.send("x");
  REQUIRE(world.client.readUntil("got 1."));
  CHECK(world.client.text.find("100 Continue") == world.client.text.rfind("100 Continue"));
}

TEST_CASE("a paused body stays in the socket, and arrives complete and in order afterwards") {
  PiecesWorld world;
  world.client.send(putHead("/pieces/wait", "Content-Length: 1000000\r\n") + "a");
  auto& upload = world.upload();
  world.on([&] {
    upload.on_piece = [&] { upload.pause(); };
    upload.read();
  });
  world.waitForText("a");
  std::string body = "a";
  while (body.size() < 1'000'000) body += std::to_string(body.size());
  body.resize(1'000'000);
  world.client.send(body.substr(1, 1000));
  const auto is_in_socket = [&] {
    int unread = 0;
    return ::ioctl(upload.exchange().id().fd, FIONREAD, &unread) == 0 && unread >= 1000;
  };
  // Nagle's algorithm can hold the bytes in the client until a delayed ACK arrives.
  world.waitFor([&] { return is_in_socket() || upload.text != "a"; });
  world.pass(Duration(20));
  world.on([&] {
    CHECK(is_in_socket());
    upload.on_piece = [&] {
      upload.pause();
      world.loop.post([&] { upload.read(); });
    };
    upload.read();
  });
  world.client.send(body.substr(1001));
  REQUIRE(world.client.readUntil("got 1000000."));
  world.on([&] { CHECK((upload.text == body)); });
}

TEST_CASE("a complete body is still read if its client disconnected during a pause") {
  PiecesWorld world;
  world.client.send(putHead("/pieces/wait") + "1\r\na\r\n");
  auto& upload = world.upload();
  world.client.send("1\r\nb\r\n0\r\n\r\n");
  world.client.endSending();
  world.pass(Duration(20));
  world.on([&] { upload.read(); });
  CHECK(world.client.readUntil("got 2."));
}

TEST_CASE("a reset during a pause is reported at once") {
  PiecesWorld world;
  world.client.send(putHead("/pieces"));
  world.on([&it = world.upload()] { it.pause(); });
  world.client.abort();
  CHECK(world.waitForLoss() == PiecesWorld::Lost::Gone);
}

TEST_CASE("a truncated body is aborted, and earlier responses still arrive") {
  const std::string sized = putHead("/pieces", "Content-Length: 3\r\n") + "ab";
  for (const std::string& request : {sized, putHead("/pieces") + "2\r\nab\r\n0\r\n"}) {
    test::ServerWorld world;
    test::Client client(world.port);
    client.send(post("/before", "x") + request);
    client.endSending();
    REQUIRE(client.readToEnd());
    CHECK(client.text.ends_with("POST /before [x]"));
    world.on([&] {
      CHECK(world.answers.uploads.at(0).text == "ab");
      CHECK(world.answers.uploads.at(0).lost == PiecesWorld::Lost::Gone);
    });
  }
}

TEST_CASE("a malformed chunk is reported after the data that precedes it") {
  PiecesWorld world;
  world.client.send(putHead("/pieces") + "2\r\nab\r\nno\r\n" + get("/next"));
  REQUIRE(world.client.readToEnd());
  CHECK(world.client.text.ends_with("malformed"));
  world.waitForText("ab");
}

TEST_CASE("an early response closes the connection, and the remaining body is not parsed as a request") {
  PiecesWorld world;
  world.client.send(putHead("/pieces/refuse", "Content-Length: 9000000\r\nExpect: 100-continue\r\n") + get("/inside"));
  world.client.send(std::string(8'000'000, 'x'));
  REQUIRE(world.client.readToEnd());
  CHECK(world.client.text.starts_with("HTTP/1.1 409"));
  CHECK(world.client.text.find("Connection: close") != std::string::npos);
  CHECK(world.client.text.ends_with("refused"));
}

TEST_CASE("a reader that responds within a callback receives no further callbacks") {
  PiecesWorld world;
  world.client.send(putHead("/pieces"));
  auto& upload = world.upload();
  world.on([&] { upload.on_piece = [&] { upload.answer(413, "enough"); }; });
  world.client.send("1\r\na\r\n");
  REQUIRE(world.client.readUntil("enough"));
  world.client.send("1\r\nb\r\n0\r\n\r\n" + get("/next"));
  REQUIRE(world.client.readToEnd());
  CHECK(world.client.text.ends_with("enough"));
  world.client.close();
  world.waitFor([&] { return world.server.size() == 0; });
}

TEST_CASE("only limits.piece_time ends a silent body, and it does not run during a pause") {
  PiecesWorld world({.body_time_ms = 50, .piece_time_ms = 2000, .idle_time_ms = 50, .http2 = {}});
  world.client.send(putHead("/pieces"));
  auto& upload = world.upload();
  for (int i = 0; i < 25; ++i) {
    world.pass(Duration(100));
    world.client.send("1\r\na\r\n");
  }
  world.waitForText(std::string(25, 'a'));
  world.on([&] { upload.pause(); });
  world.pass(Duration(2300));
  world.on([&] {
    CHECK(!upload.lost);
    upload.read();
    upload.exchange().hold();
  });
  REQUIRE(world.client.readToEnd());
  CHECK(world.client.text.ends_with("late"));
  CHECK(world.metrics.limited_piece_time.value() == 1);
  CHECK(world.metrics.limited_body_time.value() == 0);
}

TEST_CASE("a handler can treat a POST without a length as empty, which closes the connection") {
  PiecesWorld world;
  world.client.send("POST /end HTTP/1.1\r\nHost: h\r\n\r\n" + get("/inside"));
  REQUIRE(world.client.readToEnd());
  CHECK(world.client.text.find("Connection: close") != std::string::npos);
  CHECK(world.client.text.ends_with("POST /end []"));
}
