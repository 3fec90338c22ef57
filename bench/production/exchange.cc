#include "bench/production/exchange.h"

#include <algorithm>
#include <array>
#include <nghttp2/nghttp2.h>
#include <stdexcept>
#include <utility>
#include <vector>

namespace sse::bench {

namespace {

class Http1Exchange final : public Exchange {
 public:
  explicit Http1Exchange(const StreamRequest& request)
      : output_("GET " + request.target + " HTTP/1.1\r\nhost: localhost\r\n") {
    for (const auto& [name, value] : request.headers) output_.append(name).append(": ").append(value).append("\r\n");
    output_ += "\r\n";
  }

  std::string takeOutput() override { return std::exchange(output_, {}); }

  void receive(std::string_view bytes) override {
    input_ += bytes;
    if (response().status.empty() && !readHead()) return;
    while (!input_.empty()) {
      if (chunk_left_ == 0 && !readChunkSize()) return;
      const size_t size = std::min(chunk_left_, input_.size());
      response().body.append(input_, 0, size);
      input_.erase(0, size);
      chunk_left_ -= size;
    }
  }

 private:
  bool readHead() {
    const size_t end = input_.find("\r\n\r\n");
    if (end == std::string::npos) return false;
    response().status = input_.substr(input_.find(' ') + 1, 3);
    const bool is_chunked = input_.find(": chunked\r\n") < end;
    chunk_left_ = is_chunked ? 0 : std::string::npos;
    input_.erase(0, end + 4);
    return true;
  }

  bool readChunkSize() {
    const size_t end = input_.find("\r\n", 1);  // skips the line break that ends the previous chunk
    if (end == std::string::npos) return false;
    chunk_left_ = std::stoul(input_, nullptr, 16);
    input_.erase(0, end + 2);
    return true;
  }

  std::string output_;
  std::string input_;
  size_t chunk_left_ = 0;
};

/// Unlike H2Swarm, it compresses and indexes headers as a browser does, which costs the server CPU time and memory.
class Http2Exchange final : public Exchange {
 public:
  explicit Http2Exchange(const StreamRequest& request) : session_(newSession(response()), nghttp2_session_del) {
    const std::array<nghttp2_settings_entry, 3> settings{{{NGHTTP2_SETTINGS_HEADER_TABLE_SIZE, 65'536},
                                                          {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                                                          {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes}}};
    check(nghttp2_submit_settings(session_.get(), NGHTTP2_FLAG_NONE, settings.data(), settings.size()));
    check(nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, kWindowBytes));
    std::vector<nghttp2_nv> fields{field(":method", "GET"), field(":authority", "localhost"), field(":scheme", "https"),
                                   field(":path", request.target)};
    for (const auto& [name, value] : request.headers) fields.push_back(field(name, value));
    check(nghttp2_submit_request(session_.get(), nullptr, fields.data(), fields.size(), nullptr, nullptr));
  }

  std::string takeOutput() override {
    std::string output;
    const uint8_t* data = nullptr;
    while (const size_t size = check(nghttp2_session_mem_send(session_.get(), &data))) output += textOf(data, size);
    return output;
  }

  void receive(std::string_view bytes) override {
    check(nghttp2_session_mem_recv(session_.get(), bytesOf(bytes), bytes.size()));
  }

 private:
  static constexpr int32_t kWindowBytes = 6 * 1024 * 1024;

  static std::string_view textOf(const uint8_t* data, size_t size) {
    return {reinterpret_cast<const char*>(data), size};
  }

  static uint8_t* bytesOf(std::string_view text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); }

  static nghttp2_nv field(std::string_view name, std::string_view value) {
    return {bytesOf(name), bytesOf(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
  }

  static size_t check(ssize_t result) {
    if (result < 0) throw std::runtime_error(std::string("HTTP/2: ") + nghttp2_strerror(static_cast<int>(result)));
    return static_cast<size_t>(result);
  }

  static int onHeader(nghttp2_session*, const nghttp2_frame*, const uint8_t* name, size_t name_size,
                      const uint8_t* value, size_t value_size, uint8_t, void* response) {
    if (textOf(name, name_size) == ":status") static_cast<Response*>(response)->status = textOf(value, value_size);
    return 0;
  }

  static int onData(nghttp2_session*, uint8_t, int32_t, const uint8_t* data, size_t size, void* response) {
    static_cast<Response*>(response)->body += textOf(data, size);
    return 0;
  }

  static int onClose(nghttp2_session*, int32_t, uint32_t, void* response) {
    static_cast<Response*>(response)->has_ended = true;
    return 0;
  }

  static nghttp2_session* newSession(Response& response) {
    nghttp2_session_callbacks* callbacks = nullptr;
    check(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_header_callback(callbacks, onHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, onData);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, onClose);
    nghttp2_session* session = nullptr;
    const int result = nghttp2_session_client_new(&session, callbacks, &response);
    nghttp2_session_callbacks_del(callbacks);
    check(result);
    return session;
  }

  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
};

}  // namespace

std::unique_ptr<Exchange> Exchange::overHttp1(const StreamRequest& request) {
  return std::make_unique<Http1Exchange>(request);
}

std::unique_ptr<Exchange> Exchange::overHttp2(const StreamRequest& request) {
  return std::make_unique<Http2Exchange>(request);
}

}  // namespace sse::bench
