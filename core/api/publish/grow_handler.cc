#include "api/publish/grow_handler.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <nlohmann/json.hpp>

#include "access/forwarded.h"
#include "api/http_status.h"
#include "api/ignored_parameters.h"
#include "api/json_text.h"
#include "api/publish/run_name.h"
#include "api/publish/upload.h"
#include "base/clock.h"
#include "base/utf8.h"
#include "channel/idempotency.h"
#include "channel/position.h"
#include "http/uri.h"
#include "sse/units.h"

namespace sse::api {
namespace {

constexpr Duration kWriterTick{100};
constexpr std::size_t kLongestShownName = 128;  ///< in bytes; the relay limits a mark to 1,024 bytes
constexpr const char* kNotBegun = "channel: it has no run to end; start a run with PUT";

/// Returns a nonzero hash of the request's Idempotency-Key, channel and publisher, or 0 if the request has no key.
std::uint64_t keyOf(const Request& request, const Decision& publisher) {
  const auto key = request.head.header("Idempotency-Key");
  if (key.empty()) return 0;
  std::uint64_t number = 0;
  std::memcpy(&number, channel::idempotencyKey(request.channel, publisher.identity, key, {}).data(), sizeof number);
  return number | 1U;
}

/// Parses the query parameter `name`, if present, into `ms`. It must be a duration between 1 second and `most`.
Result<void> readTime(std::string_view query, const std::string& name, const char* most, std::uint32_t& ms) {
  const auto given = http::param(query, name);
  if (!given) return given.error();
  const auto& text = *given;
  if (!text) return {};
  const auto time = parseDuration(*text).value_or(0);
  if (time < 1000 || time > parseDuration(most)) return invalid(name + ": expected a duration from 1s to " + most);
  ms = static_cast<std::uint32_t>(time);
  return {};
}

Result<void> readWriterQuery(std::string_view query, publish::Writer::Config& config) {
  using enum publish::Writer::AtBodyEnd;
  const auto renews = http::flag(query, "new");
  if (!renews) return renews.error();
  config.renews = *renews;
  // An invalid `resume` is reported as an ignored parameter instead of an error, because earlier releases accept it.
  const auto resumes = http::flag(query, "resume");
  config.resumes = resumes && *resumes;
  const auto ends = http::param(query, "end");
  const auto end = ends ? ends->value_or("true") : "";
  if (end != "true" && end != "false" && end != "pause") return invalid("end: expected true, false or pause");
  if (end != "true") config.at_body_end = end == "pause" ? Pause : KeepRunOpen;
  if (auto good = readTime(query, "writer_timeout", "1h", config.timeout_ms); !good) return good.error();
  return readTime(query, "ttl", "1d", config.ttl_ms);
}

/// Reads the request's headers into `config`. Call it after `readWriterQuery`, because `end=pause` requires a key.
Result<void> readWriterHeaders(const Request& request, const Decision& publisher, publish::Writer::Config& config) {
  const auto kind = bodyKindOf(request.head.header("Content-Type"));
  if (!kind) return kind.error();
  config.kind = *kind;
  config.key = keyOf(request, publisher);
  if (config.pauses() && config.key == 0) {
    return invalid("Idempotency-Key: required with end=pause; send the same key in each request of the run");
  }
  const auto offset = request.head.header("Upload-Offset");
  const auto from = offset.empty() ? 0 : parseNumber<std::uint64_t>(offset);
  if (!from || (*from > 0 && config.key == 0)) {
    return invalid("Upload-Offset: expected a number of bytes, together with an Idempotency-Key header");
  }
  config.from = *from;
  return {};
}

channel::Ending endingNamed(std::string_view name) {
  using enum channel::Ending;
  for (const auto ending : {Done, Lost, Stopped}) {
    if (name == nameOf(ending)) return ending;
  }
  return name == "true" ? Done : None;
}

std::string truncatedDetail(std::string_view text) {
  constexpr std::size_t kLongestDetail = 512;
  text = text.substr(0, kLongestDetail);
  while (!base::validUtf8(text)) text.remove_suffix(1);
  return std::string(text);
}

/// The `detail` parameter explains why a run has failed. It is truncated, or dropped if it does not pass the filters.
/// It never makes the request fail, because ending the run matters more than explaining why.
publish::EndRequest endRequestOf(const Request& request, const Decision& publisher, channel::Ending ending,
                                 const publish::Filters& filters) {
  const auto given = http::param(request.head.query, "detail");
  auto detail = given && ending == channel::Ending::Lost ? truncatedDetail(given->value_or("")) : "";
  if (!filters.empty() && !detail.empty()) {
    const auto changes = filters.check({.type = FilterEvent::Type::RunEnding,
                                        .channels = {&request.channel, 1},
                                        .data = detail,
                                        .identity = publisher.identity});
    detail = changes ? truncatedDetail(changes->data.value_or(detail)) : "";
  }
  return {ending, keyOf(request, publisher), std::move(detail)};
}

/// Returns the JSON object that describes a writer. It is stored in the writer's first mark.
std::string aboutWriter(std::string_view node, std::string_view address, std::string_view identity,
                        const Result<std::string>& run, bool pauses) {
  nlohmann::json about{{"node", node.substr(0, kLongestShownName)},
                       {"address", address.substr(0, kLongestShownName / 2)},
                       {"identity", identity.substr(0, kLongestShownName)}};
  if (jsonText(about).size() > 4 * kLongestShownName) about.clear();
  if (run && !run->empty()) about["run"] = *run;
  if (pauses) about["pauses"] = true;
  return jsonText(about);
}

/// Returns the value of the Writer-State header. Behind some proxies, a writer learns of a rejection only by polling.
std::string_view writerStateOf(const channel::ChannelState& found, std::uint64_t key, std::int64_t now_us) {
  const auto& run = found.run;
  const auto* body = run.find(key);
  if (body == nullptr) return "away";
  if (body->complete) return "done";
  if (run.endingFor(key) != channel::Ending::None) return nameOf(run.endingFor(key));
  // A live writer appends a mark in every third of its timeout. If that mark is overdue, its node may have crashed.
  const bool is_silent = (now_us - found.active_us) / 1000 > run.timeout_ms / 3 + 3 * kWriterTick.count();
  return run.state == channel::Run::Writer::Here && !is_silent ? "connected" : "away";
}

/// Returns the Idempotency-Key hash of the request that ended the run. `end` must carry a WriterMark, not an EditMark.
std::uint64_t keyOfEnd(const channel::Entry& end) {
  return std::get<channel::WriterMark>(channel::parseMark(end.idempotency())).key;
}

/// Returns true if a POST carries an event. An empty body is an event only if it is sent as text/plain.
bool hasEvent(const Request& request) {
  return !request.body.empty() || http::mediaType(request.head.header("Content-Type")) == http::MediaType::Text;
}

/// Sends one response for the final event and the End. If either was rejected, it reports the first error.
void answerEnd(server::Exchange& connection, const BatchReply& batch) {
  const auto refused = std::ranges::find_if(batch.lines, [](const auto& line) { return line.status != 0; });
  if (refused == batch.lines.end()) {
    const auto& id = batch.lines.back().id;
    if (batch.ignored.empty()) return connection.respondId(id);
    return connection.respond(200, "application/json", jsonText({{"id", id}, {"ignored", batch.ignored}}));
  }
  if (refused->status == 503) return connection.retryLater(503, refused->detail);
  connection.problem({refused->status, refused->code}, refused->detail);
}

}  // namespace

void GrowHandler::grow(const Request& request) {
  if (!parts_.publishes.mayBegin(request)) return;
  if (parts_.node.transport.log && !parts_.node.transport.marks) {
    return parts_.errors.problem(request, 501, "method: this node's transport does not support runs; use POST");
  }
  parts_.authorizer.authorize(request, {Action::Publish, {&request.channel, 1}},
                              [this](const Request& asked, const Decision& publisher) { start(asked, publisher); });
}

void GrowHandler::start(const Request& request, const Decision& publisher) {
  auto& node = parts_.node;
  if (node.state.load(std::memory_order_acquire) >= publish::NodeState::Closing) {
    return parts_.errors.retryLater(request, 503, "node: draining; send the request to another node", "1");
  }
  if (!request.connection.admitPublisher()) {
    return parts_.errors.retryLater(request, 503, "connections: the node is too full for another upload; retry later");
  }
  if (node.journal->values() != nullptr && parts_.appender.checkLatest(request.channel)) {
    return parts_.errors.problem(
        request, 400, "latest: a channel that keeps a current value cannot have a run; publish its value with POST");
  }
  publish::Writer::Config config{.channel = std::string(request.channel)};
  if (const auto read = readWriterQuery(request.head.query, config); !read) {
    return parts_.errors.problem(request, http::kInvalidParameter, read.error().text);
  }
  if (const auto read = readWriterHeaders(request, publisher, config); !read) {
    return parts_.errors.problem(request, problemCodeOf(read.error()), read.error().text);
  }
  const auto address = access::clientAddress(request.head, request.connection.origin().address, node.trusted_proxies);
  config.max_bytes = server_->settings().body;
  // The request itself counts as an event, because it stores marks even if its body is empty.
  auto charge = parts_.publishes.chargeFor(request, publisher);
  if (charge && !parts_.publishes.pays(request, *charge, 1)) return;
  if (charge && config.kind == publish::BodyCutter::Kind::Text) {
    config.max_bytes = std::min(config.max_bytes, charge->maxText());
  }
  if (const auto& filters = parts_.appender.shared().filters; !filters.empty()) {
    // Filters check the start too, because even a run without events takes over its channel, and its end closes the
    // streams of all subscribers.
    const auto accepted = filters.check({.type = FilterEvent::Type::RunStart,
                                         .channels = {&request.channel, 1},
                                         .identity = publisher.identity,
                                         .may_rewrite = false});
    if (!accepted) return parts_.publishes.rejectFiltered(request, accepted.error());
    config.identity = publisher.identity;
  }
  auto rate_name = parts_.publishes.nameOf(request, publisher);
  auto place = enterQuota(request, rate_name, charge.get());
  if (place == nullptr) return;
  config.about =
      aboutWriter(node.info->name, address, publisher.identity, runNameIn(request.head.query), config.pauses());
  auto upload = std::make_unique<Upload>(Upload::Parts{node, *server_, parts_.loop}, request.connection.hold(),
                                         config.channel, std::move(rate_name), std::move(place), std::move(charge));
  Upload& client = *upload;
  const auto writer = std::make_shared<publish::Writer>(parts_.appender, std::move(config), std::move(upload));
  client.attach(*writer, ignoredByWriter(request.head.query));
  writers_.push_back({writer, publisher.expires, publisher.credential});
  node.counters->writers.add(1);
  if (writers_.size() == 1) ticker_ = parts_.loop.after(kWriterTick, [this] { tick(); });
  writer->begin();
}

std::unique_ptr<access::WriterQuota::Place> GrowHandler::enterQuota(const Request& request, const std::string& name,
                                                                    const UserCharge* charge) const {
  auto place = parts_.node.writer_quota.enter(name, charge != nullptr ? charge->burst() : SIZE_MAX);
  if (place != nullptr) return place;
  parts_.node.counters->limited_writers.add();
  const std::string limit =
      charge != nullptr ? "limits.user_burst or limits.writers_per_identity" : "limits.writers_per_identity";
  parts_.errors.retryLater(request, 429, "writers: " + limit + " is reached; finish another PUT request first");
  return nullptr;
}

void GrowHandler::tick() {
  const auto now = std::chrono::system_clock::now();
  for (const auto& [writer, expires, credential] : writers_) {
    if (expires && *expires <= now) {
      writer->abort(Error{Code::Unauthenticated,
                          "credentials: expired; resume with new credentials and the same Idempotency-Key"});
    }
    writer->tick();
  }
  const auto over = std::erase_if(writers_, [](const Writing& each) { return each.writer->isOver(); });
  parts_.node.counters->writers.add(-static_cast<std::int64_t>(over));
  if (!writers_.empty()) ticker_ = parts_.loop.after(kWriterTick, [this] { tick(); });
}

void GrowHandler::revoke(const stream::RevokedCredentials& credentials) {
  for (const auto& [writer, expires, credential] : writers_) {
    if (!credentials.contains(credential)) continue;
    writer->abort(
        Error{Code::Unauthenticated, "credentials: revoked; resume with new credentials and the same Idempotency-Key"});
  }
}

void GrowHandler::drain() {
  for (const auto& each : writers_) {
    each.writer->abort(
        Error{Code::Unavailable, "node: draining; resume on another node with the same Idempotency-Key"});
  }
}

std::function<void(bool)> GrowHandler::later(const Request& request, const Next& next) {
  return [this, next, ticket = parts_.waiting.keep(request)](bool known) {
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      known ? next(kept) : parts_.errors.retryLater(kept, 503, publish::kLogAway);
    });
  };
}

