#include "net/peer_probe.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace sse::net {
namespace {

/// Returns all zeros if `fd` is not a TCP socket.
tcp_info infoOf(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return info;
}

}  // namespace

PeerProbe::PeerProbe(int fd) {
  const auto info = infoOf(fd);
  sent_ = info.tcpi_bytes_sent - info.tcpi_bytes_retrans;
}

bool PeerProbe::isGone(int fd) const {
  const auto info = infoOf(fd);
  // The kernel may count the handshake as one acknowledged byte.
  return info.tcpi_unacked > 0 && info.tcpi_bytes_acked <= sent_ + 1 && info.tcpi_last_ack_recv >= kSilenceMs;
}

}  // namespace sse::net
