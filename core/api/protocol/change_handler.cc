#include "api/protocol/change_handler.h"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/admin/audit_log.h"
#include "api/json_text.h"
#include "api/protocol/edit_filter.h"
#include "api/protocol/readings.h"
#include "base/clock.h"
#include "base/name.h"
#include "base/tag.h"
#include "publish/edit.h"

namespace sse::api {
namespace {

constexpr const char* kNotAlone =
    "transport: this node has discovered another node, but its transport cannot order changes across nodes; use "
    "postgres, nats or redis";

/// How long a request must keep losing conflicts before it asks other requests to pause. It waits this long again after
/// each pause, so that the others can make progress.
constexpr Duration kLosing{250};
/// How long the log may reject an Edit of an unchanged channel as a duplicate before the request bypasses that check;
/// see publish::entryOfEdit.
constexpr Duration kBlocked{1000};
/// The longest delay before an Edit that the log has rejected as a duplicate is retried.
constexpr Duration kMaxEditBackoff{250};
/// Maximum number of failed Edits per request. A plugin that retried forever would block its loop.
constexpr int kMaxFailed = 8;

/// Prevents pages of other origins from loading the response, overriding the plugin's policy.
void forbidEmbedding(HeaderLines& headers) {
  constexpr const char* kPolicy = "Cross-Origin-Resource-Policy";
  std::erase_if(headers, [](const auto& line) { return sameWithoutCase(line.first, kPolicy); });
  headers.emplace_back(kPolicy, "same-origin");
  headers.emplace_back("X-Frame-Options", "SAMEORIGIN");
}

/// Returns the body of a plugin's problem document, and adds a default `code` field if the plugin has set none.
std::string withProblemCode(const Reply& reply, bool filtered) {
  const bool rejected = filtered && reply.status == http::kEventRejected.status;
  const auto code = rejected ? http::kEventRejected : http::ProblemCode(reply.status);
  auto problem = nlohmann::json::parse(reply.body, nullptr, false);
  if (!problem.is_object()) return http::problemJson(code, reply.body);
  if (problem.contains("code")) return reply.body;
  problem["code"] = code.name;
  return jsonText(problem);
}

bool reads(const Request& request) {
  return request.head.method == http::Method::Get || request.head.method == http::Method::Head;
}

bool waits(const Next& next) {
  const auto* reading = std::get_if<Reading>(&next);
  return reading != nullptr && reading->wait > Duration();
}

}  // namespace

/// State shared by all steps of one request.
struct ChangeHandler::Task {
  Clock::time_point until;
  Clock::time_point asks_at;   ///< earliest time at which the request may ask for a pause
  Decision decision = {};      ///< result of the latest permission check
  std::string recovered = {};  ///< the last channel whose state was loaded from the event log
  std::uint64_t seen = 0;      ///< journal position when the channel's state was last read
  int steps = 0;               ///< steps since the request last yielded
  bool is_private = false;     ///< pages of other origins must not embed the response
  int failed = 0;              ///< failed Edits, plus retries because the channel's state was evicted
  bool inspected = false;      ///< the request has read a channel's state, with permission
  bool current = false;        ///< the node has all events stored before the request arrived
  bool paused = false;         ///< the request has paused, or has asked others to pause
  bool counted = false;        ///< the request has been charged to the rate limits

  std::optional<std::uint64_t> preceding = {};  ///< number of the channel's newest Edit at the last attempt
  Clock::time_point preceding_since = {};       ///< when `preceding` last changed
  Duration backoff = {};                        ///< delay before the next attempt; reset when `preceding` changes
  bool blocked = false;                         ///< Edits have failed for kBlocked although `preceding` is unchanged

