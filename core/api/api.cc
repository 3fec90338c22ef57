#include "api/api.h"

#include <array>
#include <atomic>
#include <exception>
#include <optional>
#include <utility>
#include <variant>

#include <nlohmann/json.hpp>

#include "api/change_handler.h"
#include "api/client_kind.h"
#include "api/documents.h"
#include "api/http_status.h"
#include "api/json_text.h"
#include "api/present_clients.h"
#include "api/routes.h"
#include "api/wanted_channels.h"
#include "base/clock.h"
#include "channel/client_id.h"
#include "channel/journal.h"
#include "channel/position.h"
#include "http/media_type.h"
#include "http/router.h"
#include "http/uri.h"
#include "presence/presence.h"
#include "server/connection.h"
#include "server/exchange.h"
#include "sse/credentials.h"
#include "sse/host.h"
#include "sse/result.h"

namespace sse::api {

/// The routes that change the cluster: they close the streams of a client, or delete a channel. Each is an entry of the
/// journal, so that it reaches every node once and in order. Owned by the loop's Api, lives on its loop.
class AdminHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    channel::Journal& journal;
    Publisher& publisher;
    EventLog* const& log;  ///< as Publisher::Parts::log
    const std::atomic<NodeState>& state;
    const Loop& loop;
  };
  explicit AdminHandler(const Parts& parts) : parts_(parts) {}

  void closeClient(const Request& request) { authorize(request, EventKind::CloseClient); }      ///< [loop]
  void deleteChannel(const Request& request) { authorize(request, EventKind::DeleteChannel); }  ///< [loop]

 private:
  void authorize(const Request& request, EventKind kind) {
    if (parts_.errors.forbidForeign(request)) return;
    parts_.authorizer.authorize(request, {Action::Admin, {&request.channel, 1}, request.client},
                                [this, kind](const Request& asked, const Decision&) { append(asked, kind); });
  }

  void append(const Request& request, EventKind kind) const {
    auto& connection = request.connection;
    if (parts_.state.load(std::memory_order_acquire) == NodeState::Starting) {
      return connection.retryLater(503, "node: starting");
    }
    channel::Draft draft;
    draft.kind = kind;
    draft.channel = request.channel;
    draft.client = request.client;
    if (parts_.log != nullptr) return parts_.publisher.addControl(channel::Entry::make(draft), connection);
    channel::Submission submission;
    submission.entry = channel::Entry::make(draft);
    parts_.journal.append({&submission, 1}, base::microseconds(parts_.loop.now()));
    if (submission.outcome == channel::Submission::Outcome::Refused) return connection.retryLater(503, kNoRoom);
    connection.respond(204, "", "");
  }

  const Parts parts_;
};

namespace {

constexpr std::size_t kMostListedClients = 1000;

}  // namespace

/// The list of who is in a channel. Owned by the loop's Api, lives on its loop.
class ClientsHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    Authorizer& authorizer;
    const presence::Presence& presence;
    const channel::Journal& journal;
  };
  explicit ClientsHandler(const Parts& parts) : parts_(parts) {}

  /// `GET /channels/{channel}/clients`, for clients that may read the channel. [loop]
  void list(const Request& request) {
    const std::array names{request.channel};
    parts_.authorizer.decide(request, {Action::Subscribe, names},
                             [this](const Request& asked, const Decision& decision) {
                               if (decision.verdict != Decision::Verdict::Allow)
                                 return parts_.authorizer.refuse(asked, decision);
                               tell(asked);
                             });
  }

 private:
  void tell(const Request& request) const {
    const auto after = http::param(request.head.query, "after");
    if (!after) return request.connection.problem(400, "query: bad percent escape");
    if (!parts_.presence.isTold(request.channel)) return request.connection.problem(404, kNoPresence);
    // Read before the list: a stream from there on misses nothing.
    const auto position = channel::identityText(parts_.journal.names().nameOf(parts_.journal.head()));
    const auto page = parts_.presence.roster().page(request.channel, after->value_or(""), kMostListedClients);
    auto clients = nlohmann::json::array();
    for (const auto& client : page.clients) clients.push_back({{"client", client.client}, {"since", client.since}});
    const auto next = page.more ? nlohmann::json(page.clients.back().client) : nlohmann::json(nullptr);
    const nlohmann::json answer{
        {"clients", clients}, {"total", page.total}, {"next", next}, {"last_event_id", position}};
    request.connection.respond(200, "application/json", jsonText(answer), kPrivateLines);
  }

  const Parts parts_;
};

