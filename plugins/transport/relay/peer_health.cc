#include "transport/relay/peer_health.h"

#include <algorithm>
#include <utility>

namespace sse::relay {

void PeerHealth::note(const Tag& peer, std::uint64_t position) {
  auto& noted = peers_[peer].noted;
  noted = std::min(position, noted.value_or(position));
}

PeerHealth::Report PeerHealth::update(std::uint64_t confirmed, std::uint64_t newest, Clock::time_point now) {
  std::erase_if(peers_, [](const auto& entry) { return !entry.second.noted; });
  Report report{newest, std::nullopt};
  for (auto& [tag, peer] : peers_) {
    const auto position = std::max(confirmed, std::exchange(peer.noted, std::nullopt).value_or(0));
    if (position >= peer.target) {
      if (position >= newest || now < peer.deadline) peer.is_overdue = false;
      peer.target = newest;
      peer.deadline = now + kTimeout;
    } else if (now >= peer.deadline) {
      peer.is_overdue = true;
    }
    if (peer.is_overdue || position >= newest) continue;
    report.position = std::min(report.position, position);
    report.deadline = std::min(peer.deadline, report.deadline.value_or(peer.deadline));
  }
  return report;
}

}  // namespace sse::relay
