#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/server/client.h"
#include "http/http2_session.h"

namespace sse::test {

/// A client of HTTP/2, frame by frame, that keeps to the server's windows. It does not decode the heads of answers.
class Frames {
 public:
  using Fields = std::vector<std::pair<std::string, std::string>>;
  static constexpr std::size_t kWindow = 65'535;
  /// What the server has sent on one stream, or on the connection: 0.
  struct Stream {
    std::size_t window = kWindow;
    int heads = 0;
    std::string body;
    bool ended = false;
    std::optional<std::uint32_t> reset;
  };

  explicit Frames(Client& client) : client_(client) {
    client.send(std::string(http::kHttp2Preface) + frame(4, 0, 0) + frame(8, 0, 0, number(1 << 20, 4)));
  }

  static std::string head(int id, const std::string& method, const std::string& path, bool last, Fields more = {}) {
    more.insert(more.begin(), {{":method", method}, {":scheme", "http"}, {":authority", "h"}, {":path", path}});
    std::string block;
    for (const auto& [name, value] : more) {
      block += number(name.size(), 2).append(name).append(number(value.size(), 1)).append(value);
    }
    return frame(1, last ? 5 : 4, id, block);
  }
  static std::string data(int id, std::string_view bytes, bool last = false) {
    return frame(0, last ? 1 : 0, id, bytes);
  }
  static std::string cancel(int id) { return frame(3, 0, id, number(8, 4)); }

  /// Sends `bytes` in frames of at most `size`, and waits for the windows where it must.
  void send(int id, std::string_view bytes, std::size_t size = 16'384) {
    while (!bytes.empty()) {
      until([&] { return room(id) > 0; });
      std::string out;
      while (const std::size_t next = std::min({size, bytes.size(), room(id)})) {
        out += data(id, bytes.substr(0, next));
        bytes.remove_prefix(next);
        streams[0].window -= next;
        streams[id].window -= next;
      }
      client_.send(out);
    }
  }
  /// Reads until the answer on that stream is whole; its body.
  std::string answer(int id) {
    until([&] { return streams[id].ended; });
    return streams[id].body;
  }
  /// Reads until the server has answered all that was sent before. The second ping is behind its WINDOW_UPDATEs.
  void catchUp() {
    for (int i = 0; i < 2; ++i) {
      client_.send(frame(6, 0, 0, "12345678"));
      until([this, before = pongs_] { return pongs_ > before; });
    }
  }
  void until(const std::function<bool()>& done) {
    REQUIRE(client_.read([&] {
      while (takeFrame()) {
      }
      return done();
    }));
  }

  std::map<int, Stream> streams;

 private:
  static std::string number(std::size_t value, int size) {
    std::string out;
    while (size-- > 0) out += static_cast<char>(value >> (8 * size));
    return out;
  }
  static std::uint32_t numberOf(std::string_view bytes) {
    std::uint32_t value = 0;
    for (const char c : bytes) value = value << 8U | static_cast<unsigned char>(c);
    return value;
  }
  static std::string frame(std::size_t type, std::size_t flags, int id, std::string_view payload = {}) {
    return number(payload.size() << 16U | type << 8U | flags, 5)
        .append(number(static_cast<std::size_t>(id), 4))
        .append(payload);
  }
  std::size_t room(int id) { return std::min(streams[0].window, streams[id].window); }

  bool takeFrame() {
    const std::string_view text = client_.text;
    const std::size_t size = numberOf(text.substr(0, 3));
    if (text.size() < 9 + size) return false;
    const char type = text[3];
    const auto payload = text.substr(9, size);
    auto& stream = streams[static_cast<int>(numberOf(text.substr(5, 4)))];
    if (type == 0) stream.body += payload;
    if (type == 1) ++stream.heads;
    if (type <= 1 && (text[4] & 1) != 0) stream.ended = true;
    if (type == 3) stream.reset = numberOf(payload);
    if (type == 6) ++pongs_;
    if (type == 8) stream.window += numberOf(payload);
    client_.text.erase(0, 9 + size);
    return true;
  }

  Client& client_;
  int pongs_ = 0;
};

}  // namespace sse::test
