#include "api/change_handler.h"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include "api/finder.h"
#include "api/poll.h"
#include "base/clock.h"
#include "base/name.h"
#include "base/tag.h"
#include "publish/edit.h"

namespace sse::api {
namespace {

constexpr const char* kNotAlone =
    "transport: this node has met another one, and its transport keeps no common order; use nats or redis";

/// How long a request loses before it asks for a pause, and so how long the others have between two pauses.
constexpr Duration kLosing{250};
/// Edits of one request that may fail. A plugin that tried again without end would hold its loop.
constexpr int kMostFailed = 8;

/// A Reading that is answered once.
class ReadingPoll final : public Poll {
 public:
  using Then = std::function<void(const Request&, const Found&)>;
  ReadingPoll(const Parts& parts, const Reading& reading, Then then)
      : Poll(parts, reading.wait), finder_(reading.stretches), then_(std::move(then)) {}

 private:
  std::optional<std::string> render(std::span<const channel::EntryRef> entries, bool current) override {
    finder_.take(entries, current);
    return "";
  }
  bool isOver(std::uint64_t /*cursor*/, bool current) override {
    return finder_.isOver() || hasEnough(finder_.bytes, current);
  }
  void answer(const Request& request) override { then_(request, finder_.found); }

  Finder finder_;
  const Then then_;
};

/// A Reading whose answer is a stream.
class ReadingTap final : public stream::Tap {
 public:
  explicit ReadingTap(Reading reading)
      : finder_(std::move(reading.stretches)), first_(std::move(reading.head.body)), more_(std::move(reading.more)) {}

 private:
  std::optional<std::string> render(std::span<const channel::EntryRef> entries, bool current) override {
    auto text = std::exchange(first_, {});
    if (finder_.isOver() || failed_) return text;
    finder_.take(entries, current);
    try {
      if (finder_.isOver() || !finder_.found.events.empty() || finder_.found.current != was_current_) {
        text += more_(finder_.found);
      }
    } catch (const std::exception&) {
      failed_ = true;
    }
    was_current_ = finder_.found.current;
    finder_.found.events.clear();
    return text;
  }
  bool isOver(std::uint64_t /*cursor*/, bool /*current*/) override { return finder_.isOver() || failed_; }

  Finder finder_;
  std::string first_;
  const std::function<std::string(const Found&)> more_;
  bool was_current_ = false;
  bool failed_ = false;
};

bool waits(const Next& next) {
  const auto* reading = std::get_if<Reading>(&next);
  return reading != nullptr && reading->wait > Duration();
}

}  // namespace

/// What the steps of one request share.
struct ChangeHandler::Task {
  Clock::time_point until;
  Clock::time_point asks_at;  ///< from when it may ask for a pause
  Decision decision = {};     ///< on the last right that was asked for
  std::string recalled = {};  ///< the channel that the log was last asked about
  std::uint64_t seen = 0;     ///< position of the journal at the last look
  int failed = 0;             ///< Edits
  bool looked = false;        ///< at a channel, with the rights for it
  bool current = false;       ///< the node has all that was stored when the request came
  bool paused = false;        ///< it has made a pause, or asked for one
  bool counted = false;       ///< by the rates
};

void respond(server::Exchange& connection, const Reply& reply) {
  std::vector<http::Header> headers;
  for (const auto& [name, value] : reply.headers) headers.push_back({name, value});
  connection.respond(reply.status, reply.type, reply.body, headers);
}

void ChangeHandler::answer(const Request& request, const std::function<Next()>& first) {
  if (parts_.node.state.load(std::memory_order_acquire) == publish::NodeState::Starting) {
    return parts_.errors.retryLater(request, 503, "node: starting");
  }
  const auto now = parts_.loop.now();
  run(request, std::make_shared<Task>(Task{now + kLongestTry, now + kLosing}), first);
}

void ChangeHandler::run(const Request& request, const Shared& task, const std::function<Step()>& first) {
  try {
    auto step = first();
    while (step && std::holds_alternative<Change>(*step)) {
      if (task->failed > kMostFailed) return parts_.errors.retryLater(request, 503, "channel: cannot be changed now");
      step = look(request, task, std::get<Change>(*std::move(step)));
    }
    if (!step) return;
    if (std::holds_alternative<Edit>(*step)) throw std::logic_error("an Edit that no Change has decided");
    if (const auto* reply = std::get_if<Reply>(&*step)) return respond(request.connection, *reply);
    read(request, task, std::get<Reading>(*std::move(step)));
  } catch (const std::exception& error) {
    parts_.node.log->write(Level::Error, "protocol-failed", "a protocol plugin failed on a request",
                           {{"what", error.what()}});
    parts_.errors.problem(request, 500, "the protocol plugin failed");
  }
}

std::function<void(bool)> ChangeHandler::later(const Request& request, const Shared& task, Change change) {
  return [this, task, ticket = parts_.waiting.keep(request), change = std::move(change)](bool known) {
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (!known) return parts_.errors.retryLater(kept, 503, publish::kLogAway);
      run(kept, task, [&change] { return change; });
    });
  };
}

