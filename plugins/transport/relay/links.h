#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "transport/relay/member.h"
#include "transport/relay/outbound.h"

namespace sse::relay {

/// All links of a node. Each peer has two: the inbound link of its Member, and an outbound link. The class Peers adds
/// and removes them, and Syncs and Progress use them. Lives on the control thread.
struct Links {
  std::map<std::string, std::unique_ptr<Member>> members;  ///< by PeerAdded::key, which discovery assigns
  std::vector<std::unique_ptr<Outbound>> outbound;

  /// The members that have an inbound link now.
  [[nodiscard]] std::vector<Member*> up() const {
    std::vector<Member*> found;
    for (const auto& [key, member] : members) {
      if (member->inbound() != nullptr) found.push_back(member.get());
    }
    return found;
  }
  /// Whether the process `peer` is reading this node's events.
  [[nodiscard]] bool feeds(const Tag& peer) const {
    return std::ranges::any_of(outbound, [&](const auto& link) { return link->feeding() && link->peer().tag == peer; });
  }
};

}  // namespace sse::relay
