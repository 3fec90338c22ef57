#include "kernel/name_claim.h"

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/digest.h"

namespace sse::kernel {

bool NameClaim::take(const std::string& name) {
  base::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return true;
  // The name is hashed because it may be too long for a socket address. The leading zero byte makes the socket
  // abstract.
  const auto digest = base::sha256(name);
  const std::string address = std::string(1, '\0') + "sse-cluster/" + std::string(digest.data(), digest.size());
  sockaddr_un where{};
  where.sun_family = AF_UNIX;
  std::memcpy(where.sun_path, address.data(), address.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address.size());
  const bool bound = ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&where), size) == 0;
  if (!bound) return errno != EADDRINUSE;
  socket_ = std::move(socket);
  return true;
}

}  // namespace sse::kernel