void GrowHandler::whenKnown(const Request& request, const NextWithState& next, int recoveries) {
  const auto found = parts_.node.journal->runs().state(request.channel);
  if (!found.unknown) return next(request, found);
  if (recoveries == publish::kMaxRecoveries) return parts_.errors.retryLater(request, 503, publish::kEvictedRepeatedly);
  const auto again = [this, next, recoveries](const Request& kept) { whenKnown(kept, next, recoveries + 1); };
  parts_.appender.recover(std::string(request.channel), later(request, again));
}

void GrowHandler::answerOffset(const Request& request) {
  if (!parts_.publishes.mayBegin(request)) return;
  const auto authorized = [this](const Request& asked, const Decision& publisher) {
    whenKnown(asked, [this, key = keyOf(asked, publisher)](const Request& kept, const channel::ChannelState& found) {
      writeOffset(kept, found, key);
    });
  };
  parts_.authorizer.authorize(request, {Action::Publish, {&request.channel, 1}}, authorized);
}

void GrowHandler::writeOffset(const Request& request, const channel::ChannelState& found, std::uint64_t key) const {
  const auto& run = found.run;
  if (!run.begun()) return parts_.errors.problem(request, 404, "channel: it has no run");
  const auto* body = run.find(key);
  const auto offset = std::to_string(body != nullptr ? body->bytes : 0);
  const std::array<http::Header, 5> lines{
      {{"Upload-Offset", offset},
       {"Upload-Complete", body != nullptr && body->complete ? "?1" : "?0"},
       {"Writer-State", writerStateOf(found, key, base::microseconds(parts_.loop.now()))},
       {"Access-Control-Expose-Headers", "Upload-Offset, Upload-Complete, Writer-State"},
       {"Cache-Control", "no-store"}}};
  request.connection.respond(204, "", "", lines);
}

