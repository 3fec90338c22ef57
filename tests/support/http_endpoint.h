#pragma once

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <netinet/in.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include <nlohmann/json.hpp>

#include "sse/conformance/poll_loop.h"
#include "sse/conformance/socket_stream.h"

namespace sse::test {

/// An HTTP server on a port of the loopback, a free one unless it is named, by the test's own loop. What it says, and
/// when, is the test's.
class Endpoint {
 public:
  /// A request that has come.
  struct Asked {
    int connection;
    std::string head;
    std::string body;
    nlohmann::json document;  ///< the body, where it is JSON
  };

  explicit Endpoint(conformance::PollLoop& loop, const char* where = "127.0.0.1", std::uint16_t port = 0)
      : loop_(loop), fd_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    ::inet_pton(AF_INET, where, &address.sin_addr);
    REQUIRE(::bind(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    ::listen(fd_, 128);
    socklen_t size = sizeof(address);
    ::getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    watch_ = loop.watch(fd_, kReadable, [this](std::uint32_t) { accept(); });
  }
  ~Endpoint() {
    if (fd_ >= 0) ::close(fd_);
  }
  Endpoint(const Endpoint&) = delete;
  Endpoint& operator=(const Endpoint&) = delete;

  [[nodiscard]] std::string url(const std::string& scheme = "http") const {
    return scheme + "://127.0.0.1:" + std::to_string(port_) + "/auth?key=hidden";
  }

  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Nobody listens on the port any more.
  void down() {
    watch_.cancel();
    ::close(fd_);
    fd_ = -1;
    peers_.clear();
  }
  void say(int connection, const std::string& bytes) {
    const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    REQUIRE(peers_.at(connection).stream->write(std::span(&part, 1)).ok());
  }
  /// Like `say`, for a client that may have disconnected.
  void sendIfOpen(int connection, const std::string& bytes) {
    if (peers_.contains(connection))
      ::send(peers_.at(connection).stream->fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  void hangUp(int connection) { peers_.erase(connection); }

  static std::string ok(const std::string& body, const std::string& status = "200 OK") {
    return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  std::vector<Asked> asked;
  std::string answer;  ///< to every request; empty: none, the test says one
  int connections = 0;

 private:
  struct Peer {
    std::unique_ptr<conformance::SocketStream> stream;
    std::string bytes;
    Registration watch;
  };

  void accept() {
    for (int fd = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK); fd >= 0;
         fd = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK)) {
      const int number = ++connections;
      auto& peer = peers_[number];
      peer.stream = std::make_unique<conformance::SocketStream>(fd);
      peer.watch = loop_.watch(fd, kReadable, [this, number](std::uint32_t) { read(number); });
    }
  }

  void read(int number) {
    auto& peer = peers_.at(number);
    char buffer[65536];
    const auto got = peer.stream->read(buffer);
    if (!got.ok()) return hangUp(number);
    peer.bytes.append(buffer, *got);
    const auto end = peer.bytes.find("\r\n\r\n");
    if (end == std::string::npos) return;
    const auto told = peer.bytes.find("Content-Length: ");
    const auto length = told < end ? std::stoul(peer.bytes.substr(told + 16)) : 0;
    if (peer.bytes.size() < end + 4 + length) return;
    const auto body = peer.bytes.substr(end + 4, length);
    asked.push_back({number, peer.bytes.substr(0, end), body, nlohmann::json::parse(body, nullptr, false)});
    peer.bytes.clear();
    if (!answer.empty()) say(number, answer);
  }

  conformance::PollLoop& loop_;
  int fd_;
  std::uint16_t port_ = 0;
  std::map<int, Peer> peers_;
  Registration watch_;
};

}  // namespace sse::test
