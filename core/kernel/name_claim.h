#pragma once

#include <string>

#include "base/fd.h"

namespace sse::kernel {

/// Prevents other nodes on this host from using the same name. The claim is an abstract Unix socket, so it is released
/// when this object is destroyed or the process exits. A container with its own network namespace is a separate host.
/// Owned by the node.
class NameClaim {
 public:
  /// Claims `name`. Returns false if another running node on this host has claimed it. After any other socket error,
  /// returns true without a claim. [main]
  bool take(const std::string& name);

 private:
  base::Fd socket_;
};

}  // namespace sse::kernel