namespace {

/// `GET /livez`, `/readyz` and `/startupz`, by which Kubernetes and load balancers look at the node. [loop]
void probe(const Request& request, const Node& node) {
  const bool starting = node.state.load(std::memory_order_acquire) == NodeState::Starting;
  std::string reason;
  if (request.verb == Verb::Startup && starting) reason = "starting";
  if (request.verb == Verb::Ready) reason = node.notReady();
  if (reason.empty()) return request.connection.respond(200, "application/json", R"({"status":"ok"})");
  request.connection.retryLater(503, reason);
}

/// Serves a page or script that the node was built with. They hold no data, so everybody may have them. [loop]
void serve(server::Exchange& connection, const http::Head& head, const Document& document,
           std::vector<http::Header> headers) {
  headers.insert(headers.end(),
                 {{"ETag", document.etag}, {"Cache-Control", "no-cache"}, {"X-Content-Type-Options", "nosniff"}});
  // A tag is in quotes, so it is nowhere a part of another one.
  const bool kept = head.header("If-None-Match").find(document.etag) != std::string_view::npos;
  if (kept) return connection.respond(304, "", "", headers);
  connection.respond(200, document.type, document.text, headers);
}

void servePage(server::Exchange& connection, const http::Head& head, const Document& page,
               std::vector<http::Header> headers = {}) {
  headers.insert(headers.end(), {{"Content-Security-Policy", page.policy},
                                 {"Cross-Origin-Resource-Policy", "same-origin"},
                                 {"Referrer-Policy", "no-referrer"},
                                 {"X-Frame-Options", "DENY"}});
  serve(connection, head, page, std::move(headers));
}

/// `GET /console` [loop]
void serveConsole(const Request& request, bool has_console) {
  if (!has_console) return request.connection.problem(404, "path: not served, as console.enabled is false");
  servePage(request.connection, request.head, kConsolePage);
}

/// Answers a browser that opens the node's address. False: the request is another one, and is not answered. [loop]
/// Browsers ask for HTML by name. Other clients get the same answer as on any path without a route.
bool greet(server::Exchange& connection, const http::Head& head, bool has_console) {
  const bool get = head.method == http::Method::Get || head.method == http::Method::Head;
  if (!get || head.path != "/" || !acceptsPage(head)) return false;
  servePage(connection, head, has_console ? kStartPageWithConsole : kStartPage, {{"Vary", "Accept"}});
  return true;
}

constexpr const char* kGone = "stream: not open on this node";

/// The place that `{"stream": "…"}` names.
Result<channel::StreamPlace> placeIn(const Request& request) {
  if (http::mediaType(request.head.header("Content-Type")) != http::MediaType::Json) {
    return Error{Code::Unsupported, "content-type: expected application/json"};
  }
  const auto body = nlohmann::json::parse(request.body, nullptr, false);
  const auto stream = body.is_object() ? body.find("stream") : body.end();
  if (!body.is_object() || stream == body.end() || !stream->is_string()) {
    return Error{Code::InvalidArgument, R"(body: expected {"stream": "…"} with what token-expiring told)"};
  }
  const auto place = channel::parseGenerated(stream->get_ref<const std::string&>());
  if (!place) return Error{Code::InvalidArgument, "stream: expected what token-expiring told"};
  return *place;
}

/// The stream's loop may have heard of the revocation before it got the new credentials.
void endStreamsOf(std::uint64_t credential, const LoopHandle& owner) {
  owner.loop->post([credential, streamer = owner.streamer] { streamer->expiry().revoke({credential}); });
}

}  // namespace

