#include "sse/http_client/connection.h"

#include <array>
#include <utility>

namespace sse::http_client {

Connection::Connection(Host& host, const Server& server, Resolver& resolver, std::size_t largest_answer,
                       std::function<void()> broken)
    : host_(host),
      server_(server),
      resolver_(resolver),
      largest_answer_(largest_answer),
      broken_(std::move(broken)),
      dialer_(host),
      reader_(largest_answer) {}

void Connection::send(const Message& message, Clock::time_point end, Done done) {
  done_ = std::move(done);
  message_ = &message;
  sent_ = 0;
  reader_ = AnswerReader(largest_answer_, message.head_only);
  if (stream_ != nullptr) return begin();
  resolver_.ask(alive_, [this, end](const Result<Addresses>& found) {
    if (!found.ok()) return finish(found.error());
    connect(*found, end);
  });
}

/// DialTarget::host stays empty, because the dialer's errors omit an address that equals it. Errors should name every
/// address, since the caller knows only the URL.
void Connection::connect(const Addresses& addresses, Clock::time_point end) {
  const DialTarget target{.port = server_.port,
                          .timeout = std::chrono::ceil<Duration>(end - host_.loop().now()),
                          .tls = server_.tls,
                          .tls_name = server_.host,
                          .failed = [this](const std::string& address) { resolver_.avoid(address); }};
  dialer_.dial(target, addresses, [this](Result<std::unique_ptr<Stream>> stream) {
    if (stream.ok()) {
      stream_ = std::move(*stream);
      return begin();
    }
    // The pool's timer reports timeouts.
    if (stream.error().code != Code::Timeout) finish(stream.error());
  });
}

void Connection::watch(std::uint32_t wanted) {
  if (wanted == interest_ && watch_.active()) return;
  interest_ = wanted;
  watch_.cancel();
  watch_ = host_.loop().watch(stream_->fd(), wanted, [this](std::uint32_t ready) { onReady(ready); });
}

void Connection::onReady(std::uint32_t ready) {
  const std::weak_ptr<bool> alive = alive_;
  if ((ready & kReadable) != 0) pull();
  if (alive.expired() || !done_ || (ready & kWritable) == 0) return;
  push();
}

void Connection::begin() {
  begun_ = host_.loop().now();
  push();
}

/// Writes as much of the request as the stream accepts.
void Connection::push() {
  const auto& bytes = message_->bytes;
  while (sent_ < bytes.size()) {
    const iovec part{const_cast<char*>(bytes.data() + sent_), bytes.size() - sent_};
    const auto put = stream_->write(std::span<const iovec>(&part, 1));
    if (!put.ok()) {
      // The server may have sent a response before it closed the connection, so read before failing.
      return host_.loop().post([this, alive = std::weak_ptr<bool>(alive_), why = put.error()] {
        if (!alive.expired()) pull();
        if (!alive.expired() && done_) onEnd(why);
      });
    }
    if (*put == 0) break;
    sent_ += *put;
  }
  watch(sent_ == bytes.size() ? kReadable : kReadable | kWritable);
}

/// Reads until no data is left or the request has ended. TLS may have buffered data or an end of stream for which the
/// descriptor does not become readable.
void Connection::pull() {
  std::array<char, 16384> block;
  const std::weak_ptr<bool> alive = alive_;
  do {
    const auto got = stream_->read(block);
    if (!got.ok()) return onEnd(got.error());
    if (*got == 0) return;
    // An idle connection must not receive data.
    if (!done_) return breakOff();
    take({block.data(), *got});
  } while (!alive.expired() && done_);
}

void Connection::take(std::string_view bytes) {
  if (!reader_.begun()) waited_ = std::chrono::ceil<Duration>(host_.loop().now() - begun_);
  auto answer = reader_.take(bytes);
  if (!answer.ok()) return finish(answer.error());
  if (!*answer) return;
  finish(std::move(**answer));
}

/// An intermediary can truncate a response that is delimited by the connection's close, even with TLS. The recipient of
/// the response must check for that.
void Connection::onEnd(const Error& why) {
  if (!done_) return breakOff();
  finish(why.code == Code::Unavailable ? reader_.end() : why);
}

void Connection::breakOff() {
  const auto broken = broken_;
  broken();
}

/// Returns true if the connection can be reused: the response allows it, the whole request was sent, and no unsolicited
/// bytes follow the response.
bool Connection::isQuiet() {
  if (!reader_.reusable() || sent_ < message_->bytes.size()) return false;
  std::array<char, 1> more;
  const auto got = stream_->read(more);
  return got.ok() && *got == 0;
}

void Connection::finish(Result<HttpAnswer> answer) {
  const bool used = after_ == After::Reusable;
  after_ = used && !answer.ok() && !reader_.begun() ? After::Stale : After::Over;
  if (answer.ok()) {
    answer->waited = waited_;
    if (isQuiet()) after_ = After::Reusable;
  }
  if (after_ != After::Reusable) watch_.cancel();
  const auto done = std::exchange(done_, nullptr);
  if (done) done(std::move(answer));
}

}  // namespace sse::http_client