  std::shared_ptr<access::WriterQuota> bodies = {};  ///< shared because a task may outlive its handler
  std::unique_ptr<access::WriterQuota::Place> body = {};
  std::unique_ptr<EditFilter> filter = {};  ///< null if the node has no filters
};

ChangeHandler::ChangeHandler(const Parts& parts) : parts_(parts) {}

void respond(server::Exchange& connection, const Reply& reply, bool filtered) {
  std::vector<http::Header> headers;
  headers.reserve(reply.headers.size());
  for (const auto& [name, value] : reply.headers) headers.push_back({name, value});
  if (reply.status >= 400 && reply.type.starts_with(http::kProblemType)) {
    return connection.respond(reply.status, reply.type, withProblemCode(reply, filtered), headers);
  }
  connection.respond(reply.status, reply.type, reply.body, headers);
}

void ChangeHandler::answer(const Request& request, const Decision& caller, const std::function<Next()>& first) {
  if (parts_.node.state.load(std::memory_order_acquire) == publish::NodeState::Starting) {
    return parts_.errors.retryLater(request, 503, "node: starting");
  }
  const auto now = parts_.loop.now();
  const auto task = std::make_shared<Task>(Task{now + kLongestTry, now + kLosing});
  const auto& filters = parts_.appender.shared().filters;
  if (!filters.empty()) task->filter = std::make_unique<EditFilter>(filters, caller.identity);
  run(request, task, std::cref(first));
}

void ChangeHandler::run(const Request& request, const Shared& task, const std::function<Step()>& first) {
  try {
    auto step = first();
    while (step && std::holds_alternative<Change>(*step)) {
      if (task->failed > kMaxFailed)
        return parts_.errors.retryLater(request, 503, "channel: the change failed repeatedly; retry later");
      if (++task->steps > kUsualSteps && parts_.loop.scheduler().isLate()) {
        task->steps = 0;
        auto go_on = later(request, task, std::get<Change>(*std::move(step)));
        return long_requests_.post([go_on = std::move(go_on)] { go_on(true); });
      }
      step = inspect(request, task, std::get<Change>(*std::move(step)));
    }
    if (!step) return;
    if (std::holds_alternative<Edit>(*step))
      throw std::logic_error("the plugin returned an Edit outside of Change::decide");
    auto* reply = std::get_if<Reply>(&*step);
    if (task->is_private) forbidEmbedding(reply != nullptr ? reply->headers : std::get<Reading>(*step).head.headers);
    if (reply != nullptr) return respond(request.connection, *reply, task->filter && task->filter->hasRejected());
    read(request, task, std::get<Reading>(*std::move(step)));
  } catch (const std::exception& error) {
    parts_.node.log->write(Level::Error, "protocol-failed",
                           "a protocol plugin threw an exception while handling a request", {{"what", error.what()}});
    parts_.errors.problem(request, 500, "the protocol plugin failed");
  }
}

std::function<void(bool)> ChangeHandler::later(const Request& request, const Shared& task, Change change) {
  return [this, task, ticket = parts_.waiting.keep(request), change = std::move(change)](bool known) {
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (!known) return parts_.errors.retryLater(kept, 503, publish::kLogAway);
      if (reads(kept) && parts_.authorizer.isOutdated(task->decision, ticket)) {
        return parts_.errors.retryLater(kept, 503, "credentials: expired or revoked while the request waited");
      }
      run(kept, task, [&change] { return change; });
    });
  };
}

ChangeHandler::Step ChangeHandler::inspect(const Request& request, const Shared& task, Change&& change) {
  if (const auto named = base::checkName(change.channel); !named) {
    parts_.errors.problem(request, 400, "channel: " + named.error().text);
    return {};
  }
  if (change.rights.empty()) return decide(request, task, std::move(change));
  const std::string channel = change.channel;
  const std::string_view name = channel;
  const Access access{change.rights.back(), {&name, 1}};
  change.rights.pop_back();
  if (access.action == Action::Admin && request.head.method == http::Method::Delete) {
    AuditLog(*parts_.node.log, parts_.node.trusted_proxies).watch(AuditAction::DeleteChannel, request, channel);
  }
  auto authorized = [this, task, action = access.action, change = std::move(change)](const Request& asked,
                                                                                     const Decision& decision) mutable {
    if (action == Action::Admin && asked.head.method == http::Method::Delete) {
      const AuditLog audit(*parts_.node.log, parts_.node.trusted_proxies);
      audit.record(AuditAction::DeleteChannel, asked, decision, change.channel);
    }
    task->decision = decision;
    if (task->filter) task->filter->onAuthorized(action, change.channel, decision);
    task->is_private = task->is_private || isPrivate(asked, decision, change.channel);
    run(asked, task, [&change] { return std::move(change); });
  };
  parts_.authorizer.authorize(request, access, std::move(authorized));
  return {};
}

/// Returns true if the request reads a protected channel with credentials that a browser may have attached
/// automatically, and does not come from a listed CORS origin.
bool ChangeHandler::isPrivate(const Request& request, const Decision& decision, const std::string& channel) const {
  if (decision.anonymous || !reads(request) || !parts_.authorizer.isAmbient(request)) return false;
  return !parts_.node.cors.fromListed(request.head) && !parts_.authorizer.closed({channel}).empty();
}

