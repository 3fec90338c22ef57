#include "client/connector.h"

#include <Poco/Net/StreamSocketImpl.h>
#include <algorithm>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <span>
#include <utility>

#include "base/check.h"
#include "sse/dialer.h"

namespace sse::client {
namespace {

namespace net = Poco::Net;

constexpr Duration kPollSlice{100};

/// Shows its text alone, where Poco's exceptions put their kind in front.
class Failure final : public Poco::IOException {
 public:
  explicit Failure(std::string text) : text_(std::move(text)) {}
  [[nodiscard]] const char* name() const noexcept override { return text_.c_str(); }

 private:
  std::string text_;
};

[[noreturn]] void throwAs(const Error& error) {
  if (error.code == Code::Unauthenticated || error.code == Code::Unsupported) throw TlsRefusal(error.text);
  throw Failure(error.text);
}

/// The socket of a session. It connects to its own target, whatever address Poco names, and may do so again after a
/// close. With TLS, `poll` tells of TLS records and not of the bytes in them.
class DialedSocket final : public net::StreamSocketImpl {
 public:
  DialedSocket(DialTarget target, Patience patience) : target_(std::move(target)), patience_(std::move(patience)) {}

  void connect(const net::SocketAddress& /*address*/, const Poco::Timespan& /*timeout*/) override {
    close();
    auto stream = dial();
    reset(::fcntl(stream->fd(), F_DUPFD_CLOEXEC, 0));
    if (!initialized()) error();
    setBlocking(!secure());
    setOption(IPPROTO_TCP, TCP_USER_TIMEOUT, 0);  // it would overrule the patience, and the count below
    setOption(IPPROTO_TCP, TCP_KEEPIDLE, 60);
    setOption(IPPROTO_TCP, TCP_KEEPINTVL, 15);
    setOption(IPPROTO_TCP, TCP_KEEPCNT, 4);
    if (secure()) tls_ = std::move(stream);
  }

  void close() override {
    tls_.reset();
    StreamSocketImpl::close();
  }

  int sendBytes(const void* buffer, int length, int flags) override {
    if (!tls_) return StreamSocketImpl::sendBytes(buffer, length, flags);
    std::span rest(static_cast<char*>(const_cast<void*>(buffer)), static_cast<std::size_t>(length));
    while (!rest.empty()) {
      const iovec part{rest.data(), rest.size()};
      const auto taken = tls_->write(std::span(&part, 1));
      if (!taken) throwAs(taken.error());
      rest = rest.subspan(*taken);
      if (*taken == 0 && !await(sockfd(), kWritable, patience_.connect)) throw Poco::TimeoutException("send timed out");
    }
    return length;
  }

  int receiveBytes(void* buffer, int length, int flags) override {
    while (tls_) {
      const auto got = tls_->read({static_cast<char*>(buffer), static_cast<std::size_t>(length)});
      if (!got && got.error().code == Code::Unavailable) return 0;
      if (!got) throwAs(got.error());
      if (*got > 0) return static_cast<int>(*got);
      awaitAnswer();
    }
    if (initialized()) awaitAnswer();
    return StreamSocketImpl::receiveBytes(buffer, length, flags);
  }

  [[nodiscard]] bool secure() const override { return target_.tls != nullptr; }

 private:
  [[nodiscard]] std::unique_ptr<Stream> dial() const {
    auto addresses = target_.names(target_.host);
    if (!addresses) throwAs(addresses.error());
    DialAttempt attempt(target_, std::move(*addresses), Clock::now(), Clock::now() + patience_.connect);
    while (true) {
      auto stream = attempt.step(Clock::now());
      if (stream && !*stream) throwAs(stream->error());
      if (stream) return std::move(**stream);
      const auto& [fd, interest, until] = attempt.wait();
      await(fd, interest, std::chrono::ceil<Duration>(until - Clock::now()));
    }
  }

  void awaitAnswer() const {
    if (!await(sockfd(), kReadable, patience_.answer)) throw Poco::TimeoutException("response timed out");
  }

  /// False if `fd` is not ready within `timeout`. Throws when the command is stopped.
  bool await(int fd, std::uint32_t interest, std::chrono::microseconds timeout) const {
    const int events = ((interest & kReadable) != 0 ? POLLIN : 0) | ((interest & kWritable) != 0 ? POLLOUT : 0);
    const auto start = Clock::now();
    while (!patience_.stopped()) {
      const auto left = std::chrono::floor<Duration>(timeout) - std::chrono::floor<Duration>(Clock::now() - start);
      if (left <= Duration(0)) return false;
      pollfd one{fd, static_cast<short>(events), 0};
      if (::poll(&one, 1, static_cast<int>(std::min(left, kPollSlice).count())) > 0) return true;
    }
    throw Poco::TimeoutException("stopped");
  }

  const DialTarget target_;
  const Patience patience_;
  std::unique_ptr<Stream> tls_;  ///< null: plain, or not connected. It has its own descriptor of the same socket
};

}  // namespace

Connector::Connector(Url url, Access access) : url_(std::move(url)), access_(std::move(access)) {
  SSE_CHECK(!url_.tls || access_.tls != nullptr);
}

DialTarget Connector::target() const {
  return {.host = url_.host,
          .port = url_.port,
          .tls = url_.tls ? access_.tls : nullptr,
          .tls_name = access_.server_name,
          .names = access_.names};
}

std::unique_ptr<net::HTTPClientSession> Connector::session(Patience patience) const {
  const Poco::Timespan limit(patience.connect.count());
  const net::StreamSocket socket(new DialedSocket(target(), std::move(patience)));
  auto made = std::make_unique<net::HTTPClientSession>(socket);
  made->setHost("0.0.0.0");  // not used; Poco would look a name up by itself
  made->setTimeout(limit);
  return made;
}

net::HTTPRequest Connector::request(const std::string& method, const std::string& target) const {
  net::HTTPRequest request(method, target, net::HTTPMessage::HTTP_1_1);
  request.setHost(url_.host, url_.port);
  if (!access_.token.empty()) request.set("Authorization", "Bearer " + access_.token);
  return request;
}

}  // namespace sse::client