ChangeHandler::Step ChangeHandler::look(const Request& request, const Shared& task, Change change) {
  if (const auto named = base::checkName(change.channel); !named) {
    parts_.errors.problem(request, 400, "channel: " + named.error().text);
    return {};
  }
  if (change.rights.empty()) return decide(request, task, std::move(change));
  const std::string channel = change.channel;
  const std::string_view name = channel;
  const Access access{change.rights.back(), {&name, 1}};
  change.rights.pop_back();
  parts_.authorizer.authorize(request, access,
                              [this, task, change = std::move(change)](const Request& asked, const Decision& decision) {
                                task->decision = decision;
                                run(asked, task, [&change] { return change; });
                              });
  return {};
}

ChangeHandler::Step ChangeHandler::decide(const Request& request, const Shared& task, Change change) {
  auto& node = parts_.node;
  const auto& runs = node.journal->runs();
  const auto state = runs.state(change.channel);
  const auto name = change.channel;
  if (state.unknown && task->recalled != name) {
    task->recalled = name;
    parts_.appender.recall(name, later(request, task, std::move(change)));
    return {};
  }
  const auto& run = state.run;
  const bool exists = run.begun() && !state.isTaken();
  task->looked = true;
  task->seen = node.journal->names().positionOf(state.head).value_or(0);
  auto next = change.decide({exists, state.isTaken(), exists && run.ended(), state.first_edit,
                             state.newest_edited_event, state.head.origin, node.transport.max_age,
                             [&](std::string_view key) { return runs.value(name, key); }});
  // A request that is refused now may be right behind the Edit that is on its way.
  const bool reads = request.head.method == http::Method::Get || request.head.method == http::Method::Head;
  const auto busy = busy_.find(name);
  if (busy != busy_.end() && (!reads || std::holds_alternative<Edit>(next))) {
    busy->second.emplace_back([this, task, ticket = parts_.waiting.keep(request), change = std::move(change)] {
      parts_.waiting.goOn(ticket, [&](const Request& kept) { this->run(kept, task, [&change] { return change; }); });
    });
    return {};
  }
  if (auto* wanted = std::get_if<Edit>(&next)) {
    const Duration rest((state.pause_us - base::microseconds(parts_.loop.now())) / 1000);
    if (rest <= Duration() || task->paused) return edit(request, task, std::move(change), std::move(*wanted), state);
    pause(request, task, std::move(change), rest);
    return {};
  }
  if (task->current || parts_.appender.shared().log == nullptr || node.transport.one_node || waits(next)) return next;
  task->current = true;
  parts_.appender.catchUp(later(request, task, std::move(change)));
  return {};
}

void ChangeHandler::pause(const Request& request, const Shared& task, Change change, Duration time) {
  task->paused = true;
  paused_[task.get()] = parts_.loop.after(time, [this, task, go_on = later(request, task, std::move(change))] {
    parts_.loop.post([go_on] { go_on(true); });
    paused_.erase(task.get());
  });
}

/// The next try is on its way before the others pause, and so is one more of theirs: the third try wins.
void ChangeHandler::askForPause(Task& task, const std::string& channel, Clock::duration trip) const {
  const auto now = parts_.loop.now();
  if (now < task.asks_at) return;
  const auto time = std::clamp(std::chrono::ceil<Duration>(4 * trip), Duration(20), Duration(1000));
  task.asks_at = now + time + kLosing;
  task.paused = true;
  const channel::PauseMark pause{static_cast<std::uint32_t>(time.count()), base::randomNumber()};
  parts_.appender.append({{channel::entryOf(channel, pause)}}, publish::Source::Edit, [](std::size_t, const auto&) {});
}