/// The connection limit does not bound the memory of waiting bodies, because a client can disconnect and send another
/// request.
bool ChangeHandler::holdBody(const Request& request, Task& task) const {
  constexpr std::size_t kBesideBody = 1 << 10;
  if (task.body || request.body.empty() || !parts_.appender.shared().hasLog()) return true;
  task.bodies = parts_.node.edit_quota;
  task.body = task.bodies->enter(parts_.publishes.nameOf(request, task.decision));
  return task.body->resize(request.body.size() + kBesideBody);
}

ChangeHandler::Step ChangeHandler::decide(const Request& request, const Shared& task, Change&& change) {
  auto& node = parts_.node;
  if (!holdBody(request, *task)) {
    node.counters->limited_batches.add();
    parts_.errors.retryLater(request, 503,
                             "body: too many writes are waiting for storage, so this one was not stored; retry later");
    return {};
  }
  const auto& runs = node.journal->runs();
  const auto state = runs.state(change.channel);
  const auto name = change.channel;
  if (state.unknown) {
    // The state must be loaded from the event log, and may be evicted again before the request resumes. Count each
    // repeated load as a failure, to bound the retries.
    if (std::exchange(task->recovered, name) == name) ++task->failed;
    parts_.appender.recover(name, later(request, task, std::move(change)));
    return {};
  }
  const auto& run = state.run;
  const bool exists = run.begun() && !state.isTaken();
  task->inspected = true;
  task->seen = node.journal->names().positionOf(state.head).value_or(0);
  const auto is_skipped = [&](std::uint64_t number) {
    return node.journal->history().isSkipped({state.head.origin, number}) ||
           runs.holeCovering(node.journal->names().base() + number);
  };
  bool is_outdated = false;
  const auto value_of = [&](std::string_view key) {
    auto value = runs.value(name, key, state);
    is_outdated = is_outdated || !value;
    return std::move(value).value_or(std::string());
  };
  auto next =
      change.decide({exists, state.isTaken(), exists && run.ended(), state.first_edit, state.newest_edited_event,
                     state.head.origin, node.transport.max_age, value_of, state.log_loss, is_skipped});
  if (is_outdated) {
    // Another thread evicted or replaced the channel while the plugin was reading it, so the plugin decides again.
    ++task->failed;
    return std::move(change);
  }
  // Wait even if the plugin rejected the request, because it may become valid after the Edit that is in flight.
  const auto busy = busy_.find(name);
  if (busy != busy_.end() && (!reads(request) || std::holds_alternative<Edit>(next))) {
    busy->second.push_back(later(request, task, std::move(change)));
    return {};
  }
  if (auto* wanted = std::get_if<Edit>(&next)) {
    const Duration rest((state.pause_us - base::microseconds(parts_.loop.now())) / 1000);
    if (rest <= Duration() || task->paused) return edit(request, task, std::move(change), std::move(*wanted), state);
    pause(request, task, std::move(change), rest);
    return {};
  }
  if (task->current || !parts_.appender.shared().hasLog() || node.transport.one_node || waits(next)) return next;
  task->current = true;
  parts_.appender.catchUp(later(request, task, std::move(change)));
  return {};
}

void ChangeHandler::pause(const Request& request, const Shared& task, Change change, Duration time) {
  task->paused = true;
  delay(task, time, [go_on = later(request, task, std::move(change))] { go_on(true); });
}

void ChangeHandler::delay(const Shared& task, Duration time, std::function<void()> then) {
  paused_[task.get()] = parts_.loop.after(time, [this, task, then = std::move(then)] {
    parts_.loop.post(then);
    paused_.erase(task.get());
  });
}

/// The pause lasts several round trips, because it must cover the request's next two attempts. The first of them is
/// sent before the other requests pause, so it still competes with one more of their Edits.
void ChangeHandler::askForPause(Task& task, const std::string& channel, Clock::duration trip) const {
  const auto now = parts_.loop.now();
  if (now < task.asks_at) return;
  const auto time = std::clamp(std::chrono::ceil<Duration>(4 * trip), Duration(20), Duration(1000));
  task.asks_at = now + time + kLosing;
  task.paused = true;
  const channel::PauseMark pause{static_cast<std::uint32_t>(time.count()), base::randomNumber()};
  parts_.appender.append({{channel::entryOf(channel, pause)}}, publish::Source::Edit, [](std::size_t, const auto&) {});
}

