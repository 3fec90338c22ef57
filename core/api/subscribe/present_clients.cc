#include "api/subscribe/present_clients.h"

#include <chrono>

namespace sse::api {

std::vector<PresentClient> presentIn(const presence::Presence& presence, const std::vector<std::string>& channels) {
  std::vector<PresentClient> present;
  for (const auto& channel : channels) {
    if (!presence.hasPresence(channel)) continue;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now).count();
    present.push_back({channel, "", static_cast<std::uint64_t>(seconds)});
  }
  return present;
}

std::vector<std::string> withPresence(const presence::Presence& presence, const std::vector<std::string>& channels) {
  auto all = channels;
  for (const auto& channel : channels) {
    if (presence.hasPresence(channel)) all.push_back(std::string(kPresenceOf) + channel);
  }
  return all;
}

}  // namespace sse::api
