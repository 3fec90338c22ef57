#include "net/address.h"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>
#include <cstring>

namespace sse::net {
namespace {

constexpr std::size_t kNetwork = 8;  ///< bytes of an address of IPv6 that name a /64
constexpr Address kMapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, static_cast<char>(0xff), static_cast<char>(0xff)};

constexpr int kBits = 128;
constexpr int kMappedBits = 96;  ///< in front of an address of IPv4

bool sameBits(const Address& a, const Address& b, int bits) {
  const auto whole = static_cast<std::size_t>(bits / 8);
  if (std::memcmp(a.data(), b.data(), whole) != 0) return false;
  const int rest = bits % 8;
  return rest == 0 ||
         ((static_cast<unsigned>(a.at(whole)) ^ static_cast<unsigned>(b.at(whole))) & 0xffU) >> (8 - rest) == 0;
}

}  // namespace

Address addressOf(const sockaddr_storage& address) {
  Address out{};
  if (address.ss_family == AF_INET6) {
    std::memcpy(out.data(), &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, out.size());
    return out;
  }
  out = kMapped;
  std::memcpy(out.data() + 12, &reinterpret_cast<const sockaddr_in&>(address).sin_addr, 4);
  return out;
}

bool isMapped(const Address& address) { return std::memcmp(address.data(), kMapped.data(), 12) == 0; }

std::optional<Address> parseAddress(std::string_view text) {
  const std::string ended(text);
  Address out = kMapped;
  if (::inet_pton(AF_INET, ended.c_str(), out.data() + 12) == 1) return out;
  if (::inet_pton(AF_INET6, ended.c_str(), out.data()) == 1) return out;
  return std::nullopt;
}

std::string addressText(const Address& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (!isMapped(address)) return ::inet_ntop(AF_INET6, address.data(), text.data(), text.size());
  // Each publish asks for its sender's address, and inet_ntop() would take a tenth of a publish's instructions.
  char* at = text.data();
  for (auto byte = address.begin() + 12; byte != address.end(); ++byte) {
    const unsigned number = static_cast<unsigned char>(*byte);
    if (number >= 100) *at++ = static_cast<char>('0' + number / 100);
    if (number >= 10) *at++ = static_cast<char>('0' + number / 10 % 10);
    *at++ = static_cast<char>('0' + number % 10);
    *at++ = '.';
  }
  return {text.data(), at - 1};
}

Address countedAddress(const Address& address) {
  Address out = address;
  if (!isMapped(out)) std::fill(out.begin() + kNetwork, out.end(), '\0');
  return out;
}

std::string countedAddress(std::string_view text) {
  const auto address = parseAddress(text);
  return address ? addressText(countedAddress(*address)) : std::string(text);
}

Result<Networks> Networks::parse(const std::vector<std::string>& texts) {
  Networks made;
  for (const auto& text : texts) {
    const auto network = parseOne(text);
    if (!network) return network.error();
    made.networks_.push_back(*network);
  }
  return made;
}

Result<Networks::Network> Networks::parseOne(std::string_view text) {
  const auto slash = text.find('/');
  const auto address = parseAddress(text.substr(0, slash));
  int bits = kBits;
  bool good = address.has_value();
  if (good && slash != std::string_view::npos) {
    const auto prefix = text.substr(slash + 1);
    const int before = isMapped(*address) ? kMappedBits : 0;
    const auto [end, error] = std::from_chars(prefix.data(), prefix.data() + prefix.size(), bits);
    good = error == std::errc() && end == prefix.data() + prefix.size() && bits >= 0 && bits <= kBits - before;
    bits += before;
  }
  if (good) return Network{*address, bits};
  return Error{Code::InvalidArgument,
               "expected IP addresses or networks, such as 10.0.0.10, 10.0.0.0/8 or fd00::/8, got \"" +
                   std::string(text) + "\""};
}

bool Networks::contains(const Address& address) const {
  return std::ranges::any_of(networks_,
                             [&](const Network& each) { return sameBits(each.address, address, each.bits); });
}

}  // namespace sse::net
