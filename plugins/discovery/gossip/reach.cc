#include "discovery/gossip/reach.h"

namespace sse::gossip {
namespace {

constexpr const char* kUnreached = "gossip-unreached";
constexpr const char* kNoPackets = "gossip-no-packets";

}  // namespace

void Reach::probed(const ProbeEnded& probe, const Endpoint& own) {
  if (const auto known = ways_.find(probe.name); known != ways_.end() && known->second.at != probe.at) {
    forgotten(probe.name);
  }
  auto& way = ways_.try_emplace(probe.name, Way{probe.at}).first->second;
  if (!probe.ok) {
    if (way.answered || ++way.failures != kTries) return;
    return warn(kUnreached, probe.name,
                "a node advertises the address " + text(probe.at) +
                    ", but does not respond there; allow UDP and TCP from this node to that port, or set "
                    "gossip.advertise on that node");
  }
  if (!std::exchange(way.answered, true)) warnings_.withdraw(kUnreached, probe.name);
  way.by_stream = probe.by_stream ? way.by_stream + 1 : 0;
  if (way.by_stream == 0) return warnings_.withdraw(kNoPackets, probe.name);
  if (way.by_stream != kTries) return;
  warn(kNoPackets, probe.name,
       "UDP is blocked between " + text(own) + " (this node) and " + text(probe.at) +
           ", although TCP works; open these ports for UDP on both sides, and set gossip.advertise if other nodes "
           "cannot reach this node at that address");
}

void Reach::forgotten(const std::string& name) {
  ways_.erase(name);
  warnings_.withdraw(kUnreached, name);
  warnings_.withdraw(kNoPackets, name);
}

void Reach::warn(const char* id, const std::string& name, const std::string& text) {
  host_.log().write(Level::Warning, id, text, {{"name", name}});
  warnings_.tell(host_, {id, text, name});
}

}  // namespace sse::gossip