ChangeHandler::Step ChangeHandler::edit(const Request& request, const Shared& task, Change change, Edit edit,
                                        const channel::ChannelState& state) {
  auto& node = parts_.node;
  ++task->failed;  // until it is made
  auto entry = publish::entryOfEdit(change.channel, edit, state);
  if (!entry) return edit.then(entry.error());
  if (!node.accepts_edits.load(std::memory_order_relaxed)) return edit.then(Error{Code::Unavailable, kNotAlone});
  if (const auto open = parts_.appender.check(publish::Source::Edit); !open) return edit.then(open.error());
  const auto is_new = [&](const auto& each) { return node.journal->runs().value(change.channel, each.first).empty(); };
  if (!edit.makes && state.value_bytes > Edit::kMostValues && std::ranges::any_of(edit.values, is_new)) {
    node.counters->limited_values.add();
    return edit.then(
        Error{Code::LimitReached, "channel: no more can be kept with it, such as further producers or forks"});
  }
  const bool counts = edit.data && !std::exchange(task->counted, true);
  if (counts && !parts_.publishes.takes(request, task->decision, change.channel)) return {};
  if (!parts_.appender.isImmediate(publish::Source::Edit)) {
    awaitEdit(request, task, std::move(change), std::move(edit), *std::move(entry));
    return {};
  }
  channel::Submission submission{*std::move(entry)};
  parts_.appender.appendNow({&submission, 1}, publish::Source::Edit);
  return edited(task, std::move(change), edit, submission);
}

void ChangeHandler::awaitEdit(const Request& request, const Shared& task, Change change, Edit edit,
                              channel::EntryRef entry) {
  busy_.try_emplace(change.channel);
  edit.data.reset();
  auto done = [this, task, ticket = parts_.waiting.keep(request), change = std::move(change), edit = std::move(edit),
               sent = parts_.loop.now()](std::size_t /*index*/, const channel::Submission& outcome) {
    auto queue = busy_.extract(change.channel);
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (publish::cameSecond(outcome)) askForPause(*task, change.channel, parts_.loop.now() - sent);
      run(kept, task, [&] { return edited(task, change, edit, outcome); });
    });
    resumeWaiting(change.channel, std::move(queue.mapped()));
  };
  parts_.appender.append({{std::move(entry)}}, publish::Source::Edit, std::move(done));
}

/// Until one of them has an Edit on its way: the rest waits for that.
void ChangeHandler::resumeWaiting(const std::string& channel, std::deque<std::function<void()>> waiting) {
  for (; !waiting.empty(); waiting.pop_front()) {
    if (const auto busy = busy_.find(channel); busy != busy_.end()) {
      std::ranges::move(waiting, std::back_inserter(busy->second));
      return;
    }
    waiting.front()();
  }
}

ChangeHandler::Step ChangeHandler::edited(const Shared& task, Change change, const Edit& edit,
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
  if (second) return edit.then(Error{Code::Unavailable, "channel: others have changed it first for 10 s"});
  return edit.then(publish::refusalOf(outcome));
}

void ChangeHandler::read(const Request& request, const Shared& task, Reading reading) {
  if (!task->looked) throw std::logic_error("a Reading that no Change has decided");
  if (reading.stretches.empty()) throw std::logic_error("a Reading without a stretch");
  stream::StreamOptions options;
  SubscribeHandler::Tapped tapped;
  std::vector<std::string> channels;
  const auto base = parts_.node.journal->names().base();
  for (const auto& [channel, after, last] : reading.stretches) {
    channels.push_back(channel);
    // Up to the look that found `last`, the channel has no later event.
    tapped.since.push_back(after >= last ? std::max(base + after, task->seen) : base + after);
  }
  auto stream = std::make_shared<Subscription>(Subscription{std::move(channels)});
  stream->judged = true;
  if (reading.more) {
    stream->head = [lines = reading.head.headers](bool /*complete*/) { return lines; };
    tapped.type = reading.head.type;
    options.life = reading.wait;
    options.tap = std::make_shared<ReadingTap>(std::move(reading));
  } else {
    const auto then = [this, task, then = reading.then](const Request& kept, const Found& found) {
      run(kept, task, [&] { return then(found); });
    };
    options.tap = tapped.poll =
        std::make_shared<ReadingPoll>(Poll::Parts{parts_.waiting, parts_.streamer, parts_.loop}, reading, then);
  }
  if (tapped.poll) options.life = tapped.poll->life();
  parts_.subscribes.subscribe(request, stream, task->decision, std::move(options), std::move(tapped));
}

}  // namespace sse::api
