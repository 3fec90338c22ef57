#include "api/change_handler.h"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include "api/finder.h"
#include "api/poll.h"
#include "base/clock.h"
#include "base/tag.h"
#include "channel/frame.h"
#include "http/uri.h"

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

/// Whether another Edit has come first.
bool cameSecond(const channel::Submission& submission) {
  using Outcome = channel::Submission::Outcome;
  if (submission.outcome == Outcome::Appended) return false;
  return submission.problem ? submission.problem->code == Code::AlreadyExists : submission.outcome != Outcome::Refused;
}

Result<void> checkEdit(const Edit& edit, const channel::Grown& grown, std::string_view values) {
  const auto& run = grown.run;
  const bool exists = run.begun() && run.edited;
  if (grown.isTaken()) return Error{Code::AlreadyExists, "channel: it has events of publishers"};
  if (!exists && !edit.makes) return Error{Code::NotFound, "channel: it has not been made"};
  if (edit.erases) return {};
  if (!edit.makes && run.ended() && edit.data) return Error{Code::AlreadyExists, "channel: it has ended"};
  if (values.size() > Edit::kMostEdit) return Error{Code::TooLarge, "channel: too much is to be kept with it at once"};
  return {};
}

/// Its first 16 bytes depend on the Edit before alone. So a log refuses the second of two that follow the same one.
channel::EntryRef entryOf(std::string_view name, const Edit& edit, const channel::Grown& grown,
                          std::string_view values) {
  using channel::Step;
  const auto& run = grown.run;
  const bool ends = edit.ends && (edit.makes || !run.ended());
  const auto keep = std::clamp<std::int64_t>(edit.keep.count(), 1000, UINT32_MAX);
  const channel::Mark mark{
      .step = ends && !edit.erases ? Step::End
              : edit.data          ? Step::Piece
                                   : Step::Alive,
      .ending = ends || (run.ended() && !edit.makes) ? channel::Ending::Done : channel::Ending::None,
      .run = edit.makes ? base::randomNumber() | 1U : run.id,
      .count = edit.makes ? 1 : run.count + 1,
      .key = run.begun() ? run.id * 0x9e3779b97f4a7c15 + run.count : base::randomNumber(),
      .from = edit.makes ? 0 : run.edits.newest,
      .to = edit.makes ? 0 : run.edits.first,
      .digest = base::randomNumber(),
      .ttl_ms = static_cast<std::uint32_t>(keep),
      .after = grown.head,
      .about = values,
      .edits = edit.data ? channel::Edits::Event : channel::Edits::Values};
  if (edit.erases) return channel::entryOf(name, mark, EventKind::DeleteChannel, {});
  return channel::entryOf(name, mark, EventKind::Channel, edit.data ? channel::bodyOfBytes(*edit.data) : "");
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
  if (parts_.node.state.load(std::memory_order_acquire) == NodeState::Starting) {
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
  auto go_on = [this, task, ticket = parts_.waiting.keep(request), change = std::move(change)](bool told) {
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (!told) return parts_.errors.retryLater(kept, 503, "log: cannot be asked now what the channel is");
      run(kept, task, [&change] { return change; });
    });
  };
  return [this, go_on = std::move(go_on)](bool told) { parts_.loop.post([go_on, told] { go_on(told); }); };
}

ChangeHandler::Step ChangeHandler::look(const Request& request, const Shared& task, Change change) {
  if (const auto named = http::checkName(change.channel); !named) {
    return parts_.errors.problem(request, 400, "channel: " + named.error().text), Step();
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
  const auto& history = node.journal->history();
  const auto grown = history.grown(change.channel);
  const auto name = change.channel;
  if (grown.unknown && task->recalled != name) {
    task->recalled = name;
    return node.log_outside->recall(name, false, later(request, task, std::move(change))), Step();
  }
  const auto& run = grown.run;
  const bool exists = run.begun() && !grown.isTaken();
  task->looked = true;
  task->seen = node.journal->names().positionOf(grown.head).value_or(0);
  auto next = change.decide({exists, grown.isTaken(), exists && run.ended(), run.edits.first, run.edits.newest,
                             grown.head.origin, node.transport.max_age,
                             [&](std::string_view key) { return history.value(name, key); }});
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
    const Duration rest((grown.pause_us - base::microseconds(parts_.loop.now())) / 1000);
    if (rest > Duration() && !task->paused) return pause(request, task, std::move(change), rest), Step();
    return edit(request, task, std::move(change), std::move(*wanted), grown);
  }
  if (task->current || node.log_outside == nullptr || node.transport.one_node || waits(next)) return next;
  task->current = true;
  return node.log_outside->catchUp(later(request, task, std::move(change))), Step();
}

