#include "api/admin/audited_request.h"

#include <cstddef>

namespace sse::api {
namespace {

/// Targets and reasons can contain text from callers without credentials. A channel with a client ID fits.
constexpr std::size_t kMaxAuditText = 600;

const char* auditActionName(AuditAction action) {
  switch (action) {
    case AuditAction::DeleteChannel: return "delete-channel";
    case AuditAction::DisconnectClient: return "disconnect-client";
    case AuditAction::Export: return "export";
    case AuditAction::LookUpUser: return "look-up-user";
    case AuditAction::TryToken: return "try-token";
  }
  return "";
}

}  // namespace

AuditedRequest::~AuditedRequest() { finish("unknown", 0, "the connection closed before the response"); }

AuditedRequest* AuditedRequest::of(const server::Exchange& exchange) {
  return dynamic_cast<AuditedRequest*>(exchange.observer());
}

void AuditedRequest::start(std::string_view identity) {
  identity_ = identity;
  is_running_ = true;
}

void AuditedRequest::onRejected(int status, std::string_view reason, std::string_view identity, DenialLimit& limit) {
  if (is_running_) {
    // Storage may still apply a write that it has not confirmed in time.
    const bool writes = action_ == AuditAction::DeleteChannel || action_ == AuditAction::DisconnectClient;
    return finish(writes && status >= 500 ? "unknown" : "failed", status, reason);
  }
  identity_ = identity;
  // A caller who writes `&access_token=` instead of `?access_token=` is denied, and has put a token into the target.
  target_ = target_.substr(0, target_.find('='));
  if (limit.admit(identity_, address_))
    write("audit-denied", "administrative request denied", "denied", status, reason);
}

void AuditedRequest::onResponse(int status) { finish(status < 400 ? "succeeded" : "failed", status, {}); }

void AuditedRequest::finish(std::string_view outcome, int status, std::string_view reason) {
  if (!std::exchange(is_running_, false)) return;
  write("audit-outcome", "administrative request finished", outcome, status, reason);
}

void AuditedRequest::write(std::string_view id, std::string_view text, std::string_view outcome, int status,
                           std::string_view reason) const {
  log_.write(Level::Info, id, text,
             {{"identity", identity_},
              {"address", address_},
              {"action", auditActionName(action_)},
              {"target", target_.substr(0, kMaxAuditText)},
              {"outcome", std::string(outcome)},
              {"status", std::to_string(status)},
              {"reason", std::string(reason.substr(0, kMaxAuditText))}});
}

}  // namespace sse::api
