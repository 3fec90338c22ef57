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

/// What a request wants to do, as the auth plugins are asked. Views.
struct Access {
  Action action = Action::Subscribe;
  std::span<const std::string_view> channels = {};  ///< empty: all of them
  std::string_view client = {};                     ///< the client id that it asks for; empty: none
};

/// Decisions on several channels, by name.
using Verdicts = std::map<std::string, Decision, std::less<>>;

/// Asks the auth plugins whether a request may do what it wants, and goes on with it when they have decided: at once,
/// or in a later turn if a plugin takes its time. Owned by the loop's Api, lives on its loop.
///
/// Always holds: if credentials are revoked while a request waits, no decision by them lets it in.
class Authorizer {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const access::AuthChain& plugins;  ///< complete before the first request
    const std::string& cookie;         ///< name of the cookie that may hold a token
    const net::Networks& trusted_proxies;
    ErrorResponder& errors;
    WaitingRequests& waiting;
    Counter& undecided;
    Loop& loop;
  };
  using Ticket = WaitingRequests::Ticket;

  explicit Authorizer(const Parts& parts) : parts_(parts) {}

  /// Calls `next(request, decision)` if the plugins allow `access`; refuses the request if not. `next` owns what it
  /// needs, as its turn may come later: then it gets a copy of the request. [loop]
  template <typename Next>
  void authorize(const Request& request, const Access& access, Next next) {
    decide(request, access, [this, next = std::move(next)](const Request& asked, const Decision& decision) mutable {
      if (decision.verdict != Decision::Verdict::Allow) return refuse(asked, decision);
      next(asked, decision);
    });
  }

  /// The same, but `next` gets refusals, too, unless the credentials cannot be read: then the request is refused here.
  /// True: the request waits, and `next` will be called in a later turn. [loop]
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

  /// Calls `next(request, decision)` with what AuthChain::identify says of `token`, maybe in a later turn. [loop]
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
  /// Calls `next` with the decision on a client that brings only `token`, maybe in a later turn. [loop]
  void tryToken(const Request& request, const Access& access, std::string_view token,
                std::function<void(const Request&, const Decision&)> next);
  /// Those of `channels` that take credentials to read. [loop]
  [[nodiscard]] std::vector<std::string> closed(const std::vector<std::string>& channels) const;

  /// As `decide`, for each of the channels by itself; none of them twice. Follows a `decide` that refused them
  /// together, and may refuse the request with the advice to send it in smaller parts. [loop]
  bool decideEach(const Request& request, Action action, std::span<const std::string_view> channels,
                  std::function<void(const Request&, const Verdicts&)> next);

  /// Calls `next(request)` if the client may see what is for operators: on admin.port everybody may. [loop]
  void authorizeOperator(const Request& request, std::span<const std::string_view> channels,
                         std::function<void(const Request&)> next);

  /// Answers a request that was not allowed, for good or for now. [loop]
  void refuse(const Request& request, const Decision& decision) const;
  /// Whether a browser may have added the request's credentials by itself, as it does with cookies. [loop]
  [[nodiscard]] bool isAmbient(const Request& request) const;

  /// Outdates the decisions on waiting requests that were made with these credentials. Takes constant time. [loop]
  void revoke(const stream::RevokedCredentials& credentials);
  /// Whether the plugins have to be asked again: since request `ticket` came, the credentials behind the decision have
  /// expired or were revoked. [loop]
  [[nodiscard]] bool isOutdated(const Decision& decision, Ticket ticket) const;

 private:
  using Decided = std::function<void(const Request&, const Decision&)>;
  struct Revoked {
    Ticket newest;  ///< at that time: requests with this ticket and smaller ones were there already
    stream::RevokedCredentials credentials;
  };

  /// The decision, which may be Later: then `answered` is called with `question`.
  Decision ask(const Request& request, const access::Credentials& credentials, const Access& access, Ticket question);
  Decision identify(Action action, std::string_view token, Ticket question);
  /// What a plugin that says Later is to call. [loop]
  access::AuthChain::Answer answerTo(Ticket question);
  bool wait(const Request& request, Ticket ticket, Decided next);
  void answered(Ticket question, Decision decision);
  [[nodiscard]] bool isRevoked(const Decision& decision, Ticket since) const;

  const Parts parts_;
  std::unordered_map<Ticket, std::function<void(const Decision&)>> asked_;  ///< questions that plugins answer later
  std::deque<Revoked> revoked_;  ///< while requests wait that are older; in the order of time
};

}  // namespace sse::api
