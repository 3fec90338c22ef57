#include "api/admin/audit_log.h"

#include <memory>
#include <string>

#include "access/forwarded.h"

namespace sse::api {

std::string AuditLog::addressOf(const Request& request) const {
  return access::clientAddress(request.head, request.connection.origin().address, trusted_proxies_);
}

void AuditLog::watch(AuditAction action, const Request& request, std::string_view target) const {
  request.connection.observe(std::make_unique<AuditedRequest>(log_, action, std::string(target), addressOf(request)));
}

void AuditLog::record(AuditAction action, const Request& request, const Decision& caller,
                      std::string_view target) const {
  if (auto* audited = AuditedRequest::of(request.connection)) audited->start(caller.identity);
  const LogField identity{"identity", caller.identity};
  const LogField address{"address", addressOf(request)};
  const auto write = [&](std::string_view id, std::string_view text, std::string_view target_key) {
    log_.write(Level::Info, id, text, {identity, address, {target_key, std::string(target)}});
  };
  switch (action) {
    case AuditAction::DeleteChannel: return write("audit-delete-channel", "channel deletion requested", "channel");
    case AuditAction::Export: return write("audit-export", "export requested", "scope");
    case AuditAction::LookUpUser: return write("audit-look-up-user", "user lookup requested", "user");
    case AuditAction::TryToken: return write("audit-try-token", "token check requested", "channels");
    case AuditAction::DisconnectClient:
      return log_.write(
          Level::Info, "audit-disconnect-client", "client disconnection requested",
          {identity, address, {"channel", std::string(request.channel)}, {"client", std::string(target)}});
  }
}

}  // namespace sse::api