bool GrowHandler::end(const Request& request) {
  const auto given = http::param(request.head.query, "end");
  const auto end = given ? given->value_or("false") : "false";
  if (end == "false") return false;
  const auto ending = endingNamed(end);
  const bool may_lag = ending != channel::Ending::None && parts_.appender.shared().hasLog();
  // If there is no run, a request with a body is an ordinary publish. Deciding that before authorization is safe,
  // because it needs the `publish` permission either way. A request without a body is always handled here, so that the
  // permission it needs does not depend on the channel's state.
  const auto found = parts_.node.journal->runs().state(request.channel);
  if (!request.body.empty() && !found.run.begun() && !found.unknown && !may_lag) return false;
  parts_.publisher.flush();
  if (!parts_.publishes.mayBegin(request)) return true;
  // With `end=lost`, subscribers see the text of the `detail` parameter, so the `end` permission is not enough.
  const auto action = request.body.empty() && ending != channel::Ending::Lost ? Action::End : Action::Publish;
  parts_.authorizer.authorize(
      request, {action, {&request.channel, 1}}, [this, ending](const Request& asked, const Decision& publisher) {
        whenKnown(asked, [this, ending, publisher](const Request& kept, const channel::ChannelState& state) {
          endWhenCurrent(kept, state, publisher, ending);
        });
      });
  return true;
}