/// `POST /auth/renew`: gives an open stream new credentials, of the same identity and with the right to all of its
/// channels. The stream may be on any loop, which is asked for it. Owned by the loop's Api, lives on its loop.
class RenewHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    WaitingRequests& waiting;
    const NodeInfo& info;
    const std::vector<LoopHandle>& loops;  ///< complete before the first request
    net::EventLoop& loop;
  };
  explicit RenewHandler(const Parts& parts) : parts_(parts) {}

  /// Answers when the stream's loop has. [loop]
  void renew(const Request& request) {
    if (parts_.errors.forbidForeign(request)) return;
    const auto place = placeIn(request);
    if (!place) return request.connection.problem(httpStatus(place.error().code), place.error().text);
    if (place->tag != parts_.info.tag || place->loop >= parts_.loops.size()) return refuseGone(request);
    const auto ticket = parts_.waiting.keep(request);
    const auto& owner = parts_.loops[place->loop];
    owner.loop->post([this, ticket, place = *place, streamer = owner.streamer] {
      auto stream = streamer->expiry().facts(place.slot, place.generation);
      parts_.loop.post([this, ticket, place, stream = std::move(stream)] {
        parts_.waiting.goOn(ticket, [&](const Request& asked) { authorize(asked, place, stream); });
      });
    });
  }

 private:
  void authorize(const Request& request, const channel::StreamPlace& place,
                 const std::optional<stream::StreamFacts>& stream) {
    if (!stream) return refuseGone(request);
    const std::vector<std::string_view> channels(stream->channels.begin(), stream->channels.end());
    parts_.authorizer.authorize(
        request, {Action::Subscribe, channels, stream->client},
        [this, place, identity = stream->identity](const Request& asked, const Decision& decision) {
          if (decision.identity == identity) return renewStream(asked, place, decision);
          parts_.errors.problem(asked, 403, "token: expected one of the stream's identity");
        });
  }

  void renewStream(const Request& request, const channel::StreamPlace& place, const Decision& decision) {
    std::optional<Clock::time_point> end;
    if (decision.expires) end = parts_.loop.now() + (*decision.expires - std::chrono::system_clock::now());
    const auto ticket = parts_.waiting.keep(request);
    const auto& owner = parts_.loops[place.loop];
    owner.loop->post([this, ticket, place, end, decision, owner] {
      const bool renewed = owner.streamer->expiry().renew(place.slot, place.generation, end, decision.credential);
      parts_.loop.post([this, ticket, decision, owner, renewed] {
        if (parts_.authorizer.isOutdated(decision, ticket)) endStreamsOf(decision.credential, owner);
        parts_.waiting.goOn(ticket, [renewed](const Request& asked) {
          if (renewed) return asked.connection.respond(204, "", "");
          asked.connection.problem(404, kGone);
        });
      });
    });
  }

  /// Only clients with good credentials are told that there is no such stream. No channel is known to have a right on,
  /// so that a plugin may say Deny of good ones.
  void refuseGone(const Request& request) {
    const std::string_view none;
    const auto answer = [this](const Request& asked, const Decision& decision) {
      using Verdict = Decision::Verdict;
      const bool known = decision.verdict == Verdict::Allow || decision.verdict == Verdict::Deny;
      if (!known) return parts_.authorizer.refuse(asked, decision);
      asked.connection.problem(404, kGone);
    };
    parts_.authorizer.decide(request, {Action::Subscribe, {&none, 1}}, answer);
  }

  const Parts parts_;
};

