#include "client/call.h"

#include <Poco/NumberFormatter.h>
#include <array>
#include <sstream>

namespace sse::client {
namespace {

constexpr std::size_t kLargestAnswer = 65536;
/// TCP keepalive detects an idle connection that a firewall has dropped.
constexpr int kKeepAliveSeconds = 5;

}  // namespace

Call::Call(const DialTarget& target, const std::string& address)
    : dial_(target, {address}, Clock::now(), Clock::now() + target.timeout) {}

void Call::ask(const Poco::Net::HTTPRequest& request) {
  std::ostringstream head;
  request.write(head);
  queued_ += head.str();
  answer_.emplace(kLargestAnswer, request.getMethod() == Poco::Net::HTTPRequest::HTTP_HEAD);
}

void Call::sendChunk(std::string_view bytes) {
  queued_.append(Poco::NumberFormatter::formatHex(bytes.size())).append("\r\n").append(bytes).append("\r\n");
}

Result<std::optional<HttpAnswer>> Call::step() {
  if (!stream_) {
    auto dialed = dial_.step(Clock::now());
    if (!dialed) return std::optional<HttpAnswer>();
    if (!*dialed) return dialed->error();
    stream_ = std::move(**dialed);
    for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL}) {
      ::setsockopt(stream_->fd(), IPPROTO_TCP, option, &kKeepAliveSeconds, sizeof kKeepAliveSeconds);
    }
  }
  // Read even if the write fails, because the server may have sent an error response.
  const auto written = flush();
  auto answer = receive();
  if (written || (answer && *answer)) return answer;
  return written.error();
}

pollfd Call::wait() const {
  if (stream_) return {stream_->fd(), static_cast<short>(queued_.empty() ? POLLIN : POLLIN | POLLOUT), 0};
  const auto& [fd, interest, until] = dial_.wait();
  return {fd, static_cast<short>((interest & kWritable) != 0 ? POLLOUT : POLLIN), 0};
}

Result<void> Call::flush() {
  while (!queued_.empty()) {
    const iovec part{queued_.data(), queued_.size()};
    const auto taken = stream_->write(std::span(&part, 1));
    if (!taken) return taken.error();
    if (*taken == 0) break;
    queued_.erase(0, *taken);
  }
  return {};
}

Result<std::optional<HttpAnswer>> Call::receive() {
  std::array<char, 4096> bytes{};
  while (true) {
    const auto got = stream_->read(bytes);
    if (!got) {
      auto last = answer_->end();
      if (last) return std::optional(*std::move(last));
      return got.error();
    }
    if (*got == 0) return std::optional<HttpAnswer>();
    auto answer = answer_->take({bytes.data(), *got});
    if (!answer || *answer) return answer;
  }
}

}  // namespace sse::client
