#include "bench/line_socket.h"

#include <array>
#include <stdexcept>
#include <sys/socket.h>

#include "bench/sockets.h"

namespace sse::bench {

namespace {

/// Shorter than the default heartbeat interval, so that waiting for a missing event fails.
constexpr int kReadTimeoutSeconds = 24;

}  // namespace

LineSocket::LineSocket(uint16_t port) : fd_(connectTo(port)) {
  const timeval timeout{.tv_sec = kReadTimeoutSeconds, .tv_usec = 0};
  setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
}

LineSocket::~LineSocket() { closeHard(fd_); }

void LineSocket::send(std::string_view bytes) const { sendAll(fd_, bytes); }

std::string_view LineSocket::line() {
  size_t end = in_.find('\n', used_);
  while (end == std::string::npos) {
    in_.erase(0, used_);
    used_ = 0;
    std::array<char, size_t{64} * 1024> buffer;
    const ssize_t got = recv(fd_, buffer.data(), buffer.size(), 0);
    if (got <= 0) throw std::runtime_error("expected a line, but the connection ended or timed out after: " + in_);
    in_.append(buffer.data(), static_cast<size_t>(got));
    end = in_.find('\n');
  }
  auto text = std::string_view(in_).substr(used_, end - used_);
  used_ = end + 1;
  if (text.ends_with('\r')) text.remove_suffix(1);
  return text;
}

}  // namespace sse::bench
