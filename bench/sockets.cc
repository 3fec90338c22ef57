#include "bench/sockets.h"

#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <chrono>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <random>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace sse::bench {

namespace {

[[noreturn]] void fail(const char* what) { throw std::system_error(errno, std::generic_category(), what); }

sockaddr_in loopback(uint32_t host, uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + host);
  return address;
}

void askForSockets(int netlink) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.body.sdiag_family = AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_ext = 1 << (INET_DIAG_SKMEMINFO - 1);
  request.body.idiag_states = ~0U;
  if (send(netlink, &request, sizeof request, 0) < 0) fail("sock_diag: send");
}

uint64_t memoryOf(const nlmsghdr* header) {
  const auto* message = static_cast<const inet_diag_msg*>(NLMSG_DATA(header));
  auto left = static_cast<int>(header->nlmsg_len - NLMSG_LENGTH(sizeof *message));
  for (auto* attribute = reinterpret_cast<const rtattr*>(message + 1); RTA_OK(attribute, left);
       attribute = RTA_NEXT(attribute, left)) {
    if (attribute->rta_type != INET_DIAG_SKMEMINFO) continue;
    const auto* values = static_cast<const uint32_t*>(RTA_DATA(attribute));
    return uint64_t{values[SK_MEMINFO_RMEM_ALLOC]} + values[SK_MEMINFO_WMEM_QUEUED] + values[SK_MEMINFO_FWD_ALLOC];
  }
  return 0;
}

}  // namespace

int64_t nowNs() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

/// The port lies below the ephemeral range, so the kernel cannot assign it to another socket before the server binds
/// it.
uint16_t freePort() {
  constexpr unsigned kFirstPort = 10'000;
  constexpr unsigned kPortCount = 10'000;
  static unsigned next = std::random_device()();
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) fail("free port: socket");
  for (unsigned attempt = 1;; ++attempt) {
    sockaddr_in address = loopback(0, 0);
    address.sin_port = htons(static_cast<uint16_t>(kFirstPort + next++ % kPortCount));
    if (bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) break;
    if (attempt == kPortCount) fail("free port: bind");
  }
  const uint16_t port = localPort(fd);
  close(fd);
  return port;
}

int connectTo(uint16_t port, size_t source) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) fail("socket");
  const int on = 1;
  setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const sockaddr_in from = loopback(source == kSeparateSource ? 8 : static_cast<uint32_t>(source % 8), 0);
  const sockaddr_in to = loopback(0, port);
  if (bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof from) != 0 ||
      connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0) {
    const int reason = errno;
    close(fd);
    errno = reason;
    fail("connect");
  }
  return fd;
}

void sendAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) fail("send");
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
}

std::string askOnce(uint16_t port, std::string_view request, int seconds) {
  const int fd = connectTo(port);
  const timeval limit{seconds, 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  sendAll(fd, request);
  std::string head(256, '\0');
  const ssize_t got = recv(fd, head.data(), head.size(), 0);
  closeHard(fd);
  head.resize(got > 0 ? static_cast<size_t>(got) : 0);
  return head;
}

void closeHard(int fd) {
  const linger reset{1, 0};
  setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  close(fd);
}

uint16_t localPort(int fd) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) fail("getsockname");
  return ntohs(address.sin_port);
}

uint64_t kernelBytes(uint16_t server_port, const std::unordered_set<uint16_t>& client_ports) {
  const int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (netlink < 0) fail("sock_diag: socket");
  askForSockets(netlink);
  alignas(nlmsghdr) std::array<char, size_t{64} * 1024> buffer;
  uint64_t total = 0;
  bool done = false;
  while (!done) {
    const ssize_t got = recv(netlink, buffer.data(), buffer.size(), 0);
    if (got <= 0) break;
    auto left = static_cast<uint32_t>(got);
    for (auto* header = reinterpret_cast<nlmsghdr*>(buffer.data()); NLMSG_OK(header, left);
         header = NLMSG_NEXT(header, left)) {
      if (header->nlmsg_type == NLMSG_DONE || header->nlmsg_type == NLMSG_ERROR) {
        done = true;
        break;
      }
      const auto* message = static_cast<const inet_diag_msg*>(NLMSG_DATA(header));
      if (ntohs(message->id.idiag_sport) != server_port) continue;
      if (client_ports.count(ntohs(message->id.idiag_dport)) != 0) total += memoryOf(header);
    }
  }
  close(netlink);
  return total;
}

}  // namespace sse::bench
