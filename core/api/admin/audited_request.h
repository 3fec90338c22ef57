#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "api/admin/denial_limit.h"
#include "server/exchange.h"
#include "sse/log.h"

namespace sse::api {

/// An administrative action. Each has its own log ID, which docs/log-lines.md lists.
enum class AuditAction : std::uint8_t { DeleteChannel, DisconnectClient, Export, LookUpUser, TryToken };

/// Follows an administrative request to its response, and logs how it ended: `audit-denied` if it was rejected before
/// its action started, and `audit-outcome` otherwise. Owned by the request's exchange, and used on its loop.
class AuditedRequest final : public server::ResponseObserver {
 public:
  /// `log` must outlive the exchange.
  AuditedRequest(Logger& log, AuditAction action, std::string target, std::string address)
      : log_(log), action_(action), target_(std::move(target)), address_(std::move(address)) {}
  /// Logs an unknown outcome if the action has started and no response was sent.
  ~AuditedRequest() override;
  AuditedRequest(const AuditedRequest&) = delete;
  AuditedRequest& operator=(const AuditedRequest&) = delete;

  /// Returns null if the current request of `exchange` is not audited.
  [[nodiscard]] static AuditedRequest* of(const server::Exchange& exchange);

  /// The request is authorized, and its action starts.
  void start(std::string_view identity);
  /// The action continues with another request, which will log the outcome.
  void deferOutcome() { is_running_ = false; }
  /// An error response is about to be sent. `identity` is empty if the caller is unknown.
  void onRejected(int status, std::string_view reason, std::string_view identity, DenialLimit& limit);
  void onResponse(int status) override;

 private:
  void finish(std::string_view outcome, int status, std::string_view reason);
  void write(std::string_view id, std::string_view text, std::string_view outcome, int status,
             std::string_view reason) const;

  Logger& log_;
  const AuditAction action_;
  std::string target_;
  const std::string address_;
  std::string identity_;
  bool is_running_ = false;  ///< the action has started, and its outcome has yet to be logged
};

}  // namespace sse::api
