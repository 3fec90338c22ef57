#pragma once

#include <string_view>
#include <vector>

#include "sse/event.h"
#include "sse/presence.h"

namespace sse {

/// A part of a peer's full list of clients has arrived, and more will follow. The transport still collects the parts,
/// and publishes the whole list as PeerPresence. This lets the node make room for a large list, or shut down before the
/// list exhausts its memory. Published by: transports. For: kernel.
struct PeerPresencePart {
  static constexpr std::string_view kTopic = "transport.presence_part/1";
  Tag node{};
  bool is_first = false;
  std::vector<PresentClient> clients = {};
};

}  // namespace sse
