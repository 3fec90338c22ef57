#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <poll.h>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sse/addresses.h"
#include "sse/host.h"
#include "sse/socket_stream.h"

namespace sse {

/// Resolves a name to numeric addresses, the preferred one first. It may block. Tests substitute their own. [worker]
using NameService = std::function<Result<std::vector<std::string>>(const std::string& name)>;

/// Calls `names` on a worker, then `done` on the control thread. If `name` is a numeric address, `done` is called
/// immediately. It may also be called after the plugin has stopped, so capture a weak reference. [control]
inline void lookUpName(Host& host, const NameService& names, const std::string& name,
                       std::function<void(const Result<std::vector<std::string>>& addresses)> done) {
  using Found = Result<std::vector<std::string>>;
  if (const auto numeric = addressesOf(name, LookUp::NumericOnly)) return done(numeric);
  const auto found =
      std::make_shared<Found>(Error{Code::Unavailable, name + ": too many calls are waiting for a worker thread"});
  host.offload([found, names, name] { *found = names(name); }, [found, done = std::move(done)] { done(*found); });
}

/// The server to connect to.
struct DialTarget {
  std::string host = {};  ///< a name or a numeric address; IPv6 without brackets
  std::uint16_t port = 0;
  Duration timeout = std::chrono::seconds(10);     ///< covers the DNS lookup, connecting and the TLS handshake
  std::shared_ptr<const TlsClient> tls = nullptr;  ///< from Host::tlsClient; null for plain TCP
  std::string tls_name = {};                       ///< the name that the certificate must have; defaults to `host`
  NameService names = [](const std::string& name) { return addressesOf(name); };
  /// Called with each address that fails, so that a retry can start with another. It must not end the dial.
  std::function<void(const std::string& address)> failed = nullptr;
};

/// Connects to the first address that works, with TCP and then optionally TLS. It never blocks: its owner waits for the
/// condition that `wait` returns, and then calls `step`. This class is for threads without an event loop. Plugins use
/// Dialer, which waits on the loop.
///
/// - Addresses are tried in order. Each gets an equal share of the remaining time, such as 3 s of 9 s for each of
///   three unresponsive addresses. Once TCP is connected, the handshake may use all the remaining time.
/// - If the connection is refused or the handshake is interrupted, the next address is tried.
/// - Code::Unauthenticated (a certificate is rejected) and Code::Unsupported (the server does not speak TLS) end the
///   attempt immediately.
/// - Any other error has the code of the last failure and lists the reason for each address:
///   "10.0.0.7: connection timed out; ::1: Connection refused". An address that equals `host` is omitted.
///
/// Used by one thread. [owner]
class DialAttempt {
 public:
  /// Call `step` when `fd` is ready for `interest`, and at `until` at the latest. `fd` is -1 if there is none.
  struct Wait {
    int fd = -1;
    std::uint32_t interest = 0;
    Clock::time_point until = {};
  };

  /// Begins to connect to `addresses`, which are numeric. It gives up at `end`.
  DialAttempt(DialTarget target, std::vector<std::string> addresses, Clock::time_point now, Clock::time_point end)
      : target_(std::move(target)), addresses_(std::move(addresses)), end_(end) {
    connectNext(now);
  }

  /// Advances as far as possible, which may close the descriptor that `wait` returned. Returns nullopt if it has to
  /// wait. Otherwise returns the stream or the error, and must not be called again.
  std::optional<Result<std::unique_ptr<Stream>>> step(Clock::time_point now) {
    if (socket_ && isWritable(socket_->fd())) {
      exchangeSilence(socket_->fd(), silence_);
      if (const auto connected = socket_->connected(); !connected) {
        passOver(connected.error(), now);
      } else if (target_.tls) {
        const auto& name = target_.tls_name.empty() ? target_.host : target_.tls_name;
        secure_ = target_.tls->secure(std::exchange(socket_, nullptr)->release(), name);
      } else {
        return std::unique_ptr<Stream>(std::move(socket_));
      }
    }
    if (secure_ && shakeHands(now)) return std::unique_ptr<Stream>(std::move(secure_));
    if (wait_.fd >= 0 && now >= wait_.until) passOver({Code::Timeout, "connection timed out"}, now);
    if (wait_.fd >= 0) return std::nullopt;
    std::string all;
    for (const auto& reason : reasons_) all += (all.empty() ? "" : "; ") + reason;
    return Error{code_, all.empty() ? "no address to connect to" : all};
  }

  [[nodiscard]] const Wait& wait() const { return wait_; }
  /// The address that was tried last; empty if there was none.
  [[nodiscard]] std::string address() const { return tried_ == 0 ? std::string() : addresses_[tried_ - 1]; }

 private:
  static bool isWritable(int fd) {
    pollfd one{fd, POLLOUT, 0};
    return ::poll(&one, 1, 0) > 0;
  }