ChangeHandler::Step ChangeHandler::edit(const Request& request, const Shared& task, Change&& change, Edit&& edit,
                                        const channel::ChannelState& state) {
  auto& node = parts_.node;
  if (std::exchange(task->preceding, state.newest_edit) != state.newest_edit) {
    task->preceding_since = parts_.loop.now();
    task->blocked = false;
    task->backoff = {};
  }
  ++task->failed;  // undone by `edited` after a success or a conflict that is retried
  auto entry = publish::entryOfEdit(parts_.appender.shared(), change.channel, edit, state, task->blocked);
  if (!entry) return edit.then(entry.error());
  if (!node.accepts_edits.load(std::memory_order_relaxed)) return edit.then(Error{Code::Unavailable, kNotAlone});
  if (const auto open = parts_.appender.check(publish::Source::Edit); !open) return edit.then(open.error());
  if (const auto headroom = checkHeadroom(request, *task, change.channel, edit, state); !headroom)
    return edit.then(headroom.error());
  if ((edit.data || edit.makes) && !std::exchange(task->counted, true)) {
    const auto& publishes = parts_.publishes;
    const auto charge = publishes.chargeFor(request, task->decision);
    if (charge && !publishes.pays(request, *charge, UserCharge::costOf(**entry))) return {};
    const bool passes = edit.data ? publishes.takes(request, task->decision, change.channel)
                                  : publishes.underRate(request, task->decision, 1);
    if (!passes) return {};
  }
  if (task->filter) {
    if (const auto accepted = task->filter->check(change.channel, edit); !accepted) {
      node.counters->refused.add();
      return edit.then(accepted.error());
    }
  }
  request.connection.admitPublisher();
  if (!parts_.appender.isImmediate(publish::Source::Edit)) {
    awaitEdit(request, task, std::move(change), std::move(edit), *std::move(entry));
    return {};
  }
  channel::Submission submission{*std::move(entry)};
  parts_.appender.appendNow({&submission, 1}, publish::Source::Edit);
  return edited(task, change, edit, submission);
}

/// Checks the limits on stored state. They never prevent an Edit from ending or erasing an existing channel.
Result<void> ChangeHandler::checkHeadroom(const Request& request, const Task& task, std::string_view channel,
                                          const Edit& edit, const channel::ChannelState& state) const {
  const auto& runs = parts_.node.journal->runs();
  const bool is_full = !edit.makes && state.value_bytes > std::min(edit.allowance, Edit::kMostAllowance);
  if (edit.erases || (!is_full && state.headroom == channel::Headroom::Plenty)) return {};
  const auto is_new = [&](const auto& each) {
    return !each.second.empty() && runs.value(channel, each.first, state).value_or(std::string()).empty();
  };
  if (!edit.makes && (edit.ends || std::ranges::none_of(edit.values, is_new))) return {};
  const bool may_ask = !is_full && state.headroom == channel::Headroom::Reserve;
  if (may_ask && parts_.node.state_reserve.admit(parts_.publishes.nameOf(request, task.decision), parts_.loop.now())) {
    return {};
  }
  auto& counters = *parts_.node.counters;
  if (!is_full) return publish::rejectNewRun(state.headroom, counters);
  counters.limited_values.add();
  return Error{Code::LimitReached,
               "channel: the limit for state stored with this channel, such as producers, is reached"};
}

void ChangeHandler::awaitEdit(const Request& request, const Shared& task, Change&& change, Edit&& edit,
                              channel::EntryRef entry) {
  busy_.try_emplace(change.channel);
  edit.data.reset();
  auto name = change.channel;
  auto finish = [this, task, ticket = parts_.waiting.keep(request), change = std::move(change), edit = std::move(edit)](
                    const channel::Submission& outcome, Clock::duration trip) {
    auto queue = busy_.extract(change.channel);
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (publish::cameSecond(outcome)) askForPause(*task, change.channel, trip);
      run(kept, task, [&] { return edited(task, change, edit, outcome); });
    });
    const bool log_away = outcome.problem && outcome.problem->code == Code::Unavailable;
    if (!log_away) return resumeWaiting(change.channel, std::move(queue.mapped()));
    // Fail all queued requests now. Otherwise, each in turn would wait just as long for the unavailable log.
    for (const auto& go_on : queue.mapped()) go_on(false);
  };
  auto done = [this, task, name = std::move(name), finish = std::move(finish), sent = parts_.loop.now()](
                  std::size_t /*index*/, const channel::Submission& outcome) {
    const auto trip = parts_.loop.now() - sent;
    if (!publish::cameSecond(outcome)) return finish(outcome, trip);
    backOff(task, name, [finish, outcome, trip] { finish(outcome, trip); });
  };
  parts_.appender.append({{std::move(entry)}}, publish::Source::Edit, std::move(done));
}