void ChangeHandler::pause(const Request& request, const Shared& task, Change change, Duration time) {
  task->paused = true;
  paused_[task.get()] = parts_.loop.after(time, [this, task, go_on = later(request, task, std::move(change))] {
    go_on(true);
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
  const channel::Mark mark{.step = channel::Step::Alive,
                           .run = 1,
                           .key = base::randomNumber(),
                           .ttl_ms = static_cast<std::uint32_t>(time.count()),
                           .edits = channel::Edits::Values};
  parts_.node.log_outside->append({{channel::entryOf(channel, mark, EventKind::Channel, "")}}, [](const auto&) {});
}

ChangeHandler::Step ChangeHandler::edit(const Request& request, const Shared& task, Change change, Edit edit,
                                        const channel::Grown& grown) {
  auto& node = parts_.node;
  const auto values = channel::valuesText(edit.values);
  ++task->failed;  // until it is made
  if (auto good = checkEdit(edit, grown, values); !good) return edit.then(good.error());
  if (!node.alone.load(std::memory_order_relaxed)) return edit.then(Error{Code::Unavailable, kNotAlone});
  if (node.state.load(std::memory_order_acquire) == NodeState::Leaving)
    return edit.then(Error{Code::Unavailable, "node: leaving"});
  const auto is_new = [&](const auto& each) {
    return node.journal->history().value(change.channel, each.first).empty();
  };
  if (!edit.makes && grown.value_bytes > Edit::kMostValues && std::ranges::any_of(edit.values, is_new)) {
    node.counters->limited_values.add();
    return edit.then(
        Error{Code::LimitReached, "channel: no more can be kept with it, such as further producers or forks"});
  }
  const bool counts = edit.data && !std::exchange(task->counted, true);
  if (counts && !parts_.publishes.takes(request, task->decision, change.channel)) return {};
  std::vector<channel::Submission> one{{entryOf(change.channel, edit, grown, values)}};
  if (node.log_outside == nullptr) {
    node.journal->append(one, base::microseconds(parts_.loop.now()));
    return edited(task, std::move(change), edit, one.front());
  }
  busy_.try_emplace(change.channel);
  if (edit.data) edit.data.emplace();
  auto done = [this, task, ticket = parts_.waiting.keep(request), change = std::move(change), edit = std::move(edit),
               sent = parts_.loop.now()](std::vector<channel::Submission> outcomes) {
    parts_.node.journal->review(outcomes);
    auto queue = busy_.extract(change.channel);
    parts_.waiting.goOn(ticket, [&](const Request& kept) {
      if (cameSecond(outcomes.front())) askForPause(*task, change.channel, parts_.loop.now() - sent);
      run(kept, task, [&] { return edited(task, change, edit, outcomes.front()); });
    });
    for (auto& waiting = queue.mapped(); !waiting.empty(); waiting.pop_front()) {
      const auto next = busy_.find(change.channel);
      if (next != busy_.end()) return std::ranges::move(waiting, std::back_inserter(next->second)), void();
      waiting.front()();
    }
  };
  node.log_outside->append(std::move(one), [this, done = std::move(done)](auto outcomes) {
    parts_.loop.post([done, outcomes = std::move(outcomes)] { done(outcomes); });
  });
  return {};
}

ChangeHandler::Step ChangeHandler::edited(const Shared& task, Change change, const Edit& edit,
                                          const channel::Submission& outcome) const {
  using Outcome = channel::Submission::Outcome;
  auto& counters = *parts_.node.counters;
  if (outcome.outcome == Outcome::Appended) {
    task->current = true;
    --task->failed;
    if (edit.data) counters.published.add();
    return edit.then(outcome.identity.number);
  }
  const bool second = cameSecond(outcome);
  if (second && parts_.loop.now() < task->until) {
    counters.edits_again.add();
    --task->failed;
    return change;
  }
  counters.refused.add();
  if (second) return edit.then(Error{Code::Unavailable, "channel: others have changed it first for 10 s"});
  return edit.then(outcome.problem ? *outcome.problem : Error{Code::Unavailable, kNoRoom});
}

void ChangeHandler::read(const Request& request, const Shared& task, Reading reading) {
  if (!task->looked) throw std::logic_error("a Reading that no Change has decided");
  if (reading.stretches.empty()) throw std::logic_error("a Reading without a stretch");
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
    tapped.life = reading.wait;
    tapped.tap = std::make_shared<ReadingTap>(std::move(reading));
  } else {
    const auto then = [this, task, then = reading.then](const Request& kept, const Found& found) {
      run(kept, task, [&] { return then(found); });
    };
    tapped.tap = tapped.poll =
        std::make_shared<ReadingPoll>(Poll::Parts{parts_.waiting, parts_.streamer, parts_.loop}, reading, then);
  }
  if (tapped.poll) tapped.life = tapped.poll->life();
  parts_.subscribes.subscribe(request, stream, task->decision, std::move(tapped));
}

}  // namespace sse::api