/// Catches up with the event log or the peers before ending the run, because another node may have just started the run
/// or added a body to it.
void GrowHandler::endWhenCurrent(const Request& request, const channel::ChannelState& found, const Decision& publisher,
                                 channel::Ending ending) {
  const bool waits =
      parts_.appender.shared().hasLog() || (ending == channel::Ending::Done && parts_.appender.hasPeers());
  if (!waits) return appendEnd(request, found, publisher, ending);
  const auto append = [this, ending, publisher](const Request& kept, const channel::ChannelState& current) {
    appendEnd(kept, current, publisher, ending);
  };
  auto go_on = later(request, [this, append](const Request& kept) { whenKnown(kept, append); });
  // If catching up fails but this node knows that the run is open, append the End anyway. It then waits for the
  // unavailable event log, as any publish does.
  parts_.appender.catchUp([growing = found.run.growing(), go_on](bool current) { go_on(current || growing); },
                          publish::kDoneTimeout);
}

void GrowHandler::endEarly(const Request& request, const Decision& publisher, std::string run,
                           publish::EndRequest end_request) {
  const bool is_bad = end_request.ending == channel::Ending::Stopped || end_request.ending == channel::Ending::Lost;
  if (!is_bad || !request.body.empty())
    return parts_.errors.problem(request, 409, "run: the channel has no run with this name");
  if (parts_.node.state.load(std::memory_order_acquire) >= publish::NodeState::Draining) {
    return parts_.errors.retryLater(request, 503,
                                    "node: draining, so it cannot wait for the run; retry on another node", "1");
  }
  auto place = enterQuota(request, parts_.publishes.nameOf(request, publisher));
  if (place == nullptr) return;
  early_ends_.add({std::string(request.channel), std::move(run), std::move(end_request), std::move(place)});
  request.connection.respond(202, "application/json", R"({"waiting":true})");
}

