#include "setup/derived.h"

#include <algorithm>
#include <array>

#include "setup/exposure.h"

namespace sse::setup {
namespace {

/// Returns true if an entry of gossip.hosts refers to the local host, such as "127.0.0.1:42000" or "localhost".
bool isThisHost(const std::string& entry) {
  const auto host = entry.substr(0, entry.find(':'));
  return host == "localhost" || isLoopback(host) || entry.starts_with("[::1]");
}

}  // namespace

void derive(config::Values& values) {
  for (const char* key : {"transport", "discovery", "auth", "protocol", "input", "filter"}) values.lower(key);
  constexpr std::array kGossip = {"gossip.bind", "gossip.advertise"};
  const auto& registry = values.registry();
  const bool free = registry.find("gossip.hosts") != nullptr &&
                    std::ranges::none_of(kGossip, [&](const char* key) { return values.has(key); }) &&
                    std::ranges::all_of(values.list("gossip.hosts"), isThisHost);
  const auto address = values.string("http.address");
  if (free && isLoopback(address)) values.setString(registry.indexOf("gossip.bind"), address, "default");
}

}  // namespace sse::setup
