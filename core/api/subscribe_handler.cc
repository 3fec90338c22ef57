#include "api/subscribe_handler.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "api/client_kind.h"
#include "api/error_responder.h"
#include "api/http_status.h"
#include "api/last_event_id.h"
#include "api/present_clients.h"
#include "api/wanted_channels.h"
#include "channel/selection.h"
#include "http/media_type.h"
#include "http/uri.h"
#include "resume/joined_channels.h"
#include "sse/units.h"
#include "stream/gap.h"

namespace sse::api {
namespace {

constexpr const char* kForSeveralDevices =
    "with an identity (auth jwt or token) several devices may have one client id; or use a channel for each user";

/// No empty line ends what the stream says: that would clear the client's id, and some clients would show an event.
void tellToComeBack(server::Exchange& connection, std::string_view why, std::int64_t retry_ms) {
  // Some clients read a stream to the end of its connection, whatever its length says.
  if (auto* whole = connection.wholeConnection()) whole->closeSoon();
  const std::string body = ": " + std::string(why) + "\nretry: " + std::to_string(retry_ms) + "\n";
  connection.respond(200, server::kStreamType, body, server::kStreamLines);
}

/// Whether one of the channels has `most` streams; 0: any number.
bool isFull(const stream::Joined& joined, std::uint64_t most) {
  return most != 0 && std::ranges::any_of(joined.logs, [most](const channel::Log* log) {
           return log->subscribers.load(std::memory_order_relaxed) >= most;
         });
}

}  // namespace

void StreamAdmission::refuse(const Request& request, std::string_view why, int status) const {
  parts_.counters.streams_deferred.add();
  if (!acceptsStream(request.head)) return request.connection.retryLater(status, why, retryAfter());
  const bool closing = parts_.state.load(std::memory_order_acquire) >= NodeState::Closing;
  const auto& settings = parts_.streamer.settings();
  tellToComeBack(request.connection, why, stream::jittered(closing ? settings.drain_retry_ms : settings.retry_ms, 0.5));
}

bool StreamAdmission::isOpen(const Request& request) const {
  const auto state = parts_.state.load(std::memory_order_acquire);
  const char* why = state == NodeState::Starting    ? "node: starting"
                    : state >= NodeState::Closing   ? "node: draining"
                    : request.connection.overload() ? "connections: a limit is reached"
                                                    : nullptr;
  if (why != nullptr) refuse(request, why);
  return why == nullptr;
}

bool StreamAdmission::hasRoom(const Request& request, const stream::Joined& joined) const {
  if (joined.logs.empty()) {
    parts_.counters.limited_channels.add();
    refuse(request, "channels: limits.channels is reached");
    return false;
  }
  const auto limit = parts_.streamer.settings().clients_per_channel;
  if (!isFull(joined, limit)) return true;
  // A stream that is about to be replaced is counted until it is closed.
  const bool replaces = !request.client.empty() && parts_.clients.find(joined.logs[0]->name(), request.client);
  if (replaces && !isFull(joined, limit + 1)) return true;
  parts_.counters.limited_clients.add();
  refuse(request, "clients: limits.clients_per_channel is reached", 429);
  return false;
}

bool StreamAdmission::enter(const Request& request, const stream::Joined& joined, const Decision& decision,
                            bool resumes) const {
  const auto& identity = decision.identity;
  const auto replaces = request.client.empty() ? std::optional(false) : claimClient(request, joined, identity, resumes);
  return replaces && enterIdentity(request, joined.logs[0]->name(), identity, *replaces);
}

std::optional<bool> StreamAdmission::claimClient(const Request& request, const stream::Joined& joined,
                                                 const std::string& identity, bool resumes) const {
  const auto& settings = parts_.streamer.settings();
  const Duration retry(settings.retry_ms);
  // Where another limit is reached, the client's own oldest stream makes room.
  const bool full =
      isFull(joined, settings.clients_per_channel) || parts_.clients.isFull(identity, settings.streams_per_identity);
  const auto claim =
      parts_.clients.claim(joined.logs[0]->name(), request.client, {parts_.loop, 0, 0, identity},
                           {resumes, acceptsStream(request.head), retry, full ? 1 : settings.streams_per_client});
  // They may be streams of a page before, whose network is gone: then that is about to be found out.
  const auto patience = claim.granted ? stream::LifeCheck::kLongPatience : stream::LifeCheck::kPatience;
  for (const auto& other : claim.others) {
    const auto& owner = parts_.loops[other.loop];
    owner.loop->post([streamer = owner.streamer, other, patience] {
      streamer->lifeCheck().begin(other.slot, other.generation, patience);
    });
  }
  if (!claim.granted) {
    refuseClient(request);
    return std::nullopt;
  }
  if (!claim.replaced) return false;
  parts_.counters.clients_replaced.add();
  const auto& owner = parts_.loops[claim.replaced->loop];
  owner.loop->post([streamer = owner.streamer, old = *claim.replaced, retry] {
    streamer->closeAt(old.slot, old.generation, retry.count());
  });
  return true;
}

void StreamAdmission::refuseClient(const Request& request) const {
  const std::string why =
      "client: \"" + std::string(request.client) + "\" is connected to this channel already; " + kForSeveralDevices;
  if (!acceptsStream(request.head)) return request.connection.problem(409, why);
  parts_.counters.clients_waiting.add();
  tellToComeBack(request.connection, why, stream::LifeCheck::retryMs());
}

/// A stream that takes another's place counts beside it until that one is closed.
bool StreamAdmission::enterIdentity(const Request& request, const std::string& channel, const std::string& identity,
                                    bool replaces) const {
  if (identity.empty()) return true;
  const std::uint64_t limit = parts_.streamer.settings().streams_per_identity;
  if (parts_.clients.enter(identity, limit == 0 || !replaces ? limit : limit + 1)) return true;
  if (!request.client.empty()) parts_.clients.release(channel, request.client, {parts_.loop, 0, 0, {}});
  parts_.counters.limited_identity.add();
  refuse(request, "streams: limits.streams_per_identity is reached", 429);
  return false;
}

namespace {

/// Only ids that a stream of ours could have shown are shown again.
bool showable(std::string_view id) {
  return id.size() <= 128 && std::ranges::all_of(id, [](char c) { return c >= 0x20 && c <= 0x7e; });
}

}  // namespace

StartFinder::Answer StartFinder::find(const stream::Joined& joined, std::string_view client, const resume::Wish& wish,
                                      const ChannelSet* rights) const {
  auto plan = resume::plan(wish, resume::JoinedChannels(journal_, joined.logs, joined.head, client, rights), others_);
  if (const auto* question = std::get_if<resume::AskPeers>(&plan)) return *question;
  if (const auto* question = std::get_if<resume::AskLog>(&plan)) return *question;
  auto& start = std::get<resume::Start>(plan);
  if (start.nothing) return Nothing();
  if (wish.resumes()) counters_.resumed.add();
  if (start.basis == resume::Start::Basis::OtherNode) counters_.resumed_elsewhere.add();
  return startOf(std::move(start), joined);
}

void StartFinder::ask(const Question& question, const std::vector<std::string>& channels, resume::Wish wish,
                      Answered answered) {
  const auto go_on = [loop = &loop_, answered = std::move(answered)](resume::Wish learned) {
    loop->post([answered, learned = std::move(learned)] { answered(learned); });
  };
  if (const auto* peers = std::get_if<resume::AskPeers>(&question)) {
    wish.peers_asked = true;
    return others_.ask(peers->position, [go_on, wish = std::move(wish)] { go_on(wish); });
  }
  const auto& asked = std::get<resume::AskLog>(question);
  if (asked.recall) {
    wish.recalled = true;
    // Where no channel is known to grow, streams open without the log, as they do for clients that it has nothing for.
    const bool needed = wish.growing || journal_.history().hasMarks();
    return log_->recall(channels.front(), true, [go_on, needed, wish = std::move(wish)](bool told) mutable {
      wish.undecided = needed && !told;
      go_on(std::move(wish));
    });
  }
  if (asked.position > 0) {
    return log_->reaches(asked.position, [go_on, wish = std::move(wish)](bool reaches) mutable {
      wish.log_reaches = reaches;
      go_on(std::move(wish));
    });
  }
  log_->beforeLast(channels, asked.last, [go_on, wish = std::move(wish)](std::uint64_t position) mutable {
    wish.log_says = position;
    go_on(std::move(wish));
  });
}

stream::Start StartFinder::startOf(resume::Start plan, const stream::Joined& joined) const {
  stream::Start start;
  start.after = plan.after;
  const auto& id = plan.last_event_id;
  if (showable(id)) {
    start.shown_id = id;
  } else if (plan.basis == resume::Start::Basis::Unknown) {
    // A position would pass the gaps, and they may not arrive.
    start.shown_id = "unknown";
  }
  for (const auto& gap : plan.gaps) {
    start.gaps.push_back({gap.position, stream::gapLines(joined.logs[gap.channel]->name(), id, gap.reason, gap.kept)});
  }
  static_cast<resume::Baseline&>(start) = static_cast<resume::Baseline&&>(plan);
  return start;
}

namespace {

using Verdict = Decision::Verdict;

stream::Opening openingOf(const Decision& decision, server::Upstream upstream, Clock::time_point now) {
  stream::Opening opening;
  opening.identity = decision.identity;
  opening.credential = decision.credential;
  if (decision.expires) opening.expires = now + (*decision.expires - std::chrono::system_clock::now());
  opening.framing = upstream.outlet != nullptr ? stream::Framing::Data
                    : upstream.chunked         ? stream::Framing::Chunked
                                               : stream::Framing::Plain;
  opening.socket = std::move(upstream.socket);
  opening.outlet = upstream.outlet;
  opening.head = std::move(upstream.head);
  return opening;
}

/// Events to all channels are passed over. So are gaps: the tap finds its losses by itself.
stream::Start startSince(std::vector<std::uint64_t> since) {
  stream::Start start;
  start.after = std::ranges::min(since);
  start.since = std::move(since);
  start.since.push_back(UINT64_MAX);
  start.as_kept = true;
  return start;
}

/// Header lines that tell where the stream starts: some libraries hand their applications no id without an event.
std::string headOf(const Subscription* protocol, const stream::Start& start) {
  std::string lines;
  constexpr std::size_t kUsual = 80;
  lines.reserve(kUsual);
  if (protocol == nullptr) lines.append("Last-Event-ID: ").append(start.shown_id).append("\r\n");
  if (protocol == nullptr || !protocol->head) return lines;
  for (const auto& [name, value] : protocol->head(start.gaps.empty())) {
    lines.append(name).append(": ").append(value).append("\r\n");
  }
  return lines;
}

/// True if the client takes it.
bool offerGzip(const Request& request) {
  const bool taken = http::acceptsGzip(request.head.header("Accept-Encoding"));
  request.connection.addHeaders("Vary: Accept-Encoding\r\n");
  if (taken) request.connection.addHeaders("Content-Encoding: gzip\r\n");
  return taken;
}

}  // namespace

void SubscribeHandler::subscribe(const Request& request, const std::shared_ptr<const Subscription>& stream,
                                 const Decision& decision, Tapped tapped) {
  Wanted wanted{stream->channels, {}, stream, stream->rights, false, std::move(tapped)};
  if (!stream->last_event_id.empty()) wanted.start.last_event_ids.push_back(stream->last_event_id);
  if (!stream->judged) return authorize(request, std::move(wanted));
  check(request, std::move(wanted), decision);
}

void SubscribeHandler::subscribe(const Request& request) {
  auto channels = channelsOf(request);
  if (!channels) return request.connection.problem(httpStatus(channels.error().code), channels.error().text);
  const auto problem = queryProblem(request.head.query);
  if (!problem.empty()) return request.connection.problem(400, problem);
  const auto presence = http::param(request.head.query, "presence");
  if (!presence || (*presence && **presence != "true")) {
    return request.connection.problem(400, "presence: expected true, or no such parameter");
  }
  if (*presence) {
    const auto told = [this](const std::string& channel) { return parts_.presence.isTold(channel); };
    if (std::ranges::none_of(*channels, told)) return request.connection.problem(404, kNoPresence);
  }
  Wanted wanted{std::move(*channels), wishOf(request.head), {}, {}, presence->has_value()};
  for (const auto& [name, flag] : {std::pair{"growing", &wanted.start.growing}, std::pair{"names", &wanted.names},
                                   std::pair{"identities", &wanted.identities}}) {
    const auto set = request.head.query.empty() ? Result<bool>(false) : http::flag(request.head.query, name);
    if (!set) return request.connection.problem(400, set.error().text);
    *flag = *set;
  }
  if (const auto made = request.verb == Verb::Poll ? makePoll(request, wanted) : Result<void>(); !made) {
    return request.connection.problem(400, made.error().text);
  }
  authorize(request, std::move(wanted));
}

Result<void> SubscribeHandler::makePoll(const Request& request, Wanted& wanted) const {
  constexpr std::int64_t kLongestWaitMs = 120'000;
  const auto given = http::param(request.head.query, "wait");
  const auto wait = given ? parseDuration(given->value_or("0")) : std::nullopt;
  if (!wait || *wait > kLongestWaitMs) return invalid("wait: expected a time of at most 2m, such as 25s");
  if (wanted.presence) return invalid("presence: can be had only on a stream, at /subscribe");
  auto& wish = wanted.start;
  if (*wait == 0 && wish.last_event_ids.empty() && !wish.last) wish.last = 0;
  auto& tapped = wanted.tapped;
  tapped.tap = tapped.poll = eventsPoll({parts_.waiting, parts_.streamer, parts_.loop}, Duration(*wait));
  tapped.life = tapped.poll->life();
  return {};
}

Result<std::vector<std::string>> SubscribeHandler::channelsOf(const Request& request) const {
  if (request.verb != Verb::SubscribeMany && request.verb != Verb::Poll)
    return std::vector<std::string>(&request.channel, &request.channel + 1);
  auto named = channelsIn(request.head.query);
  if (!named) return named.error();
  const std::size_t limit = parts_.streamer.settings().max_channels;
  if (named->size() > limit) {
    parts_.counters.limited_stream.add();
    return Error{Code::InvalidArgument, "channel: expected at most " + std::to_string(limit) +
                                            " (stream.max_channels), got " + std::to_string(named->size())};
  }
  return named;
}

void SubscribeHandler::authorize(const Request& request, Wanted&& wanted) {
  // Most streams name their one channel in the path.
  const bool named = !wanted.protocol && !request.channel.empty();
  const auto asked_for = named ? std::vector<std::string>() : askedFor(wanted.channels);
  const std::vector<std::string_view> names(asked_for.begin(), asked_for.end());
  const Access access{Action::Subscribe, named ? std::span(&request.channel, 1) : std::span(names), request.client};
  auto next = [this, wanted = std::move(wanted)](const Request& asked, const Decision& decision) mutable {
    if (decision.verdict == Verdict::Allow) return check(asked, std::move(wanted), decision);
    if (decision.verdict != Verdict::Unavailable) return parts_.authorizer.refuse(asked, decision);
    parts_.counters.undecided.add();
    parts_.admission.refuse(asked, decision.reason);
  };
  parts_.authorizer.decide(request, access, std::move(next));
}

void SubscribeHandler::check(const Request& request, Wanted&& wanted, const Decision& decision) {
  const bool as_client = !request.client.empty() && !decision.anonymous;
  if (as_client && request.client != decision.identity) {
    return parts_.errors.problem(request, 403,
                                 "client: expected the identity of the credentials, which alone may have it");
  }
  // Streams of a foreign page would take the places of its visitor's own streams.
  if (as_client && parts_.authorizer.isAmbient(request) && parts_.errors.forbidForeign(request)) return;
  if (!parts_.admission.isOpen(request)) return;
  if (wanted.start.undecided) return parts_.admission.refuse(request, "log: cannot be asked now what the channel is");
  if (request.head.method == http::Method::Head && !wanted.tapped.poll) {
    return request.connection.respond(200, server::kStreamType, "", server::kStreamLines);
  }
  if (!wanted.protocol) wanted.rights = rightsOf(decision, wanted.channels);
  open(request, std::move(wanted), decision);
}

/// Restricted events are for clients whose credentials give them the channel, and not for those whom everybody's rights
/// let in.
std::shared_ptr<const ChannelSet> SubscribeHandler::rightsOf(const Decision& decision,
                                                             const std::vector<std::string>& channels) const {
  if (decision.anonymous) return nullptr;
  const auto asked_for = askedFor(channels);
  const auto closed = parts_.authorizer.closed(asked_for);
  std::vector<std::string> readable;
  for (std::size_t i = 0; i < channels.size(); ++i) {
    if (std::ranges::find(closed, asked_for[i]) != closed.end()) readable.push_back(channels[i]);
  }
  return readable.empty() ? nullptr : std::make_shared<const channel::Selection>(readable);
}

void SubscribeHandler::open(const Request& request, Wanted&& wanted, const Decision& decision) {
  const auto joined = wanted.presence ? parts_.streamer.join(withPresence(parts_.presence, wanted.channels))
                                      : parts_.streamer.join(wanted.channels);
  if (!parts_.admission.hasRoom(request, joined)) return parts_.streamer.abandon(joined);
  auto found = wanted.tapped.since.empty()
                   ? parts_.starts.find(joined, request.client, wanted.start, wanted.rights.get())
                   : startSince(wanted.tapped.since);
  if (const auto* question = std::get_if<StartFinder::Question>(&found)) {
    parts_.streamer.abandon(joined);
    return ask(request, wanted, decision, *question);
  }
  if (std::holds_alternative<StartFinder::Nothing>(found)) {
    parts_.streamer.abandon(joined);
    return request.connection.respond(204, "", "", server::kStreamLines);
  }
  if (!parts_.admission.enter(request, joined, decision, wanted.start.resumes())) {
    return parts_.streamer.abandon(joined);
  }
  begin(request, std::move(wanted), decision, joined, std::get<stream::Start>(std::move(found)));
}

void SubscribeHandler::ask(const Request& request, const Wanted& wanted, const Decision& decision,
                           const StartFinder::Question& question) {
  const auto ticket = parts_.waiting.keep(request);
  auto next = [this, ticket, wanted, decision](resume::Wish start) {
    parts_.waiting.goOn(ticket, [&](const Request& asked) {
      auto again = wanted;
      again.start = std::move(start);
      if (parts_.authorizer.isOutdated(decision, ticket)) return authorize(asked, std::move(again));
      check(asked, std::move(again), decision);
    });
  };
  parts_.starts.ask(question, wanted.channels, wanted.start, std::move(next));
}

void SubscribeHandler::begin(const Request& request, Wanted&& wanted, const Decision& decision,
                             const stream::Joined& joined, stream::Start&& start) {
  auto& connection = request.connection;
  parts_.errors.logHidden(connection, request.head, 200);
  const auto doubt = wanted.protocol ? std::string() : doubtOn(wanted.channels, parts_.channels);
  parts_.errors.log(request, 200, doubt);
  if (start.shown_id.empty()) start.shown_id = parts_.streamer.positionText(start.after.value_or(joined.head));
  const auto& [tap, poll, life, type, since] = wanted.tapped;
  poll ? poll->keep(request) : connection.addHeaders(headOf(wanted.protocol.get(), start));
  const bool gzip = parts_.streamer.settings().gzip && !tap && offerGzip(request);
  // What is taken from the request comes before `beginStream`: its bytes are the connection's, which ends there.
  const auto kind = wanted.protocol ? stream::ClientKind::EventsOnly
                    : poll          ? stream::ClientKind::KeepsId
                                    : clientKind(request.head);
  std::string client(request.client);
  auto upstream = poll ? server::Upstream{{}, poll.get(), false, {}}
                       : connection.beginStream(type.empty() ? server::kStreamType : type);
  auto opening = openingOf(decision, std::move(upstream), parts_.loop.now());
  opening.tap = tap;
  opening.life = life;
  opening.kind = kind;
  opening.gzip = gzip;
  opening.client = std::move(client);
  if (!tap) opening.present = presentIn(parts_.presence, wanted.channels);
  if (wanted.protocol) {
    opening.present.insert(opening.present.end(), wanted.protocol->present.begin(), wanted.protocol->present.end());
  }
  // An empty line behind it would be an event to some clients.
  if (!doubt.empty()) opening.greeting = ": " + doubt + "\n";
  if (wanted.presence) opening.greeting += listsOf(parts_.presence, wanted.channels, wanted.names);
  if (!tap && (wanted.names || wanted.identities)) {
    const auto named = wanted.names ? std::make_shared<const channel::Selection>(wanted.channels) : nullptr;
    opening.naming = std::make_unique<stream::Naming>(stream::Naming{named, wanted.identities});
  }
  opening.channels = std::move(wanted.channels);
  opening.rights = std::move(wanted.rights);
  parts_.streamer.open(std::move(opening), joined, std::move(start));
}

}  // namespace sse::api
