#include "bench/production/browser.h"

#include <array>
#include <cerrno>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <utility>

#include "bench/sockets.h"

namespace sse::bench {

Browser::Browser(Poller& poller, int fd, const Tls* tls, const StreamRequest& request, Callbacks callbacks)
    : fd_(fd),
      tls_(tls != nullptr ? tls->prepareHttp2(fd) : nullptr),
      is_handshaking_(tls != nullptr),
      exchange_(tls != nullptr ? Exchange::overHttp2(request) : Exchange::overHttp1(request)),
      callbacks_(std::move(callbacks)) {
  poller.add(fd_, EPOLLIN, *this);
  flush();
}

Browser::~Browser() {
  if (tls_ != nullptr) Tls::free(tls_);
  closeHard(fd_);
}

void Browser::hangUp() const { shutdown(fd_, SHUT_WR); }

void Browser::ready(uint32_t) {
  try {
    advance();
  } catch (const std::runtime_error&) {
    if (is_open_ || !callbacks_.on_failure) throw;
    callbacks_.on_failure();
  }
}

void Browser::advance() {
  if (is_handshaking_) flush();
  if (is_handshaking_) return;
  receive();
  readResponse();
  flush();
}

void Browser::receive() {
  std::array<char, 16'384> buffer;
  for (;;) {
    const ssize_t size = tls_ != nullptr ? Tls::receive(tls_, buffer.data(), buffer.size())
                                         : recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN) return;
    if (size <= 0) throw std::runtime_error("user: the server closed the connection");
    exchange_->receive({buffer.data(), static_cast<size_t>(size)});
    if (tls_ == nullptr && std::cmp_less(size, buffer.size())) return;
  }
}

/// Continues the TLS handshake, and then sends the pending output, which is always smaller than the socket's buffer.
void Browser::flush() {
  is_handshaking_ = is_handshaking_ && !Tls::handshake(tls_);
  if (is_handshaking_) return;
  const std::string output = exchange_->takeOutput();
  if (output.empty()) return;
  if (tls_ == nullptr) {
    sendAll(fd_, output);
  } else if (Tls::send(tls_, output) != std::ssize(output)) {
    throw std::runtime_error("user: the socket did not accept the whole request");
  }
}

void Browser::readResponse() {
  auto& [status, body, has_ended] = exchange_->response();
  if (!status.empty() && status != "200") {
    throw std::runtime_error("user: expected status 200, got " + status + ": " + body);
  }
  if (has_ended) throw std::runtime_error("user: the server ended the stream");
  if (status.empty()) return;
  if (!is_open_ && callbacks_.opens_with_event && body.find("data:") == std::string::npos) return;
  if (!std::exchange(is_open_, true)) callbacks_.on_open();
  size_t start = 0;
  for (size_t end = body.find('\n'); end != std::string::npos; end = body.find('\n', start)) {
    callbacks_.on_line(std::string_view(body).substr(start, end - start));
    start = end + 1;
  }
  body.erase(0, start);
}

}  // namespace sse::bench
