#pragma once

#include <functional>
#include <string>
#include <vector>

/// Chooses the address that this node advertises if no option sets one. All addresses are numeric strings.
namespace sse::gossip {

/// What is known of the network around this node.
struct Surroundings {
  std::vector<std::string> hosts;    ///< the resolved gossip.hosts, which may include this node
  std::vector<std::string> members;  ///< the addresses of the other known nodes
  /// Returns this machine's source address for packets to `to`: `to` itself if it is local, or an empty string if there
  /// is no route.
  std::function<std::string(const std::string& to)> source;
  /// Addresses of this machine's interfaces that are up, IPv4 first.
  std::function<std::vector<std::string>()> own;
};

/// Returns the address to advertise. `advertised` is the one advertised so far, which is empty at startup. The first
/// rule that yields an address applies:
/// 1. The source address for reaching the hosts, or else the members. If there are several, `advertised` is preferred,
///    and then IPv4.
/// 2. An address of this machine that is listed among the hosts.
/// 3. `advertised`, if there are remote hosts or members but no route to any of them, since the network may recover.
/// 4. `advertised` if the machine still has it, else the first private address, the first other one, or 127.0.0.1.
/// For example, with docker0 at 172.17.0.1, eth0 at 203.0.113.5 and the host 203.0.113.6, it returns 203.0.113.5. [any]
std::string chooseAddress(const std::string& advertised, const Surroundings& around);

/// Numeric addresses of this machine's interfaces that are up, IPv4 first. [any]
std::vector<std::string> ownAddresses();

/// Implements Surroundings::source using the system's routing table. Sends no packets. [any]
std::string sourceTo(const std::string& to);

/// Returns true unless the address is private, loopback, link-local or unspecified. [any]
bool isPublic(const std::string& address);

/// Returns a public address of a node that advertises `advertised` and listens on `listens`, or an empty string. [any]
std::string openAddress(const std::string& advertised, const std::vector<std::string>& listens);

}  // namespace sse::gossip
