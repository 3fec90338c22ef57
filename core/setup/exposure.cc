#include "setup/exposure.h"

#include <ifaddrs.h>
#include <memory>
#include <netinet/in.h>

#include "net/address.h"
#include "sse/addresses.h"

namespace sse::setup {
namespace {

/// Networks of unspecified, private, shared, loopback and link-local addresses.
const net::Networks& notPublic() {
  static const auto networks =
      *net::Networks::parse({"0.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
                             "127.0.0.0/8", "169.254.0.0/16", "::", "::1", "fc00::/7", "fe80::/10"});
  return networks;
}

}  // namespace

bool isPublic(const std::string& address) {
  const auto parsed = net::parseAddress(address);
  return parsed && !notPublic().contains(*parsed);
}

bool isLoopback(const std::string& address) {
  const auto parsed = net::parseAddress(address);
  return parsed && net::Networks::parse({"127.0.0.0/8", "::1"})->contains(*parsed);
}

std::optional<std::string> publicAddress(const std::string& address) {
  if (!address.empty() && address != "0.0.0.0" && address != "::") {
    return isPublic(address) ? std::optional(address) : std::nullopt;
  }
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return std::nullopt;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> held(first, &freeifaddrs);
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    auto text =
        numericText(each->ifa_addr, each->ifa_addr->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    const bool other_family = address == "0.0.0.0" && text.find(':') != std::string::npos;
    if (!other_family && isPublic(text)) return text;
  }
  return std::nullopt;
}

}  // namespace sse::setup
