#pragma once

#include <doctest/doctest.h>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "server/http_server.h"

namespace sse::test {

/// Keeps a body that comes in pieces, and answers its end with its size. Checks what a BodyReader is promised. [loop]
class Upload final : public server::BodyReader {
 public:
  Upload(server::HttpServer& server, const server::ConnectionId& id) : server_(server), id_(id) {}

  void read() {
    exchange().readBody(*this);
    reading_ = true;
  }
  void pause() {
    exchange().pauseBody();
    reading_ = false;
  }
  void answer(int status, std::string_view body) {
    over_ = true;
    auto& held = exchange();
    held.respond(status, "text/plain", body);
    held.answered();
  }
  [[nodiscard]] server::Exchange& exchange() const {
    server::Exchange* found = server_.find(id_);
    REQUIRE(found != nullptr);
    return *found;
  }

  void onBody(std::string_view bytes) override {
    CHECK((reading_ && !over_ && !bytes.empty()));
    text += bytes;
    ++calls;
    if (on_piece) on_piece();
  }
  void onBodyEnd() override {
    CHECK((reading_ && !over_));
    ended = true;
    answer(200, "got " + std::to_string(text.size()) + ".");
  }
  void onBodyLost(Lost why) override {
    CHECK(!std::exchange(over_, true));
    lost = why;
    if (why == Lost::Late) answer(408, "late");
    if (why == Lost::Malformed) answer(400, "malformed");
  }

  std::function<void()> on_piece;
  std::string text;
  int calls = 0;
  bool ended = false;
  std::optional<Lost> lost;

 private:
  server::HttpServer& server_;
  const server::ConnectionId id_;
  bool reading_ = false;
  bool over_ = false;
};

}  // namespace sse::test