void ChangeHandler::backOff(const Shared& task, const std::string& channel, std::function<void()> then) {
  if (task->preceding != parts_.node.journal->runs().state(channel).newest_edit) return then();
  // The Edit has lost a conflict, yet the channel is unchanged. Either the competing Edit has not reached this node, or
  // the nodes rejected it because the log had lost its predecessor. In the second case, the log keeps treating Edits
  // with the same EditMark::count as duplicates. Catch up to rule out the first case before bypassing that check.
  if (!task->blocked && parts_.loop.now() - task->preceding_since >= kBlocked) {
    return parts_.appender.catchUp([this, task, then = std::move(then)](bool current) {
      task->blocked = current;
      current ? then() : delay(task, kMaxEditBackoff, then);
    });
  }
  task->backoff = std::clamp(2 * task->backoff, Duration(1), kMaxEditBackoff);
  delay(task, task->backoff, std::move(then));
}

/// Resumes the requests in order until one has an Edit in flight. The remaining requests then wait for that Edit.
void ChangeHandler::resumeWaiting(const std::string& channel, std::list<std::function<void(bool)>> waiting) {
  for (; !waiting.empty(); waiting.pop_front()) {
    if (const auto busy = busy_.find(channel); busy != busy_.end()) {
      busy->second.splice(busy->second.end(), waiting);
      return;
    }
    waiting.front()(true);
  }
}

ChangeHandler::Step ChangeHandler::edited(const Shared& task, const Change& change, const Edit& edit,
                                          const channel::Submission& outcome) const {
  using Outcome = channel::Submission::Outcome;
  auto& counters = *parts_.node.counters;
  if (outcome.outcome == Outcome::Appended) {
    task->current = true;
    --task->failed;
    return edit.then(outcome.identity.number);
  }
  const bool second = publish::cameSecond(outcome);
  if (second && parts_.loop.now() < task->until) {
    counters.edits_again.add();
    --task->failed;
    return change;
  }
  counters.refused.add();
  if (second)
    return edit.then(
        Error{Code::Unavailable, "channel: the change conflicted with concurrent changes for 10 s; retry later"});
  return edit.then(publish::refusalOf(outcome));
}

void ChangeHandler::read(const Request& request, const Shared& task, Reading reading) {
  if (!task->inspected) throw std::logic_error("the plugin returned a Reading outside of Change::decide");
  if (reading.stretches.empty()) throw std::logic_error("the plugin returned a Reading with no stretches");
  if (reading.bare && request.connection.framing().minor == 0) {
    return run(request, task, [&reading] { return reading.then({}); });
  }
  stream::StreamOptions options;
  SubscribeHandler::Tapped tapped;
  std::vector<std::string> channels;
  const auto base = parts_.node.journal->names().base();
  for (const auto& [channel, after, last] : reading.stretches) {
    channels.push_back(channel);
    // The channel has no event between `last` and `task->seen`, so a reader that has `last` can skip that range.
    tapped.since.push_back(after >= last ? std::max(base + after, task->seen) : base + after);
  }
  auto stream = std::make_shared<Subscription>(Subscription{std::move(channels)});
  stream->judged = true;
  const Snapshot seen{*parts_.node.journal, base, task->seen - base};
  if (reading.more) {
    stream->head = [lines = reading.head.headers](bool /*complete*/) { return lines; };
    tapped.type = reading.head.type;
    options.life = reading.wait;
    options.tap = tapOf(std::move(reading), seen);
  } else {
    const auto then = [this, task, then = reading.then](const Request& kept, const Found& found) {
      run(kept, task, [&] { return then(found); });
    };
    options.tap = tapped.poll = pollOf({parts_.waiting, parts_.streamer, parts_.loop}, reading, seen, then);
  }
  if (tapped.poll) options.life = tapped.poll->life();
  parts_.subscribes.subscribe(request, stream, task->decision, std::move(options), std::move(tapped));
}

}  // namespace sse::api
