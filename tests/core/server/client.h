#pragma once

#include <algorithm>
#include <arpa/inet.h>
#include <chrono>
#include <csignal>
#include <doctest/doctest.h>
#include <functional>
#include <memory>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <vector>

#include "base/fd.h"
#include "sse/loop.h"

namespace sse::test {

/// A client's end of a TCP connection on loopback.
class Client {
 public:
  explicit Client(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::connect(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  }

  /// Goes on by TLS, and trusts any certificate.
  void secure() {
    REQUIRE((std::signal(SIGPIPE, SIG_IGN) != SIG_ERR));
    const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    tls_.reset(SSL_new(context.get()), SSL_free);
    SSL_set_fd(tls_.get(), fd_.get());
    SSL_set_options(tls_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    REQUIRE(SSL_connect(tls_.get()) == 1);
    SSL_clear_mode(tls_.get(), SSL_MODE_AUTO_RETRY);
  }

  void send(std::string_view bytes) const {
    const ssize_t sent = tls_ ? SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size()))
                              : ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    REQUIRE(sent == static_cast<ssize_t>(bytes.size()));
  }
  void endSending() const { ::shutdown(fd_.get(), SHUT_WR); }
  void close() { fd_.reset(); }
  /// Closes with a reset.
  void abort() {
    const linger none{1, 0};
    ::setsockopt(fd_.get(), SOL_SOCKET, SO_LINGER, &none, sizeof none);
    close();
  }

  /// Reads until `text` holds `what`, `times` times; false where the connection ends before.
  bool readUntil(std::string_view what, std::size_t times = 1) {
    std::size_t found = 0;
    std::size_t looked = 0;  // at each byte once, as there may be many
    return read([&] {
      for (auto at = text.find(what, looked); at != std::string::npos; at = text.find(what, looked)) {
        ++found;
        looked = at + 1;
      }
      looked = std::max(looked, text.size() - std::min(text.size(), what.size() - 1));
      return found >= times;
    });
  }
  /// Reads until the other side closes; false where it resets.
  bool readToEnd() {
    read([] { return false; });
    return !reset;
  }
  /// Reads until `done`; false where the connection ends before. The test fails after 20 s without new bytes.
  bool read(const std::function<bool()>& done) {
    constexpr std::chrono::seconds kLongestSilence(20);
    auto deadline = Clock::now() + kLongestSilence;
    std::vector<char> buffer(65536);
    while (!done()) {
      REQUIRE(Clock::now() < deadline);
      pollfd poll{fd_.get(), POLLIN, 0};
      if (::poll(&poll, 1, 1000) <= 0) continue;
      const ssize_t got = tls_ ? SSL_read(tls_.get(), buffer.data(), static_cast<int>(buffer.size()))
                               : ::recv(fd_.get(), buffer.data(), buffer.size(), 0);
      if (got < 0 && tls_ && SSL_want_read(tls_.get())) continue;
      if (got > 0) {
        text.append(buffer.data(), static_cast<std::size_t>(got));
        deadline = Clock::now() + kLongestSilence;
        continue;
      }
      ended = true;
      reset = got < 0;
      return done();
    }
    return true;
  }

  std::string text;
  bool ended = false;
  bool reset = false;

 private:
  base::Fd fd_;
  std::shared_ptr<SSL> tls_;
};

}  // namespace sse::test
