#pragma once

#include <cstdint>
#include <string_view>

#include "api/request.h"
#include "net/address.h"
#include "sse/auth.h"
#include "sse/log.h"

namespace sse::api {

/// An administrative action. Each has its own log ID, which docs/log-lines.md lists.
enum class AuditAction : std::uint8_t { DeleteChannel, DisconnectClient, Export, LookUpUser, TryToken };

/// Logs who requested an administrative action, and from which address. It writes one line for each call, without any
/// rate limit. It has no state of its own, so handlers hold a copy. [any]
class AuditLog {
 public:
  /// Both arguments must outlive the object.
  AuditLog(Logger& log, const net::Networks& trusted_proxies) : log_(log), trusted_proxies_(trusted_proxies) {}

  /// Call this after the request is authorized and before the action starts: an action can take effect even if its
  /// response is an error or never arrives. `target` names what the action applies to, and may be any text. Never
  /// pass the raw query, which may contain a token.
  void record(AuditAction action, const Request& request, const Decision& caller, std::string_view target) const;

 private:
  Logger& log_;
  const net::Networks& trusted_proxies_;
};

}  // namespace sse::api
