#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "sse/config.h"
#include "sse/host.h"
#include "transport/relay/address.h"

namespace sse::relay {

/// The addresses at which original nodes (davidsbond/sse-cluster) may join, from relay.original_nodes. Such nodes
/// cannot authenticate, so the default allows any address only if this node requires neither a cluster secret nor
/// credentials. A value type.
struct AllowedOriginals {
  bool any = false;
  std::vector<std::string> addresses;  ///< in the format of canonicalAddress

  static Result<AllowedOriginals> from(const Settings& settings, const NodeInfo& node) {
    AllowedOriginals allowed;
    allowed.any = !settings.has("relay.original_nodes") && node.cluster_secret.empty() && !node.guarded;
    for (const auto& entry : settings.list("relay.original_nodes")) {
      if (entry == "*") {
        allowed.any = true;
      } else if (allowed.addresses.emplace_back(canonicalAddress(entry)).empty()) {
        return Error{Code::InvalidArgument, "relay.original_nodes: expected IP addresses or *, got \"" + entry + "\""};
      }
    }
    return allowed;
  }

  [[nodiscard]] bool has(const std::string& address) const {
    return any || std::ranges::find(addresses, address) != addresses.end();
  }
};

}  // namespace sse::relay
