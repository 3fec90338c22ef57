#include "api/authorizer.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "access/forwarded.h"
#include "sse/credentials.h"

namespace sse::api {
namespace {

using Verdict = Decision::Verdict;

/// Maximum number of pending asynchronous decisions for one request.
constexpr std::size_t kMaxAsked = 64;
/// Maximum number of channels of one request that are rejected one by one.
constexpr std::size_t kMaxRejectedChannels = 1000;

Decision unavailable(const char* reason) { return {.verdict = Verdict::Unavailable, .reason = reason}; }

/// Returns a separate header for each challenge, because browsers read only the first challenge of a header.
std::vector<http::Header> challengesOf(const Decision& decision) {
  std::vector<http::Header> headers;
  const std::string_view challenges = decision.challenge.empty() ? kNoToken : std::string_view(decision.challenge);
  for (const auto& line : std::views::split(challenges, '\n')) {
    headers.push_back({"WWW-Authenticate", std::string_view(line.begin(), line.end())});
  }
  return headers;
}

/// Collects the decisions for a request's channels while some of them are pending.
struct Gathering {
  Verdicts verdicts;
  std::size_t open = 0;
};

}  // namespace

Decision Authorizer::ask(const Request& request, const access::Credentials& credentials, const Access& access,
                         Ticket question) {
  const auto address = access::clientAddress(request.head, request.connection.origin().address, parts_.trusted_proxies);
  AuthRequest asked;
  asked.action = access.action;
  asked.method = request.head.method_text;
  asked.channels = access.channels;
  asked.client = access.client;
  asked.remote_address = address;
  credentials.putInto(asked, parts_.cookie);
  if (const auto* tls = request.connection.tls()) asked.certificate = tls->clientCertificate();
  asked.headers = request.head.headers();
  const auto answer = answerTo(question);
  if (!isOfOtherScheme(credentials.authorization)) return parts_.plugins.check(asked, answer);
  AuthRequest others = asked;
  credentials.passOverAuthorization(others, parts_.cookie);
  return parts_.plugins.check(asked, answer, &others);
}

access::AuthChain::Answer Authorizer::answerTo(Ticket question) {
  // Capture at most two machine words, which std::function stores inline. More would cost an allocation per publish.
  return [this, question](Decision decision) {
    // Post to the loop, because a plugin that returns Later may call back before the request has been saved.
    parts_.loop.post([this, question, decision = access::AuthChain::settled(std::move(decision))]() mutable {
      answered(question, std::move(decision));
    });
  };
}

Decision Authorizer::identify(Action action, std::string_view token, Ticket question) {
  AuthRequest asked;
  asked.action = action;
  asked.token = token;
  return parts_.plugins.identify(asked, answerTo(question));
}

void Authorizer::tryToken(const Request& request, const Access& access, std::string_view token, Decided next) {
  // The operator's own headers, cookies and certificate must not affect the decision.
  const auto authorization = token.empty() ? std::string() : "Bearer " + std::string(token);
  const HeaderLine header{"Authorization", authorization};
  const auto address = access::clientAddress(request.head, request.connection.origin().address, parts_.trusted_proxies);
  AuthRequest asked;
  asked.action = access.action;
  asked.method = access.action == Action::Publish || access.action == Action::End ? "POST" : "GET";
  asked.channels = access.channels;
  asked.remote_address = address;
  asked.authorization = authorization;
  asked.token = token;
  asked.headers = {&header, token.empty() ? 0U : 1U};
  const auto ticket = parts_.waiting.ticket();
  const auto decision = parts_.plugins.check(asked, answerTo(ticket));
  if (decision.verdict != Verdict::Later) return next(request, decision);
  wait(request, ticket, std::move(next));
}

std::vector<std::string> Authorizer::closed(const std::vector<std::string>& channels) const {
  const std::vector<std::string_view> names(channels.begin(), channels.end());
  AuthRequest asked;
  asked.channels = names;
  const auto closed = parts_.plugins.closed(asked);
  return {closed.begin(), closed.end()};
}

bool Authorizer::wait(const Request& request, Ticket ticket, Decided next) {
  parts_.waiting.keep(ticket, request);
  asked_[ticket] = [this, ticket, next = std::move(next)](const Decision& decision) {
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      const ErrorResponder::ForUser user(parts_.errors, kept, decision.identity);
      next(kept, decision);
    });
  };
  return true;
}

