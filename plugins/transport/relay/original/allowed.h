#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "sse/config.h"
#include "sse/host.h"
#include "transport/relay/address.h"

namespace sse::relay {

/// The addresses at which an original node may take part: relay.original_nodes. Such a node can prove nothing. So the
/// default is any address only if this node asks nobody for a secret or for credentials. A plain value.
struct AllowedOriginals {
  bool any = false;
  std::vector<std::string> addresses;  ///< as canonicalAddress gives them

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