void GrowHandler::appendEnd(const Request& request, const channel::ChannelState& found, const Decision& publisher,
                            channel::Ending ending) {
  if (!parts_.publishes.mayBegin(request)) return;
  const auto& run = found.run;
  const auto& filters = parts_.appender.shared().filters;
  const auto name = runNameIn(request.head.query);
  const bool may_wait = name && !name->empty() && request.body.empty();
  if (!run.begun() && hasEvent(request) && !may_wait) return parts_.publishes.publish(request);
  if (!name) return parts_.errors.problem(request, http::kInvalidParameter, name.error().text);
  if (!name->empty() && !isNamed(run, *name)) {
    return endEarly(request, publisher, *name, endRequestOf(request, publisher, ending, filters));
  }
  if (!run.begun()) return parts_.errors.problem(request, 409, kNotBegun);
  if (run.edited)
    return parts_.errors.problem(request, 409,
                                 "channel: it is managed by a protocol plugin; end it through that protocol's API");
  if (ending == channel::Ending::None)
    return parts_.errors.problem(request, http::kInvalidParameter,
                                 "end: expected true, stopped or lost; for end=pause, use PUT");
  if (run.ended()) {
    const auto key = keyOf(request, publisher);
    const bool same = request.body.empty() || (key != 0 && keyOfEnd(*run.end) == key);
    if (same && ending == run.shownEnding()) return confirmEnd(request, run.last_id);
    auto problem = nlohmann::json::parse(http::problemJson(http::kRunEnded, "channel: it has ended"));
    problem["ended"] = nameOf(run.shownEnding());
    return request.connection.respond(409, http::kProblemType, jsonText(problem));
  }
  const auto end_request = endRequestOf(request, publisher, ending, filters);
  const auto end = publish::endOf(parts_.appender.shared(), request.channel, found, end_request);
  request.body.empty() ? appendAndRespond(request, {end}) : appendLastEvent(request, publisher, end);
}

