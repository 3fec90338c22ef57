#pragma once

#include <optional>
#include <string>

namespace sse::setup {

/// True for a numeric address that hosts on the internet can reach: not loopback, private (RFC 1918, RFC 6598, RFC
/// 4193) or link-local. False for any other text. [any]
bool isPublic(const std::string& address);

/// True for a numeric address that only this host can reach. False for any other text. [any]
bool isLoopback(const std::string& address);

/// The public address of a socket that is bound to `address`, if it has one. For a socket on all addresses (empty,
/// 0.0.0.0 or ::) that is the first public address of the host's interfaces. [any]
std::optional<std::string> publicAddress(const std::string& address);

}  // namespace sse::setup
