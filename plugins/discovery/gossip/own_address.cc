#include "discovery/gossip/own_address.h"

#include <algorithm>
#include <ifaddrs.h>
#include <linux/if.h>
#include <netinet/in.h>

#include "discovery/gossip/endpoint.h"
#include "sse/addresses.h"

namespace sse::gossip {
namespace {

using Addresses = std::vector<std::string>;

bool isAmong(const Addresses& addresses, const std::string& address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

template <typename Unfit>
Addresses without(Addresses addresses, const Unfit& unfit) {
  std::erase_if(addresses, unfit);
  return addresses;
}

bool isV4(const std::string& address) { return address.find(':') == std::string::npos; }

bool isLoopback(const std::string& address) { return address.starts_with("127.") || address == "::1"; }

/// Returns true for the private address ranges of RFC 1918, RFC 6598 and RFC 4193.
bool isPrivate(const std::string& address) {
  const auto bytes = addressBytes(address);
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(bytes[i]); };
  if (bytes.size() == 16) return (at(0) & 0xfe) == 0xfc;
  return bytes.size() == 4 && (at(0) == 10 || (at(0) == 172 && (at(1) & 0xf0) == 16) ||
                               (at(0) == 192 && at(1) == 168) || (at(0) == 100 && (at(1) & 0xc0) == 64));
}

/// Returns `advertised` if it is in `good`, otherwise the first address, preferring IPv4. Empty if `good` is empty.
std::string keptOrFirst(const std::string& advertised, Addresses good) {
  if (good.empty() || isAmong(good, advertised)) return good.empty() ? std::string() : advertised;
  return *std::ranges::min_element(good, {}, [](const std::string& address) { return !isV4(address); });
}

/// Returns the source addresses for reaching `others`. Skips local ones, which do not show how remote nodes reach this
/// machine.
Addresses sourcesTo(const Addresses& others, const std::string& advertised, const Surroundings& around) {
  Addresses sources;
  for (const auto& other : others) {
    auto source = around.source(other);
    if (source.empty() || source == other || isLoopback(source)) continue;
    sources.push_back(std::move(source));
    if (sources.back() == advertised) break;
  }
  return sources;
}

std::string chooseAlone(const std::string& advertised, const Addresses& own) {
  const auto usable = without(own, isLoopback);
  if (usable.empty()) return "127.0.0.1";
  if (isAmong(usable, advertised)) return advertised;
  const auto found = std::ranges::find_if(usable, isPrivate);
  return found == usable.end() ? usable.front() : *found;
}

}  // namespace

std::string chooseAddress(const std::string& advertised, const Surroundings& around) {
  for (const auto* others : {&around.hosts, &around.members}) {
    if (auto found = keptOrFirst(advertised, sourcesTo(*others, advertised, around)); !found.empty()) return found;
  }
  const auto own = around.own();
  const auto unlisted = [&](const auto& address) { return isLoopback(address) || !isAmong(around.hosts, address); };
  if (auto found = keptOrFirst(advertised, without(own, unlisted)); !found.empty()) return found;
  const auto elsewhere = [&](const auto& address) { return !isLoopback(address) && !isAmong(own, address); };
  // Ignore members at the old address: they are on this machine, and will find its new address in the same way.
  const auto members = without(around.members, [&](const auto& address) { return address == advertised; });
  const bool away = std::ranges::any_of(around.hosts, elsewhere) || std::ranges::any_of(members, elsewhere);
  return away && !advertised.empty() && !isLoopback(advertised) ? advertised : chooseAlone(advertised, own);
}

Addresses ownAddresses() {
  ifaddrs* found = nullptr;
  if (getifaddrs(&found) != 0) return {};
  Addresses all;
  std::ptrdiff_t v4 = 0;  // the number of IPv4 addresses, which are listed first
  for (const auto* one = found; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_UP) == 0) continue;
    const auto family = one->ifa_addr->sa_family;
    if (family == AF_INET) all.insert(all.begin() + v4++, numericText(one->ifa_addr, sizeof(sockaddr_in)));
    // Link-local addresses, which have a zone such as "%eth0", are useless to other nodes.
    if (family != AF_INET6) continue;
    auto text = numericText(one->ifa_addr, sizeof(sockaddr_in6));
    if (text.find('%') == std::string::npos) all.push_back(std::move(text));
  }
  freeifaddrs(found);
  return all;
}

std::string sourceTo(const std::string& to) {
  constexpr std::uint16_t kAnyPort = 42000;
  constexpr int kPreferPublic = 2;  // IPV6_PREFER_SRC_PUBLIC from linux/in6.h, which conflicts with netinet/in.h
  const int family = isV4(to) ? AF_INET : AF_INET6;
  const auto target = socketAddress(family, {addressBytes(to), kAnyPort});
  const Descriptor socket(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // Avoid temporary privacy addresses, which change daily and are therefore useless to other nodes.
  if (family == AF_INET6) {
    setsockopt(socket.get(), IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &kPreferPublic, sizeof kPreferPublic);
  }
  SocketAddress source;
  source.size = sizeof source.storage;
  if (socket.get() < 0 || target.size == 0 || ::connect(socket.get(), target.get(), target.size) != 0) return {};
  if (::getsockname(socket.get(), source.get(), &source.size) != 0) return {};
  return addressText(endpointOf(source).address);
}

bool isPublic(const std::string& address) {
  const bool link_local = address.starts_with("169.254.") || address.starts_with("fe80:");
  return !isLoopback(address) && !isPrivate(address) && !link_local && address != "0.0.0.0" && address != "::";
}

std::string openAddress(const std::string& advertised, const Addresses& listens) {
  if (isPublic(advertised)) return advertised;
  const auto found = std::ranges::find_if(listens, isPublic);
  return found == listens.end() ? std::string() : *found;
}

}  // namespace sse::gossip
