#include "bench/h2_swarm.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <sys/socket.h>
#include <utility>

#include "bench/dialect.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr unsigned char kData = 0;
constexpr unsigned char kHeaders = 1;
constexpr unsigned char kReset = 3;
constexpr unsigned char kSettings = 4;
constexpr unsigned char kWindow = 8;
constexpr size_t kFrameHead = 9;
constexpr size_t kWaiting = 20;  // connections that may wait for their answers at a time

void number(std::string& out, size_t value, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) out += static_cast<char>(value >> shift);
}

void frame(std::string& out, unsigned char type, unsigned char flags, size_t stream, std::string_view payload) {
  number(out, payload.size(), 3);
  out += static_cast<char>(type);
  out += static_cast<char>(flags);
  number(out, stream, 4);
  out += payload;
}

size_t numberIn(std::string_view bytes) {
  size_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

/// A short string of HPACK.
std::string literal(std::string_view text) { return static_cast<char>(text.size()) + std::string(text); }

/// Preface, and windows as large as they can be.
std::string opening() {
  std::string out = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  std::string window;
  number(window, 4, 2);
  number(window, 0x7fffffff, 4);
  frame(out, kSettings, 0, 0, window);
  std::string update;
  number(update, 0x7fffffff - 65535, 4);
  frame(out, kWindow, 0, 0, update);
  return out;
}

}  // namespace

H2Swarm::~H2Swarm() {
  for (const auto& connection : connections_) closeHard(connection->fd_);
}

void H2Swarm::connect(size_t connections, size_t streams, PathOf path_of) {
  path_of_ = std::move(path_of);
  streams_ = streams;
  readers_.resize(connections * streams);
  const auto await = [&](size_t count) {
    const auto answered = [this] { return answered_; };
    if (!poller_.until([&] { return answered_ >= count * streams; }, answered)) {
      throw std::runtime_error("streams: timed out after " + std::to_string(answered_) + " responses");
    }
  };
  for (size_t i = 0; i < connections; ++i) {
    auto& connection = *connections_.emplace_back(std::make_unique<Connection>(*this, connectTo(port_, i)));
    std::string out = opening();
    for (size_t stream = 0; stream < streams; ++stream) connection.request(out, i * streams + stream);
    sendAll(connection.fd_, out);
    poller_.add(connection.fd_, EPOLLIN, connection);
    await(i < kWaiting ? 0 : i - kWaiting);
  }
  await(connections);
}

void H2Swarm::leave(size_t reader) {
  std::string cancel;
  number(cancel, 8, 4);
  std::string out;
  frame(out, kReset, 0, std::exchange(readers_[reader].stream, 0), cancel);
  sendAll(connections_[reader / streams_]->fd_, out);
}

void H2Swarm::comeBack(size_t reader) {
  Connection& connection = *connections_[reader / streams_];
  std::string out;
  connection.request(out, reader);
  sendAll(connection.fd_, out);
}

bool H2Swarm::await(uint64_t total) {
  const auto seen = [this] { return tally_.received + tally_.lost; };
  return poller_.until([&] { return seen() >= total; }, seen);
}

void H2Swarm::close(uint64_t end) {
  for (const Reader& reader : readers_) tally_.lost += end > reader.next ? end - reader.next : 0;
}

/// An event is never cut by the end of a DATA frame here.
void H2Swarm::scan(Reader& reader, std::string_view payload) {
  constexpr std::string_view kId = "id: ";
  heartbeats_ += payload.starts_with(": \nid: ") ? 1 : 0;
  while (!payload.empty()) {
    const auto line = payload.substr(0, payload.find('\n'));
    payload.remove_prefix(std::min(line.size() + 1, payload.size()));
    if (line.starts_with(kId)) {
      reader.last_id = line.substr(kId.size());
    } else if (const auto marker = line.find(kMarker); marker != std::string_view::npos) {
      uint64_t sequence = 0;
      std::from_chars(line.data() + marker + 1, line.data() + line.size(), sequence);
      event(reader, sequence);
    }
  }
}

void H2Swarm::event(Reader& reader, uint64_t sequence) {
  if (sequence >= reader.next) {
    ++tally_.received;
    tally_.lost += sequence - reader.next;
    reader.next = sequence + 1;
  } else if (sequence + 1 == reader.next) {
    ++tally_.repeated;
  } else {
    ++tally_.disordered;
  }
}

/// Appends the GET of a reader, on the next stream.
void H2Swarm::Connection::request(std::string& out, size_t reader) {
  Reader& who = swarm_.readers_[reader];
  who.stream = 2 * reader_of_.size() + 1;
  reader_of_.push_back(reader);
  const std::string path = swarm_.path_of_ ? swarm_.path_of_(reader) : "/subscribe/0";
  std::string block = "\x82\x86\x04" + literal(path) + "\x01" + literal("h");
  if (!who.last_id.empty()) block += '\0' + literal("last-event-id") + literal(who.last_id);
  frame(out, kHeaders, 5, who.stream, block);
}

void H2Swarm::Connection::ready(uint32_t) {
  auto& buffer = swarm_.buffer_;
  for (;;) {
    const size_t begun = begun_.copy(buffer.data(), buffer.size());
    const ssize_t got = recv(fd_, buffer.data() + begun, buffer.size() - begun, MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) throw std::runtime_error("HTTP/2 connection: closed by the server");
    const size_t size = begun + static_cast<size_t>(got);
    begun_ = take({buffer.data(), size});
    if (size < buffer.size()) return;
  }
}

/// Takes the whole frames, and gives the rest.
std::string_view H2Swarm::Connection::take(std::string_view bytes) {
  while (bytes.size() >= kFrameHead) {
    const size_t length = numberIn(bytes.substr(0, 3));
    if (bytes.size() < kFrameHead + length) break;
    takeFrame(static_cast<unsigned char>(bytes[3]), numberIn(bytes.substr(5, 4)), bytes.substr(kFrameHead, length));
    bytes.remove_prefix(kFrameHead + length);
  }
  return bytes;
}

void H2Swarm::Connection::takeFrame(unsigned char type, size_t stream, std::string_view payload) {
  if (type == kData) {
    Reader& reader = swarm_.readers_[reader_of_.at(stream / 2)];
    if (reader.stream == stream) swarm_.scan(reader, payload);
  } else if (type == kHeaders) {
    ++swarm_.answered_;
  } else if (type != kSettings && type != kWindow) {
    throw std::runtime_error("HTTP/2 connection: got a frame of type " + std::to_string(type));
  }
}

}  // namespace sse::bench
