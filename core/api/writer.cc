#include "api/writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/http_status.h"
#include "api/json_text.h"
#include "base/clock.h"
#include "base/tag.h"
#include "channel/position.h"

namespace sse::api {
namespace {

using channel::Ending;
using channel::Step;

constexpr int kMostTries = 4;  ///< to open a channel that others change at the same time
/// A body that is sent again slowly takes over before it is compared, or its channel would take it for lost.
constexpr Duration kLongestCheck{500};
constexpr std::size_t kKeptBuffer = 4 << 10;
constexpr const char* kOtherBody = "Idempotency-Key: used for another body in this channel";
constexpr const char* kHasEnded = "channel: it has ended; to begin it again, add ?new=true";

bool counts(const channel::Submission& submission) {
  return submission.outcome == channel::Submission::Outcome::Appended;
}

bool isLeftOut(const channel::Submission& submission) {
  return submission.problem && submission.problem->code == Code::AlreadyExists;
}

}  // namespace

Writer::Writer(const Parts& parts, Terms terms, const server::ConnectionId& connection)
    : parts_(parts),
      terms_(std::move(terms)),
      connection_(connection),
      cutter_(terms_.kind, parts.server.settings().body),
      at_(terms_.from),
      marked_at_(parts.loop.now()) {
  if (at_ == 0) digest_ = channel::kEmptyDigest;
}

/// Calls `then` with the outcomes: at once, or in a later turn if there is a log.
template <typename Then>
void Writer::append(Submissions submissions, const Then& then) {
  auto& node = parts_.node;
  marked_at_ = parts_.loop.now();
  if (node.log_outside == nullptr) {
    node.journal->append(submissions, base::microseconds(marked_at_));
    return then(submissions);
  }
  node.log_outside->append(std::move(submissions), [self = shared_from_this(), then](Submissions outcomes) {
    self->parts_.loop.post([self, then, outcomes = std::move(outcomes)]() mutable {
      self->parts_.node.journal->review(outcomes);
      then(outcomes);
    });
  });
}

channel::Submission Writer::next(Step step, const Identity& after) {
  ++mark_.count;
  auto mark = mark_;
  mark.step = step;
  mark.from = mark.to;
  mark.after = after;
  if (step == Step::Begin || step == Step::Open) mark.about = terms_.about;
  if (step == Step::End) mark.ending = Ending::Done;
  if (step == Step::End || step == Step::Close) mark.to = at_, mark.digest = digest_.value_or(0);
  return {channel::entryOf(terms_.channel, mark)};
}

// The way in.

void Writer::begin() {
  if (recalled_ || !look().unknown) return decide();
  recalled_ = true;
  parts_.node.log_outside->recall(terms_.channel, false, [self = shared_from_this()](bool told) {
    self->parts_.loop.post([self, told] {
      if (!told) return self->refuse(503, "log: cannot be asked now what the channel is");
      if (!self->isOver()) self->decide();
    });
  });
}

void Writer::decide() {
  const auto grown = look();
  const auto& run = grown.run;
  const auto* body = run.find(terms_.key);
  stored_ = body != nullptr ? *body : channel::Body();
  last_id_ = run.last_id;
  if (run.edited) return refuse(409, "channel: a protocol plugin keeps it; write by that protocol");
  if (body != nullptr && !body->complete && (run.ended() || body != &run.body)) return refuseAsGone();
  if (body == nullptr && run.ended() && !terms_.renews) return refuse(409, kHasEnded);
  if (at_ > stored_.bytes) return refuse(409, "Upload-Offset: expected at most " + std::to_string(stored_.bytes));
  if (body != nullptr) return resume(grown, *body);
  if (!run.begun() && grown.plain) {
    return refuse(409, "channel: it has ordinary events, and a PUT would end it for its readers; choose another name");
  }
  if (!run.growing() || terms_.renews) return open(grown, Step::Begin);
  if (run.state == channel::Run::Writer::None) return open(grown, Step::Open);
  refuse(
      409,
      "channel: it has another writer; send its Idempotency-Key to go on with its body, or ?new=true to begin again");
}

void Writer::resume(const channel::Grown& grown, const channel::Body& body) {
  if (!digest_ && &body == &grown.run.body) digest_ = parts_.node.journal->history().digestAt(terms_.channel, at_);
  if (!body.complete && (grown.run.state != channel::Run::Writer::Here || tries_ > 0)) return open(grown, Step::Open);
  state_ = body.complete ? State::Repeating : State::Checking;
  work();
}

void Writer::open(const channel::Grown& grown, Step step) {
  if (++tries_ > kMostTries) return refuse(503, "channel: other writers change it at the same time");
  state_ = State::Opening;
  flow(false);
  const auto& run = grown.run;
  Submissions marks;
  if (step == Step::Begin && run.growing()) marks.push_back({endOf(terms_.channel, grown, Ending::Stopped, 0)});
  mark_ = {.run = step == Step::Begin ? run.nextRun(base::unixMilliseconds()) : run.id,
           .writer = run.nextWriter(),
           .key = terms_.key,
           .timeout_ms = terms_.timeout_ms,
           .ttl_ms = terms_.ttl_ms};
  marks.push_back(next(step, grown.newest));
  append(std::move(marks), [this](const Submissions& outcomes) { opened(outcomes.back()); });
}

/// Only now it is certain how much the channel has: pieces of the writer before count no more.
void Writer::opened(const channel::Submission& submission) {
  if (isOver()) {
    if (counts(submission)) append({next(Step::Away)}, [](const Submissions& /*outcomes*/) {});
    return;
  }
  if (isLeftOut(submission)) return decide();
  if (!counts(submission)) return refuseAsRefused(submission);
  const auto grown = look();
  if (grown.run.writer != mark_.writer || !grown.run.growing()) return refuseAsGone();
  turn_ = grown.turn;
  opened_run_ = mark_.run;
  stored_ = grown.run.body;
  last_id_ = submission.identity;
  mark_.to = stored_.bytes;
  state_ = State::Writing;
  work();
}

// The body.

void Writer::onBody(std::string_view bytes) {
  buffer_.append(bytes);
  work();
}

void Writer::onBodyEnd() {
  body_ended_ = true;
  work();
}

void Writer::onBodyLost(Lost why) {
  reads_ = false;
  if (why == Lost::Gone) return refuse(0, {});
  if (why == Lost::Late) return refuse(408, "request body: nothing came in time (limits.piece_time)");
  refuse(400, "request body: malformed chunk");
}

void Writer::work() {
  if (state_ != State::Checking && state_ != State::Repeating && state_ != State::Writing) return;
  if (!skip()) return refuse(422, kOtherBody);
  const bool level = at_ >= stored_.bytes;
  if (level && state_ == State::Checking) return ++tries_, decide();
  if (level && state_ == State::Repeating && body_ended_) return finish();
  if (level && state_ == State::Writing) write();
  buffer_.erase(0, std::exchange(used_, 0));
  if (buffer_.empty() && buffer_.capacity() > kKeptBuffer) std::string().swap(buffer_);
  if (state_ != State::Closing && !isOver()) flow(!held_back_ && on_way_ < kMostOnWay);
}

void Writer::advance(std::size_t size) {
  if (digest_) digest_ = channel::digestOn(*digest_, unread().substr(0, size));
  used_ += size;
  at_ += size;
}

/// Passes over the bytes that the channel has. False if they are not the same.
bool Writer::skip() {
  if (at_ < stored_.bytes) {
    advance(std::min<std::size_t>(unread().size(), stored_.bytes - at_));
    if (at_ < stored_.bytes) return !body_ended_;
    if (digest_.value_or(stored_.digest) != stored_.digest) return false;
  }
  if (!digest_) digest_ = stored_.digest;
  return state_ != State::Repeating || unread().empty();
}

void Writer::write() {
  while (state_ == State::Writing && on_way_ < kMostOnWay) {
    auto pieces = cutPieces();
    if (!pieces) return refuse(httpStatus(pieces.error().code), pieces.error().text);
    if (pieces->empty()) break;
    on_way_ += pieces->size();
    append(std::move(*pieces), [this](const Submissions& outcomes) { taken(outcomes); });
    if (unread().empty()) break;
  }
  if (state_ == State::Writing && body_ended_ && unread().empty() && on_way_ == 0) close();
}

/// A fault behind good pieces is found again by the next call.
Result<Writer::Submissions> Writer::cutPieces() {
  Submissions pieces;
  while (on_way_ + pieces.size() < kMostOnWay && !unread().empty()) {
    const auto cut = cutter_.cut(unread(), at_ == 0, body_ended_);
    if (!cut && pieces.empty()) return cut.error();
    if (!cut || cut->size == 0 || (cut->data && !isUnderRate())) break;
    advance(cut->size);
    if (!cut->data) continue;
    mark_.step = Step::Piece;
    ++mark_.count;
    mark_.from = std::exchange(mark_.to, at_);
    mark_.digest = digest_.value_or(0);
    pieces.push_back({channel::entryOf(terms_.channel, mark_, cut->event, cut->data)});
  }
  return pieces;
}

bool Writer::isUnderRate() {
  auto& rates = parts_.node.publish_rates;
  auto& counters = *parts_.node.counters;
  const auto now = base::microseconds(parts_.loop.now());
  const bool fast = rates.of_publisher.perSecond() != 0 && !rates.of_publisher.take(terms_.rate_name, 1, now);
  const bool waits = fast || rates.of_channel.take(terms_.channel, now);
  if (waits && !held_back_) (fast ? counters.limited_rate : counters.limited_channel_rate).add();
  held_back_ = waits;
  return !waits;
}

void Writer::taken(const Submissions& submissions) {
  on_way_ -= submissions.size();
  const auto bad = std::ranges::find_if_not(submissions, counts);
  if (const auto good = static_cast<std::uint64_t>(bad - submissions.begin()); good > 0) {
    const auto& last = *std::prev(bad);
    const auto mark = channel::markOf(last.entry->idempotency());
    stored_ = {mark.key, std::max(mark.to, stored_.bytes), mark.digest, stored_.events + good};
    last_id_ = last.identity;
    parts_.node.counters->published.add(good);
  }
  if (bad != submissions.end()) return refuseAsRefused(*bad);
  if (parts_.node.log_outside != nullptr) work();
}

void Writer::flow(bool reads) {
  if (body_ended_ || std::exchange(reads_, reads) == reads) return;
  auto* connection = parts_.server.find(connection_);
  if (connection == nullptr) return refuse(0, {});
  reads ? connection->readBody(*this) : connection->pauseBody();
}

void Writer::tick() {
  if (isOver()) return;
  const auto silent = parts_.loop.now() - marked_at_;
  if (terms_.expires && *terms_.expires <= std::chrono::system_clock::now()) {
    return refuse(401, "credentials: expired; go on with fresh ones and the same Idempotency-Key");
  }
  if (state_ == State::Checking && silent >= kLongestCheck) return ++tries_, decide();
  if (state_ != State::Writing) return;
  if (turn_->load(std::memory_order_relaxed) != mark_.writer) return refuseAsGone();
  if (on_way_ == 0 && silent >= Duration(terms_.timeout_ms / 3)) {
    append({next(Step::Alive)}, [](const Submissions& /*outcomes*/) {});
  }
  if (held_back_) work();
}

// The way out.

void Writer::close() {
  // What a model's server says when it refuses, passed on by a pipe.
  if (terms_.kind == BodyCutter::Kind::Blocks && stored_.events == 0 && at_ > 0) {
    return refuse(400, "body: expected text/event-stream, got no block with data");
  }
  state_ = State::Closing;
  append({next(terms_.ends ? Step::End : Step::Close, look().newest)}, [this](const Submissions& outcomes) {
    if (!counts(outcomes.front())) return refuseAsRefused(outcomes.front());
    stored_.bytes = at_;
    last_id_ = outcomes.front().identity;
    finish();
  });
}

void Writer::finish() {
  auto* connection = parts_.server.find(connection_);
  const bool ended = state_ == State::Repeating ? look().run.ended() : terms_.ends;
  if (std::exchange(state_, State::Over) == State::Over || connection == nullptr) return;
  const auto text = jsonText({{"bytes", stored_.bytes},
                              {"ended", ended},
                              {"events", stored_.events},
                              {"id", channel::identityText(last_id_)}});
  parts_.publisher.answerWhenSafe(*connection, last_id_,
                                  [text](server::Exchange& to) { to.respond(200, "application/json", text); });
}

void Writer::refuseAsRefused(const channel::Submission& submission) {
  if (isLeftOut(submission)) return refuseAsGone();
  if (!submission.problem) parts_.node.counters->limited_channels.add();
  const bool large = submission.problem && submission.problem->code == Code::TooLarge;
  refuse(large ? 413 : 503, submission.problem ? submission.problem->text : kNoRoom);
}

/// The channel takes nothing of this writer any more.
void Writer::refuseAsGone() {
  const auto run = look().run;
  const bool its_own = run.growing() && run.writer == mark_.writer;
  if (its_own) return refuse(503, "log: it has left out a piece; go on with the same Idempotency-Key");
  turn_.reset();
  if (run.id == 0) return refuse(503, "channel: this node has lost it; send the whole body again");
  refuse(409, run.deleted   ? "channel: it was deleted"
              : run.ended() ? "channel: it has ended"
                            : "channel: another request writes into it now");
}

/// Status 0: the client is gone. The answer waits for the pieces that are on their way, to tell what is stored.
void Writer::refuse(int status, std::string detail) {
  if (std::exchange(state_, State::Over) == State::Over) return;
  if (status != 0) parts_.node.counters->refused.add();
  const bool waits = turn_ != nullptr && status != 503;
  if (!waits) answer(status, detail);
  if (waits && status != 0) flow(false);
  if (turn_ == nullptr) return;
  append({next(Step::Away)}, [this, waits, status, detail = std::move(detail)](const Submissions& /*outcomes*/) {
    if (waits) answer(status, detail);
  });
}

void Writer::answer(int status, const std::string& detail) {
  auto* connection = parts_.server.find(connection_);
  if (connection == nullptr || status == 0) return;
  auto problem = nlohmann::json::parse(http::problemJson(status, detail));
  problem["bytes"] = stored_.bytes;
  problem["events"] = stored_.events;
  if (last_id_.number != 0) problem["id"] = channel::identityText(last_id_);
  const auto run = look().run;
  if (status == 409 && run.ended()) problem["ended"] = nameOf(run.ending);
  if (status == 409 && run.begun() && opened_run_ != 0 && run.id != opened_run_)
    problem["ended"] = nameOf(Ending::Stopped);
  const auto offset = std::to_string(stored_.bytes);
  std::vector<http::Header> headers{{"Upload-Offset", offset}};
  if (status == 503) headers.push_back({"Retry-After", "1"});
  if (status == 401) headers.push_back({"WWW-Authenticate", kInvalidToken});
  const auto path = "/publish/" + terms_.channel;
  http::Head asked;
  asked.method = http::Method::Put;
  asked.method_text = "PUT";
  asked.path = path;
  const server::Exchange::Answering answering(*connection, &asked);
  connection->respond(status, http::kProblemType, jsonText(problem), headers);
  connection->answered();
}

channel::EntryRef endOf(std::string_view channel, const channel::Grown& grown, Ending ending, std::uint64_t key) {
  const channel::Mark mark{.step = Step::End,
                           .ending = ending,
                           .run = grown.run.id,
                           .count = base::randomNumber(),
                           .key = key,
                           .after = grown.newest};
  return channel::entryOf(channel, mark);
}

}  // namespace sse::api