namespace {

using Verdict = Decision::Verdict;

struct Token {
  std::string text;  ///< empty: there is none
  bool by_cookie = false;
};

/// The token of a request, from the first place that has one.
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

/// Answers the paths of protocol plugins: finds out who asks, lets the plugin say what the request means, and does
/// that. Owned by the loop's Api, lives on its loop.
class ProtocolHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    PublishHandler& publishes;
    SubscribeHandler& subscribes;
    const Cors& cors;
    const net::Networks& trusted_proxies;
    Logger& log;
  };
  ProtocolHandler(const Parts& parts, const ChangeHandler::Parts& changes) : parts_(parts), changes_(changes) {}

  /// `protocol` has claimed the request's path. [loop]
  void handle(const Request& request, const Protocols::Entry& protocol) {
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

 private:
  void ask(const Request& request, const Protocols::Entry& protocol, const Caller& caller, const Decision& decision) {
    const auto& head = request.head;
    const auto base = baseOf(request);
    const ProtocolRequest question{head.method_text, head.path, head.query, request.body,
                                   head.headers(),   base,      caller,     parts_.cors.foreign(head)};
    if (auto* plugin = protocol.plugin->withChannels())
      return changes_.answer(request, [&] { return plugin->answer(question); });
    std::variant<Reply, Publication, Subscription> answer;
    try {
      answer = protocol.plugin->handle(question);
    } catch (const std::exception& error) {
      parts_.log.write(Level::Error, "protocol-failed", "a protocol plugin failed on a request",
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

  void publish(const Request& request, const std::shared_ptr<const Publication>& publication,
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
                               respond(asked.connection, publication->reply(errorOf(decided)));
                             });
  }

  /// The scheme may be known to the proxy alone.
  [[nodiscard]] std::string baseOf(const Request& request) const {
    const auto& origin = request.connection.origin();
    const auto forwarded =
        parts_.trusted_proxies.contains(origin.address) ? request.head.header("X-Forwarded-Proto") : std::string_view();
    const bool tls = forwarded.empty() ? request.connection.tls() != nullptr : forwarded == "https";
    return (tls ? "https://" : "http://") + std::string(request.head.header("Host"));
  }

  const Parts parts_;
  ChangeHandler changes_;
};

namespace {

constexpr std::string_view kUpgradePath = "/relay";

}  // namespace

/// The handlers of this file.
struct Api::Handlers {
  ProtocolHandler protocols;
  RenewHandler renewals;
  AdminHandler admin;
  ClientsHandler clients;
};

Api::Api(Node& node, unsigned number, net::EventLoop& loop, stream::Streamer& streamer)
    : node_(node),
      loop_(loop),
      streamer_(streamer),
      publisher_({*node.journal, *node.info, *node.counters, node.acknowledged, node.wait_for_peers, node.log_outside,
                  node.refusals, *node.log, loop}),
      errors_({publisher_, node.refusals, *node.log, node.cors, node.trusted_proxies, loop}),
      waiting_(publisher_),
      authorizer_(
          {node.auth, node.auth_cookie, node.trusted_proxies, errors_, waiting_, node.counters->undecided, loop}),
      publishes_({authorizer_, errors_, publisher_, *node.counters, *node.info, node.state, node.publish_rates,
                  node.transport, node.original_nodes, node.trusted_proxies, loop}),
      grows_({node, authorizer_, errors_, publishes_, publisher_, waiting_, loop}),
      stream_admission_({node.state, *node.clients, node.loops, streamer, *node.counters, number}),
      starts_(*node.journal, *node.others, node.log_outside, *node.counters, loop),
      subscribes_({errors_, authorizer_, waiting_, stream_admission_, starts_, streamer, *node.presence,
                   node.journal->listing(), *node.counters, loop}),
      page_maker_({node.pages, node.admin_pages, node.offload, node.counters->pages_refused, waiting_, loop}),
      pages_({authorizer_, page_maker_, node.journal->listing(), node.loops, node.render_metrics, node.status_parts,
              *node.peer_counts, *node.presence, node.refusals}),
      handlers_(std::make_unique<Handlers>(Handlers{
          ProtocolHandler({errors_, authorizer_, publishes_, subscribes_, node.cors, node.trusted_proxies, *node.log},
                          {node, authorizer_, errors_, publishes_, subscribes_, waiting_, streamer, loop}),
          RenewHandler({errors_, authorizer_, waiting_, *node.info, node.loops, loop}),
          AdminHandler({errors_, authorizer_, *node.journal, publisher_, node.log_outside, node.state, loop}),
          ClientsHandler({authorizer_, *node.presence, *node.journal})})) {}

Api::~Api() = default;

void Api::attach(server::HttpServer& server) {
  publisher_.attach(server);
  waiting_.attach(server);
  grows_.attach(server);
}

void Api::revoke(const std::vector<std::uint64_t>& credentials) {
  authorizer_.revoke(credentials);
  grows_.revoke(credentials);
  streamer_.expiry().revoke(credentials);
}

void Api::onRequest(server::Exchange& connection, const http::Head& head, std::string_view body) {
  const server::Exchange::Answering answering(connection, &head);
  const auto match = router().match(head.method, head.path);
  const auto verb = static_cast<Verb>(match.id);
  const bool publish = match.outcome == http::Match::Outcome::Found && verb == Verb::Publish;
  // Responses leave in the order of requests, so publishes that were only collected are answered first.
  if (!publish) settle();
  // Pages of other origins may read nothing of admin.port.
  lines_.clear();
  if (!connection.admin()) node_.cors.addLines(head, lines_);
  if (lines_ != connection.headers()) {
    settle();
    connection.setHeaders(lines_);
  }
  if (head.upgrade && upgrade(connection, head)) return;
  if (const auto* protocol = connection.admin() ? nullptr : node_.protocols.find(head.path)) {
    settle();
    const auto* allow = protocol->plugin->withChannels() != nullptr ? "GET, HEAD, POST, PUT, DELETE, OPTIONS"
                                                                    : "GET, HEAD, POST, OPTIONS";
    if (head.method == http::Method::Options) return answerOptions(connection, head, allow);
    return handlers_->protocols.handle({connection, head, body, Verb::Protocol, {}, {}}, *protocol);
  }
  if (match.outcome == http::Match::Outcome::Options) return answerOptions(connection, head, match.allow);
  if (match.outcome == http::Match::Outcome::Refused) {
    settle();
    if (greet(connection, head, node_.console)) return;
    const http::Header allow{"Allow", match.allow};
    return connection.problem(match.problem.status, match.problem.detail, {&allow, match.allow.empty() ? 0U : 1U});
  }
  if (connection.admin() && !onAdminPort(verb)) {
    return connection.problem(404, "path: not served on admin.port");
  }
  const auto param = [&match](std::size_t i) { return i < match.paramCount() ? match.param(i) : std::string_view(); };
  dispatch({connection, head, body, verb, param(0), param(1)});
}

bool Api::readsBody(const http::Head& head) {
  return head.path.starts_with("/publish/") && node_.protocols.find(head.path) == nullptr;
}

/// `curl -X POST URL?end=stopped` tells no length.
bool Api::needsNoBody(const http::Head& head) {
  if (const auto* protocol = node_.protocols.find(head.path)) return protocol->plugin->withChannels() != nullptr;
  const auto end = http::param(head.query, "end");
  return head.path.starts_with("/publish/") && end && end.value().has_value();
}

std::string Api::linesFor(const server::Exchange& connection, const http::Head& head) {
  std::string lines;
  if (!connection.admin()) node_.cors.addLines(head, lines);
  return lines;
}

void Api::dispatch(const Request& request) {
  switch (request.verb) {
    case Verb::Grow: return grows_.grow(request);
    case Verb::Grown: return grows_.tell(request);
    case Verb::Publish:
      if (!request.head.query.empty() && grows_.end(request)) return;
      [[fallthrough]];
    case Verb::PublishClient:
    case Verb::PublishAll: return publishes_.publish(request);
    case Verb::PublishBatch: return publishes_.publishBatch(request);
    case Verb::Subscribe:
    case Verb::SubscribeMany:
    case Verb::Poll:
    case Verb::SubscribeClient: return subscribes_.subscribe(request);
    case Verb::Renew: return handlers_->renewals.renew(request);
    case Verb::EventsModule:
      errors_.logHidden(request.connection, request.head, 200);
      return serve(request.connection, request.head, kEventsModule, {});
    case Verb::DeleteClient: return handlers_->admin.closeClient(request);
    case Verb::DeleteChannel: return handlers_->admin.deleteChannel(request);
    case Verb::Status: return pages_.statusPage(request);
    case Verb::Channels: return pages_.channelsPage(request);
    case Verb::Channel: return channel(request);
    case Verb::Clients: return handlers_->clients.list(request);
    case Verb::Live:
    case Verb::Ready:
    case Verb::Startup: return probe(request, node_);
    case Verb::Metrics: return pages_.metricsPage(request);
    case Verb::Console: return serveConsole(request, node_.console);
    case Verb::Protocol: break;  // such a path has no route
  }
}

/// The path `/channels/room/1/clients` asks for the clients of `room/1`, unless there is a channel of that whole name.
void Api::channel(const Request& request) {
  constexpr std::string_view kClients = "/clients";
  const auto& name = request.channel;
  if (!name.ends_with(kClients) || name == kClients || node_.journal->listing().find(name))
    return pages_.channelPage(request);
  const auto channel = name.substr(0, name.size() - kClients.size());
  handlers_->clients.list({request.connection, request.head, request.body, Verb::Clients, channel, {}});
}

void Api::answerOptions(server::Exchange& connection, const http::Head& head, std::string_view allow) const {
  const std::string lines = connection.admin() ? "" : node_.cors.preflightLines(head, allow);
  if (!connection.admin()) errors_.logHidden(connection, head, 204);
  connection.setHeaders("");
  auto headers = server::asHeaders(lines);
  headers.push_back({"Allow", allow});
  connection.respond(204, "", "", headers);
}

bool Api::upgrade(server::Exchange& exchange, const http::Head& head) const {
  if (exchange.wholeConnection() == nullptr) return false;
  auto& connection = *exchange.wholeConnection();
  const auto protocol = head.header("Upgrade");
  if (head.method != http::Method::Get || head.path != kUpgradePath || head.minor == 0 || connection.admin() ||
      !node_.upgrades.claims(protocol))
    return false;
  std::string received;
  const std::string address = connection.address();
  std::string answer = connection.takeUnsent() + "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ";
  answer += protocol;
  answer += "\r\n\r\n";
  const std::string name(protocol);
  loop_.remove(connection.id().fd);
  auto socket = connection.detach(&received);
  const auto sent = socket.send(answer);
  if (sent == static_cast<ssize_t>(answer.size())) node_.upgrades.take(name, address, received, std::move(socket));
  return true;
}

}  // namespace sse::api