void Authorizer::answered(Ticket question, Decision decision) {
  const auto asked = asked_.extract(question);
  if (asked.empty()) return;
  // The plugin may have checked the credentials before they were revoked, so the client must retry.
  if (isRevoked(decision, question))
    decision = unavailable("credentials: they were changed or revoked during the check; retry the request");
  asked.mapped()(decision);
}

bool Authorizer::decideEach(const Request& request, Action action, std::span<const std::string_view> channels,
                            std::function<void(const Request&, const Verdicts&)> next) {
  const auto ticket = parts_.waiting.ticket();
  const auto credentials = access::credentialsOf(request.head, parts_.cookie);
  const auto gathering = std::make_shared<Gathering>();
  std::size_t allowed = 0;
  for (const auto channel : channels) {
    if (gathering->verdicts.size() - allowed > kMaxRejectedChannels) break;
    auto& decision = gathering->verdicts[std::string(channel)];
    if (gathering->open == kMaxAsked) {
      decision = unavailable(
          "channel: too many channels in this batch are waiting for authorization; resend this line in a smaller "
          "batch");
      continue;
    }
    const auto question = parts_.waiting.ticket();
    decision = ask(request, *credentials, {action, {&channel, 1}, {}}, question);
    if (decision.verdict == Verdict::Allow) ++allowed;
    if (decision.verdict != Verdict::Later) continue;
    ++gathering->open;
    asked_[question] = [this, ticket, gathering, next, place = &decision](const Decision& answer) {
      *place = answer;
      if (--gathering->open > 0) return;
      parts_.waiting.goOn(ticket, [&](const Request& kept) { next(kept, gathering->verdicts); });
    };
  }
  if (gathering->open == 0) {
    next(request, gathering->verdicts);
    return false;
  }
  parts_.waiting.keep(ticket, request);
  return true;
}

void Authorizer::authorizeOperator(const Request& request, std::span<const std::string_view> channels,
                                   std::function<void(const Request&)> next) {
  if (request.connection.admin()) return next(request);
  authorize(request, {Action::Admin, channels},
            [next = std::move(next)](const Request& asked, const Decision&) { next(asked); });
}

void Authorizer::refuse(const Request& request, const Decision& decision) const {
  if (decision.verdict == Verdict::Unavailable) {
    parts_.undecided.add();
    return parts_.errors.retryLater(request, 503, decision.reason);
  }
  const bool unknown = decision.verdict == Verdict::Unauthorized;
  const auto missed = unknown ? access::missedCredentials(request.head) : std::string();
  const auto reason =
      decision.reason.empty() ? "rejected by an auth plugin, which did not report a reason" : decision.reason;
  parts_.errors.problem(request, unknown ? 401 : 403, reason + (missed.empty() ? "" : "; ") + missed,
                        challengesOf(decision));
}

bool Authorizer::isAmbient(const Request& request) const {
  const auto credentials = access::credentialsOf(request.head, parts_.cookie);
  return credentials && credentials->ambient();
}

void Authorizer::revoke(const stream::RevokedCredentials& credentials) {
  const auto oldest = parts_.waiting.oldest();
  while (!revoked_.empty() && revoked_.front().newest < oldest) revoked_.pop_front();
  const auto newest = parts_.waiting.newest();
  if (newest < oldest) return;  // no request waits
  revoked_.push_back({newest, credentials});
}

bool Authorizer::isRevoked(const Decision& decision, Ticket since) const {
  return std::ranges::any_of(revoked_, [&](const Revoked& each) {
    return each.newest >= since && each.credentials.contains(decision.credential);
  });
}

bool Authorizer::isOutdated(const Decision& decision, Ticket ticket) const {
  const bool expired = decision.expires && *decision.expires <= std::chrono::system_clock::now();
  return expired || isRevoked(decision, ticket);
}

}  // namespace sse::api
