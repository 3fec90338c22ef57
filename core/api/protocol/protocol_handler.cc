#include "api/protocol/protocol_handler.h"

#include <exception>
#include <utility>
#include <variant>

#include "api/subscribe/wanted_channels.h"
#include "http/json_scanner.h"
#include "http/uri.h"
#include "match/allowance.h"
#include "sse/credentials.h"

namespace sse::api {
namespace {

using Verdict = Decision::Verdict;

struct Token {
  std::string text;  ///< empty if the request has no token
  bool by_cookie = false;
};

/// Looks for the request's token in the Authorization header, then in the query, then in the cookies.
Result<Token> readToken(const Request& request, const Claim& claim) {
  const auto authorization = request.head.header("Authorization");
  if (!authorization.empty()) {
    const auto bearer = bearerOf(authorization);
    if (bearer.empty()) return Error{Code::InvalidArgument, "Authorization: expected Bearer TOKEN"};
    return Token{std::string(bearer)};
  }
  for (const auto& name : claim.token_params) {
    auto found = http::param(request.head.query, name);
    if (!found) return std::move(found).error();
    if (*found) return Token{**std::move(found)};
  }
  const auto cookies = joinedValues(request.head.headers(), "Cookie");
  for (const auto& name : claim.token_cookies) {
    if (const auto cookie = cookieOf(cookies, name)) return Token{std::string(*cookie), true};
  }
  return Token{};
}

Caller callerOf(const Decision& decision, bool by_cookie) {
  const auto kind = decision.verdict == Verdict::Allow         ? Caller::Kind::Token
                    : decision.verdict == Verdict::Abstain     ? Caller::Kind::Other
                    : decision.verdict == Verdict::Unavailable ? Caller::Kind::Unavailable
                                                               : Caller::Kind::Refused;
  return {kind, decision.claims, decision.token_type, decision.reason, by_cookie, decision.has_rights};
}

}  // namespace

void ProtocolHandler::handle(const Request& request, const Protocols::Entry& protocol) {
  const bool edits = protocol.plugin->withChannels() != nullptr;
  const bool reads = request.head.method == http::Method::Get || request.head.method == http::Method::Head;
  const bool publishes = edits ? !reads : request.head.method == http::Method::Post;
  if (edits) request.connection.addHeaders("X-Content-Type-Options: nosniff\r\n");
  if (publishes && !parts_.publishes.mayBegin(request)) return;
  auto token = readToken(request, protocol.claim);
  if (!token) return ask(request, protocol, {Caller::Kind::Refused, {}, {}, token.error().text}, {});
  if (token->text.empty()) return ask(request, protocol, {}, {});
  parts_.authorizer.identify(
      request, publishes ? Action::Publish : Action::Subscribe, token->text,
      [this, &protocol, by_cookie = token->by_cookie](const Request& asked, const Decision& decision) {
        ask(asked, protocol, callerOf(decision, by_cookie), decision);
      });
}

void ProtocolHandler::ask(const Request& request, const Protocols::Entry& protocol, const Caller& caller,
                          const Decision& decision) {
  const auto& head = request.head;
  const auto base = baseOf(request);
  const ProtocolRequest question{head.method_text, head.path, head.query, request.body,
                                 head.headers(),   base,      caller,     parts_.cors.foreign(head),
                                 http::validJson};
  if (auto* plugin = protocol.plugin->withChannels())
    return changes_.answer(request, decision, [&] { return plugin->answer(question); });
  std::variant<Reply, Publication, Subscription> answer;
  try {
    match::Allowance allowance;
    answer = protocol.plugin->handle(question);
    // Reject a request whose patterns were too expensive to compile, even if the plugin has ignored that error.
    if (const auto left = allowance.check(); !left) {
      limited_expressions_.add();
      return parts_.errors.problem(request, 400, "patterns: " + left.error().text);
    }
  } catch (const std::exception& error) {
    parts_.log.write(Level::Error, "protocol-failed", "a protocol plugin threw an exception while handling a request",
                     {{"what", error.what()}});
    return parts_.errors.problem(request, 500, "the protocol plugin failed");
  }
  if (const auto* reply = std::get_if<Reply>(&answer)) return respond(request.connection, *reply);
  auto* publication = std::get_if<Publication>(&answer);
  const auto* stream = std::get_if<Subscription>(&answer);
  const auto& channels = publication != nullptr ? publication->channels : stream->channels;
  if (const auto good = checkChannels(channels, stream != nullptr && stream->patterns); !good) {
    return parts_.errors.problem(request, 400, good.error().text);
  }
  if (publication != nullptr) {
    return publish(request, std::make_shared<const Publication>(std::move(*publication)), decision);
  }
  const auto subscription = std::make_shared<const Subscription>(std::get<Subscription>(std::move(answer)));
  parts_.subscribes.subscribe(request, subscription, decision);
}

void ProtocolHandler::publish(const Request& request, const std::shared_ptr<const Publication>& publication,
                              const Decision& decision) {
  const auto append = [this](const Request& asked, const std::shared_ptr<const Publication>& event,
                             const Decision& publisher) {
    parts_.publishes.publish(asked, *event, publisher,
                             [event](server::Exchange& connection, const Result<std::string>& id) {
                               respond(connection, event->reply(id));
                             });
  };
  if (publication->judged) return append(request, publication, decision);
  const std::vector<std::string_view> names(publication->channels.begin(), publication->channels.end());
  parts_.authorizer.decide(request, {Action::Publish, names},
                           [append, publication](const Request& asked, const Decision& decided) {
                             if (decided.verdict == Verdict::Allow) return append(asked, publication, decided);
                             respond(asked.connection, publication->reply(access::errorOf(decided)));
                           });
}

/// Returns the request's base URL. Behind a proxy, only the proxy may know which scheme the client used.
std::string ProtocolHandler::baseOf(const Request& request) const {
  const auto& origin = request.connection.origin();
  const auto forwarded =
      parts_.trusted_proxies.contains(origin.address) ? request.head.header("X-Forwarded-Proto") : std::string_view();
  const bool tls = forwarded.empty() ? request.connection.tls() != nullptr : forwarded == "https";
  return (tls ? "https://" : "http://") + std::string(request.head.header("Host"));
}

}  // namespace sse::api