void GrowHandler::confirmEnd(const Request& request, const Identity& end) {
  const auto respond =
      later(request, [end](const Request& kept) { kept.connection.respondId(channel::identityText(end)); });
  parts_.loop.post([this, end, respond] { parts_.appender.waitBriefly(end, [respond] { respond(true); }); });
}

void GrowHandler::appendLastEvent(const Request& request, const Decision& publisher, const channel::EntryRef& end) {
  const auto charge = parts_.publishes.chargeFor(request, publisher);
  if (charge && !parts_.publishes.pays(request, *charge, UserCharge::costOf(request.body.size()))) return;
  const auto type = request.head.header("Content-Type");
  auto event = parsePublish(http::mediaType(type), request.body, Sender::Client, http::charsetOf(type));
  if (!event)
    return parts_.errors.problem(request, problemCodeOf(event.error(), http::kInvalidBody), event.error().text);
  if (!parts_.publishes.underRate(request, publisher, 1)) return;
  const auto idempotency = idempotencyOf(request, publisher, request.channel, {}, request.body);
  event->more_channels.clear();
  const auto entry =
      makeEntry(*event, {EventKind::Channel, request.channel, {}, idempotency}, parts_.appender.shared().filters,
                {.identity = publisher.identity, .type = FilterEvent::Type::RunEvent});
  if (!entry) return parts_.publishes.rejectFiltered(request, entry.error(), rejectionHintOf(*event));
  if (charge && !parts_.publishes.pays(request, *charge, UserCharge::costOf(**entry))) return;
  if (idempotency.empty()) return appendAndRespond(request, {*entry, end});
  // Append the End only once the event is stored. The event may be rejected because of its idempotency key, and an
  // ended run would then look complete without its last event.
  const auto end_if_stored = [this, end](const channel::Submission& outcome, const Request& kept) {
    if (outcome.accepted()) return appendAndRespond(kept, {end});
    const auto error = publish::refusalOf(outcome);
    if (error.code == Code::Unavailable) return parts_.errors.retryLater(kept, 503, error.text);
    parts_.errors.problem(kept, problemCodeOf(error), error.text);
  };
  channel::Submission last{*entry};
  if (!parts_.appender.shared().hasLog()) {
    // Do not wait for peers here. The End follows the event, so waiting until they have the End covers both.
    parts_.appender.appendNow({&last, 1}, publish::Source::Post);
    return end_if_stored(last, request);
  }
  const auto ticket = parts_.waiting.keep(request);
  const auto on_stored = [this, ticket, end, end_if_stored](std::size_t /*index*/, const channel::Submission& outcome) {
    bool is_connected = false;
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      is_connected = true;
      end_if_stored(outcome, kept);
    });
    if (is_connected || !outcome.accepted()) return;
    // The client has disconnected, but its event is stored. End the run anyway, so the request is not half applied.
    parts_.appender.append({{end}}, publish::Source::Post, [](std::size_t, const channel::Submission&) {});
  };
  parts_.appender.append({last}, publish::Source::Post, on_stored);
}

void GrowHandler::appendAndRespond(const Request& request, const std::vector<channel::EntryRef>& entries) {
  const auto reply = std::make_shared<BatchReply>();
  reply->lines.resize(reply->open = entries.size());
  reply->ignored = ignoredByEnd(request.head.query);
  reply->respond = answerEnd;
  for (std::size_t i = 0; i < entries.size(); ++i) parts_.publisher.add(entries[i], request.connection, reply, i);
}

}  // namespace sse::api