  /// Sets TCP_USER_TIMEOUT and returns its previous value. The option is disabled while connecting, because it could
  /// abort the attempt before the address has used its share of the time.
  static int exchangeSilence(int fd, int milliseconds) {
    int before = 0;
    socklen_t size = sizeof(before);
    ::getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &before, &size);
    ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, sizeof(milliseconds));
    return before;
  }

  void connectNext(Clock::time_point now) {
    wait_ = {.until = now};
    while (tried_ < addresses_.size()) {
      const auto share = (end_ - now) / static_cast<Clock::rep>(addresses_.size() - tried_);
      auto socket = SocketStream::connectTo(addresses_[tried_++], target_.port);
      if (socket) {
        socket_ = std::move(*socket);
        silence_ = exchangeSilence(socket_->fd(), 0);
        wait_ = {socket_->fd(), kWritable, now + share};
        return;
      }
      note(socket.error());
    }
  }

  /// True when the handshake is done.
  bool shakeHands(Clock::time_point now) {
    const auto interest = secure_->handshake();
    if (!interest) {
      passOver(interest.error(), now);
      return false;
    }
    wait_ = {secure_->fd(), *interest, end_};
    return *interest == 0;
  }

  void passOver(const Error& why, Clock::time_point now) {
    socket_.reset();
    secure_.reset();
    note(why);
    const bool refused = why.code == Code::Unauthenticated || why.code == Code::Unsupported;
    if (refused) reasons_ = {why.text};
    if (refused || now >= end_) addresses_.resize(tried_);
    connectNext(now);
  }

  void note(const Error& why) {
    if (target_.failed) target_.failed(address());
    code_ = why.code;
    reasons_.insert(address() == target_.host ? why.text : address() + ": " + why.text);
  }

  DialTarget target_;
  std::vector<std::string> addresses_;
  Clock::time_point end_;
  std::size_t tried_ = 0;
  int silence_ = 0;                       ///< the TCP_USER_TIMEOUT to restore once `socket_` is connected, in ms
  std::unique_ptr<SocketStream> socket_;  ///< set while the TCP connection is being established
  std::unique_ptr<TlsStream> secure_;     ///< set during the TLS handshake
  Wait wait_;
  Code code_ = Code::Unavailable;
  std::set<std::string> reasons_;  ///< sorted, so that the text stays the same when DNS rotates the addresses
};

/// Opens a connection for a plugin without blocking: it resolves the name, then follows the rules of DialAttempt.
///
///     dialer_.dial({.host = "db.example", .port = 5432, .tls = tls_}, [this](auto stream) {
///       if (!stream) return retryLater(stream.error());
///       stream_ = std::move(*stream);
///     });
///
/// `done` is called once, and never before `dial` has returned. It may dial again or destroy the dialer. It is not
/// called after `cancel`, another `dial`, or the dialer's destruction. Owned by the plugin. [control]
class Dialer {
 public:
  using Done = std::function<void(Result<std::unique_ptr<Stream>> stream)>;

  explicit Dialer(Host& host) : host_(host) {}
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

  void dial(const DialTarget& target, Done done) {
    begin(target, std::move(done));
    timer_ = host_.loop().after(
        target.timeout, [this, name = target.host] { finish(Error{Code::Timeout, name + ": DNS lookup timed out"}); });
    lookUpName(host_, target.names, target.host, [this, target, current = std::weak_ptr(current_)](const auto& found) {
      if (current.expired()) return;
      if (found) return connect(target, *found);
      timer_ = host_.loop().after(Duration(0), [this, why = found.error()] { finish(why); });
    });
  }

  /// Dials without a DNS lookup, for a caller that already has the numeric addresses.
  void dial(const DialTarget& target, std::vector<std::string> addresses, Done done) {
    begin(target, std::move(done));
    connect(target, std::move(addresses));
  }

  void cancel() {
    watch_.cancel();
    timer_.cancel();
    current_.reset();
    attempt_.reset();
    done_ = nullptr;
  }

  /// The numeric address that was tried last; empty until the name is resolved.
  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  void begin(const DialTarget& target, Done done) {
    cancel();
    address_.clear();
    current_ = std::make_shared<bool>(true);
    end_ = host_.loop().now() + target.timeout;
    done_ = std::move(done);
  }

  void connect(const DialTarget& target, std::vector<std::string> addresses) {
    attempt_ = std::make_unique<DialAttempt>(target, std::move(addresses), host_.loop().now(), end_);
    await();
  }

  void await() {
    auto& loop = host_.loop();
    const auto& wait = attempt_->wait();
    address_ = attempt_->address();
    if (wait.fd >= 0) watch_ = loop.watch(wait.fd, wait.interest, [this](std::uint32_t) { step(); });
    timer_ = loop.after(std::chrono::ceil<Duration>(wait.until - loop.now()), [this] { step(); });
  }

  void step() {
    watch_.cancel();
    auto outcome = attempt_->step(host_.loop().now());
    if (!outcome) return await();
    address_ = attempt_->address();
    finish(std::move(*outcome));
  }

  void finish(Result<std::unique_ptr<Stream>> outcome) {
    const auto done = std::move(done_);
    cancel();
    done(std::move(outcome));
  }

  Host& host_;
  Done done_;
  Clock::time_point end_;
  std::string address_;
  std::shared_ptr<bool> current_;  ///< exists while a dial is under way
  std::unique_ptr<DialAttempt> attempt_;
  Registration watch_;
  Registration timer_;
};

}  // namespace sse
