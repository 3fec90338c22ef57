#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "access/auth_chain.h"
#include "access/credentials.h"
#include "api/error_responder.h"
#include "api/request.h"
#include "api/waiting_requests.h"
#include "sse/auth.h"
#include "sse/metrics.h"
#include "stream/revoked_credentials.h"

namespace sse::api {

/// The operation that the auth plugins are asked to allow. It does not own its strings.
struct Access {
  Action action = Action::Subscribe;
  std::span<const std::string_view> channels = {};  ///< empty means all channels
  std::string_view client = {};                     ///< the requested client ID, or empty
};

/// Decisions on several channels, by name.
using Verdicts = std::map<std::string, Decision, std::less<>>;

/// Asks the auth plugins whether a request is allowed, and continues the request once they have decided. That happens
/// immediately, or in a later loop iteration if a plugin decides asynchronously. Owned by an event loop's Api, and used
/// only on that loop.
///
/// Invariant: if credentials are revoked while a request waits, no decision based on them admits the request.
class Authorizer {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const access::AuthChain& plugins;  ///< populated before the first request
    const std::string& cookie;         ///< name of the cookie that may hold a token
    const net::Networks& trusted_proxies;
    ErrorResponder& errors;
    WaitingRequests& waiting;
    Counter& undecided;
    Loop& loop;
  };
  using Ticket = WaitingRequests::Ticket;

  explicit Authorizer(const Parts& parts) : parts_(parts) {}

  /// Calls `next(request, decision)` if the plugins allow `access`, and rejects the request otherwise. `next` must own
  /// the data it needs, because it may be called later, with a copy of the request. [loop]
  template <typename Next>
  void authorize(const Request& request, const Access& access, Next next) {
    decide(request, access, [this, next = std::move(next)](const Request& asked, const Decision& decision) mutable {
      if (decision.verdict != Decision::Verdict::Allow) return refuse(asked, decision);
      next(asked, decision);
    });
  }

  /// Like `authorize`, but also passes negative decisions to `next`. Only a request with malformed credentials is
  /// rejected here. Returns true if the request is waiting and `next` will be called in a later loop iteration. [loop]
  template <typename Next>
  bool decide(const Request& request, const Access& access, Next next) {
    const auto ticket = parts_.waiting.ticket();
    const auto credentials = access::credentialsOf(request.head, parts_.cookie);
    if (!credentials) return parts_.errors.problem(request, 400, credentials.error().text), false;
    const auto decision = ask(request, *credentials, access, ticket);
    if (decision.verdict == Decision::Verdict::Later) return wait(request, ticket, std::move(next));
    const ErrorResponder::ForUser user(parts_.errors, request, decision.identity);
    next(request, decision);
    return false;
  }

  /// Asks the auth plugins whose token `token` is, and calls `next(request, decision)` with the result, possibly in a
  /// later loop iteration. [loop]
  template <typename Next>
  void identify(const Request& request, Action action, std::string_view token, Next next) {
    const auto ticket = parts_.waiting.ticket();
    const auto decision = identify(action, token, ticket);
    if (decision.verdict == Decision::Verdict::Later) {
      wait(request, ticket, std::move(next));
    } else {
      const ErrorResponder::ForUser user(parts_.errors, request, decision.identity);
      next(request, decision);
    }
  }
  /// Calls `next` with the decision for a client that presents only `token`, possibly in a later loop iteration. [loop]
  void tryToken(const Request& request, const Access& access, std::string_view token,
                std::function<void(const Request&, const Decision&)> next);
  /// Returns the subset of `channels` that cannot be read without credentials. [loop]
  [[nodiscard]] std::vector<std::string> closed(const std::vector<std::string>& channels) const;

  /// Like `decide`, but decides on each channel separately. Call it only after `decide` has denied the channels as a
  /// whole. `channels` must not contain duplicates. If too many decisions are pending, the remaining channels are
  /// rejected with the advice to send a smaller batch. After 1,000 rejections, the rest get no decision. [loop]
  bool decideEach(const Request& request, Action action, std::span<const std::string_view> channels,
                  std::function<void(const Request&, const Verdicts&)> next);

  /// Calls `next(request)` if the client has the `admin` permission. On admin.port, every client is allowed. [loop]
  void authorizeOperator(const Request& request, std::span<const std::string_view> channels,
                         std::function<void(const Request&)> next);

  /// Rejects a request that was not allowed: with 401 or 403, or with 503 if no decision is available now. [loop]
  void refuse(const Request& request, const Decision& decision) const;
  /// Returns true if a browser may have attached the request's credentials automatically, as it does cookies. [loop]
  [[nodiscard]] bool isAmbient(const Request& request) const;

  /// Invalidates the decisions for waiting requests that are based on these credentials. Takes constant time. [loop]
  void revoke(const stream::RevokedCredentials& credentials);
  /// Returns true if the plugins must be asked again, because the decision's credentials have expired or have been
  /// revoked since the request with `ticket` arrived. [loop]
  [[nodiscard]] bool isOutdated(const Decision& decision, Ticket ticket) const;

 private:
  using Decided = std::function<void(const Request&, const Decision&)>;
  struct Revoked {
    Ticket newest;  ///< newest ticket at the time of the revocation, which affects requests up to this one
    stream::RevokedCredentials credentials;
  };

  /// Returns the plugins' decision. If a plugin decides asynchronously, the verdict is Later, and `answered` will
  /// receive the final decision together with the ticket `question`.
  Decision ask(const Request& request, const access::Credentials& credentials, const Access& access, Ticket question);
  Decision identify(Action action, std::string_view token, Ticket question);
  /// Creates the callback through which a plugin that returned Later delivers its decision. [loop]
  access::AuthChain::Answer answerTo(Ticket question);
  bool wait(const Request& request, Ticket ticket, Decided next);
  void answered(Ticket question, Decision decision);
  [[nodiscard]] bool isRevoked(const Decision& decision, Ticket since) const;

  const Parts parts_;
  std::unordered_map<Ticket, std::function<void(const Decision&)>> asked_;  ///< callbacks for pending decisions
  std::deque<Revoked> revoked_;  ///< oldest first; each is needed while an older request is waiting
};

}  // namespace sse::api
