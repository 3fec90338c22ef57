#include "access/auth_chain.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "sse/channel_pattern.h"

namespace sse::access {

using Verdict = Decision::Verdict;

namespace {

constexpr const char* kUnknown = "the credentials are not recognized by any auth plugin of this node";
constexpr const char* kNoneAtAll = "no credentials";
constexpr const char* kNoPatterns =
    "match: no auth plugin of this node grants permissions for patterns; subscribe to the channels by name";
constexpr const char* kNone = "no credentials: expected Authorization: Bearer TOKEN";
constexpr const char* kClientOfIdentity =
    "client: only the identity with this name may use this client ID; send its credentials";

Decision unauthorized(std::string reason, std::string challenge) {
  if (challenge.empty()) challenge = kNoToken;
  return {.verdict = Verdict::Unauthorized, .reason = std::move(reason), .challenge = std::move(challenge)};
}

bool hasBrought(const AuthRequest& request) {
  return !request.token.empty() || !request.authorization.empty() || request.blank;
}

bool hasPattern(const AuthRequest& request) { return std::ranges::any_of(request.channels, ChannelPattern::isName); }

bool judges(const Auth& plugin, const AuthRequest& request) { return plugin.judgesPatterns() || !hasPattern(request); }

/// The challenge of a plugin that names none.
const char* usualChallenge(const AuthRequest& request) { return hasBrought(request) ? kInvalidToken : kNoToken; }

/// Adds challenges, a line each, to those that the client will get, unless they are there.
void offer(std::string& offered, std::string_view challenges) {
  for (const auto& each : std::views::split(challenges, '\n')) {
    const std::string line(each.begin(), each.end());
    if (("\n" + offered + "\n").find("\n" + line + "\n") != std::string::npos) continue;
    offered.append(offered.empty() ? "" : "\n").append(line);
  }
}

/// A plugin that throws has not decided; letting the request through, or the next plugin decide, would be unsafe.
Decision decisionOf(Auth& plugin, const AuthRequest& request, const AuthChain::Answer& answer,
                    Decision (Auth::*method)(const AuthRequest&, AuthChain::Answer) = &Auth::check) {
  try {
    if (request.action != Action::End || plugin.judgesEnding()) return (plugin.*method)(request, answer);
    AuthRequest publishing = request;
    publishing.action = Action::Publish;
    return (plugin.*method)(publishing, answer);
  } catch (...) {
    return {.verdict = Verdict::Deny, .reason = "an auth plugin failed"};
  }
}

Decision allowedAsNobody() {
  Decision decision;
  decision.verdict = Verdict::Allow;
  decision.anonymous = true;
  return decision;
}

/// A client id belongs to an identity, even on a channel that is open to all clients.
bool listensAsClient(const AuthRequest& request) {
  return request.action == Action::Subscribe && !request.client.empty();
}

}  // namespace

AuthChain::AuthChain(std::vector<Auth*> plugins, Auth* everybody)
    : plugins_(std::move(plugins)), everybody_(plugins_.size() > 1 ? everybody : nullptr) {
  if (everybody_ != nullptr) std::erase(plugins_, everybody_);
}

Decision AuthChain::check(const AuthRequest& request, const Answer& answer, const AuthRequest* others) const {
  auto decision = everybody_ == nullptr || listensAsClient(request) ? ask(request, answer) : askOfRest(request, answer);
  if (decision.verdict == Verdict::Abstain) {
    decision = others != nullptr ? check(*others, answer) : undecided(request, std::move(decision));
  }
  return decision;
}

Decision AuthChain::undecided(const AuthRequest& request, Decision decision) const {
  if (everybody_ != nullptr && listensAsClient(request) && !request.hasCredentials()) {
    return unauthorized(kClientOfIdentity, std::move(decision.challenge));
  }
  if (decision.challenge.empty() && decision.reason.empty()) decision.challenge = usualChallenge(request);
  std::string reason = hasBrought(request) ? kUnknown : decision.challenge.starts_with("Bearer") ? kNone : kNoneAtAll;
  if (!decision.reason.empty()) reason.append("; ").append(decision.reason);
  return unauthorized(std::move(reason), std::move(decision.challenge));
}

Decision AuthChain::identify(const AuthRequest& request, const Answer& answer) const {
  for (Auth* plugin : plugins_) {
    auto decision = decisionOf(*plugin, request, answer, &Auth::identify);
    if (decision.verdict != Verdict::Abstain) return decision;
  }
  return {};
}

std::vector<std::string_view> AuthChain::closed(const AuthRequest& request) const {
  std::vector<std::string_view> closed(request.channels.begin(), request.channels.end());
  if (everybody_ == nullptr) return closed;
  std::erase_if(closed, [&](const std::string_view& channel) { return isPublic(request, {&channel, 1}); });
  return closed;
}

Decision AuthChain::askOfRest(const AuthRequest& request, const Answer& answer) const {
  const auto channels = closed(request);
  if (channels.empty() && (!request.channels.empty() || isPublic(request, {}))) return askOfPublic(request, answer);
  AuthRequest rest = request;
  rest.channels = channels;
  return ask(rest, answer);
}

/// Credentials are looked at all the same: good ones give the stream its identity, and a client with bad ones is told.
Decision AuthChain::askOfPublic(const AuthRequest& request, const Answer& answer) const {
  if (!request.hasCredentials()) return allowedAsNobody();
  const auto decided = [](Decision decision) {
    return decision.verdict == Verdict::Deny ? allowedAsNobody() : std::move(decision);
  };
  return decided(ask(request, [answer, decided](Decision late) { answer(decided(std::move(late))); }));
}

bool AuthChain::isPublic(AuthRequest request, std::span<const std::string_view> channels) const {
  request.channels = channels;
  return decisionOf(*everybody_, request, {}).verdict == Verdict::Allow;
}

/// Here and in `check` one variable is returned, so that the usual decision is made in its place and never moved.
Decision AuthChain::ask(const AuthRequest& request, const Answer& answer) const {
  const auto first = std::ranges::find_if(plugins_, [&](const Auth* plugin) { return judges(*plugin, request); });
  const bool found = first != plugins_.end();
  auto decision = found                 ? decisionOf(**first, request, answer)
                  : hasPattern(request) ? Decision{.verdict = Verdict::Deny, .reason = kNoPatterns}
                                        : Decision();
  if (found && decision.verdict == Verdict::Abstain) decision = askOthers(request, answer, std::move(decision), first);
  return decision;
}

Decision AuthChain::askOthers(const AuthRequest& request, const Answer& answer, Decision decision,
                              std::vector<Auth*>::const_iterator plugin) const {
  Decision nobody;  // Abstain, with the challenges and the reasons of all plugins that were asked
  while (decision.verdict == Verdict::Abstain) {
    // A plugin that says what it expects, and names no challenge, takes no bearer tokens.
    const bool usual = decision.challenge.empty() && decision.reason.empty();
    offer(nobody.challenge, usual ? usualChallenge(request) : decision.challenge);
    if (!decision.reason.empty()) nobody.reason.append(nobody.reason.empty() ? "" : "; ").append(decision.reason);
    plugin = std::find_if(plugin + 1, plugins_.end(), [&](const Auth* next) { return judges(*next, request); });
    if (plugin == plugins_.end()) return nobody;
    decision = decisionOf(**plugin, request, answer);
  }
  if (decision.verdict != Verdict::Allow || !decision.anonymous) return decision;
  if (request.hasCredentials()) return nobody;
  return listensAsClient(request) ? unauthorized(kClientOfIdentity, std::move(nobody.challenge)) : decision;
}

Decision AuthChain::settled(Decision decision) {
  if (decision.verdict != Verdict::Abstain && decision.verdict != Verdict::Later) return decision;
  return unauthorized(decision.reason.empty() ? kUnknown : std::move(decision.reason), std::move(decision.challenge));
}

Error errorOf(const Decision& refusal) {
  const auto code = refusal.verdict == Verdict::Deny           ? Code::PermissionDenied
                    : refusal.verdict == Verdict::Unauthorized ? Code::Unauthenticated
                                                               : Code::Unavailable;
  return {code, refusal.reason};
}

}  // namespace sse::access
