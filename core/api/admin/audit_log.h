#pragma once

#include <string>
#include <string_view>

#include "api/admin/audited_request.h"
#include "api/request.h"
#include "net/address.h"
#include "sse/auth.h"
#include "sse/log.h"

namespace sse::api {

/// Logs who requested an administrative action, from which address, and with what outcome. It has no state of its own,
/// so handlers hold a copy. [loop]
class AuditLog {
 public:
  /// Both arguments must outlive the object.
  AuditLog(Logger& log, const net::Networks& trusted_proxies) : log_(log), trusted_proxies_(trusted_proxies) {}

  /// Call this before the request is authorized, so that its denial or outcome is logged.
  void watch(AuditAction action, const Request& request, std::string_view target) const;
  /// Call this after the request is authorized and before the action starts: an action can take effect even if its
  /// response is an error or never arrives. `target` names what the action applies to, and may be any text. Never
  /// pass the raw query, which may contain a token.
  void record(AuditAction action, const Request& request, const Decision& caller, std::string_view target) const;

 private:
  [[nodiscard]] std::string addressOf(const Request& request) const;

  Logger& log_;
  const net::Networks& trusted_proxies_;
};

}  // namespace sse::api
