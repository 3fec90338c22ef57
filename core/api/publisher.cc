#include "api/publisher.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/http_status.h"
#include "api/json_text.h"
#include "base/clock.h"
#include "channel/position.h"
#include "http/head.h"

namespace sse::api {
namespace {

constexpr std::int64_t kPeerWaitUs = 10'000'000;
constexpr const char* kUnread =
    "publish.wait: a peer was so far behind that it may have a gap in place of the event; it stays published";
constexpr const char* kConflict = "Idempotency-Key: used within two minutes for another event";

nlohmann::json acceptance(const std::string& id, const Remarks& remarks) {
  nlohmann::json answer{{"id", id}};
  if (!remarks.ignored.empty()) answer["ignored"] = remarks.ignored;
  if (remarks.hint != nullptr) answer["hint"] = remarks.hint;
  if (remarks.subscribers) answer["subscribers"] = *remarks.subscribers;
  return answer;
}

void respondTo(server::Exchange& connection, const std::string& id, const Remarks& remarks) {
  if (remarks.empty()) return connection.respondId(id);
  connection.respond(200, "application/json", jsonText(acceptance(id, remarks)));
}

/// The path by which an event can have come.
std::string pathOf(const channel::Entry& entry) {
  if (entry.kind() == EventKind::Channel) return "/publish/" + std::string(entry.channel());
  std::string path = "/channel";
  if (!entry.channel().empty()) path.append("/").append(entry.channel());
  if (!entry.client().empty()) path.append("/client/").append(entry.client());
  return path;
}

/// The request is gone by now, so its event says which one it was.
void refuse(server::Exchange& connection, const Error& refusal, const channel::Entry& entry) {
  const auto path = pathOf(entry);
  const bool deletes = entry.kind() == EventKind::DeleteChannel || entry.kind() == EventKind::CloseClient;
  http::Head asked;
  asked.method = deletes ? http::Method::Delete : http::Method::Post;
  asked.method_text = deletes ? "DELETE" : "POST";
  asked.path = path;
  const server::Exchange::Answering earlier(connection, &asked);
  const int status = httpStatus(refusal.code);
  if (status == 503) return connection.retryLater(status, refusal.text);
  connection.problem(status, refusal.text);
}

}  // namespace

Error refusalOf(const channel::Submission& submission) {
  if (submission.outcome == channel::Submission::Outcome::Conflict) return {Code::Conflict, kConflict};
  return submission.problem ? *submission.problem : Error{Code::Unavailable, kNoRoom};
}

void Publisher::add(channel::EntryRef entry, server::Exchange& connection, Remarks remarks) {
  submissions_.push_back({std::move(entry), channel::Submission::Outcome::Refused, {}});
  waiters_.push_back({connection.id(), connection.framing(), nullptr, 0, std::move(remarks)});
  if (answersLater()) connection.hold();
}

void Publisher::addControl(channel::EntryRef entry, server::Exchange& connection) {
  add(std::move(entry), connection, {});
  waiters_.back().control = true;
}

void Publisher::add(channel::EntryRef entry, server::Exchange& connection, std::shared_ptr<BatchReply> batch,
                    std::size_t line) {
  submissions_.push_back({std::move(entry), channel::Submission::Outcome::Refused, {}});
  waiters_.push_back({connection.id(), connection.framing(), std::move(batch), line, {}});
  if (answersLater()) connection.hold();
}

void Publisher::flush() {
  if (submissions_.empty()) return;
  if (parts_.log != nullptr) return appendToLog();
  parts_.journal.append(submissions_, base::microseconds(parts_.loop.now()));
  for (std::size_t i = 0; i < submissions_.size(); ++i) answer(submissions_[i], waiters_[i]);
  submissions_.clear();
  waiters_.clear();
}

void Publisher::appendToLog() {
  auto waiters = std::make_shared<std::vector<Waiter>>(std::exchange(waiters_, {}));
  parts_.journal.review(submissions_);
  parts_.log->append(std::exchange(submissions_, {}), [this, waiters](std::vector<channel::Submission> submissions) {
    parts_.loop.post([this, waiters, submissions = std::move(submissions)]() mutable {
      parts_.journal.review(submissions);
      for (std::size_t i = 0; i < submissions.size(); ++i) answer(submissions[i], (*waiters)[i]);
    });
  });
}

void Publisher::answerWhenSafe(server::Exchange& connection, const Identity& event,
                               std::function<void(server::Exchange&)> respond) {
  if (!waitsForPeers()) {
    respond(connection);
    return connection.answered();
  }
  const bool ours = event.origin == parts_.info.tag;
  const std::uint64_t position = ours ? event.number : 0;
  Deferred what{position, position, position, "", {}, std::make_shared<BatchReply>(), {}};
  what.batch->respond = [respond = std::move(respond)](server::Exchange& to, const BatchReply&) { respond(to); };
  if (!ours) what.others.push_back(event);
  defer(connection, std::move(what), false);
}

void Publisher::count(const channel::Submission& submission) const {
  using Outcome = channel::Submission::Outcome;
  (submission.outcome == Outcome::Appended   ? parts_.counters.published
   : submission.outcome == Outcome::Repeated ? parts_.counters.repeated
                                             : parts_.counters.refused)
      .add();
  if (submission.outcome == Outcome::Refused && !submission.problem) parts_.counters.limited_channels.add();
}

void Publisher::answer(const channel::Submission& submission, Waiter& waiter) {
  using Outcome = channel::Submission::Outcome;
  if (!waiter.control) count(submission);
  if (waiter.batch) return answerLine(submission, waiter);
  auto* found = server_->find(waiter.connection);
  if (found == nullptr) return;
  auto& connection = *found;
  const bool accepted = submission.outcome == Outcome::Appended || submission.outcome == Outcome::Repeated;
  if (accepted && waiter.remarks.subscribers) {
    waiter.remarks.subscribers = static_cast<std::uint32_t>(parts_.journal.subscribers(submission.entry->channel()));
  }
  if (accepted && waitsForPeers()) {
    const bool ours = submission.identity.origin == parts_.info.tag;
    const std::uint64_t position = ours ? submission.identity.number : 0;
    Deferred what{position, position, position, channel::identityText(submission.identity), std::move(waiter.remarks),
                  nullptr,  {}};
    if (!ours) what.others.push_back(submission.identity);
    return defer(connection, std::move(what), submission.outcome == Outcome::Appended);
  }
  const auto present = connection.framing();
  connection.setFraming(waiter.framing);
  if (accepted && waiter.control) {
    connection.respond(204, "", "");
  } else if (accepted && waiter.remarks.empty()) {
    std::array<char, channel::kMaxPositionText> id{};
    connection.respondId(
        {channel::writePositionBackwards(id.end(), submission.identity, submission.identity), id.end()});
  } else if (accepted) {
    respondTo(connection, channel::identityText(submission.identity), waiter.remarks);
  } else {
    refuse(connection, refusalOf(submission), *submission.entry);
  }
  connection.setFraming(present);
  if (answersLater()) server_->answered(connection);
}

void Publisher::answerLine(const channel::Submission& submission, Waiter& waiter) {
  using Outcome = channel::Submission::Outcome;
  auto& batch = *waiter.batch;
  auto& line = batch.lines[waiter.line];
  if (submission.outcome == Outcome::Conflict || submission.outcome == Outcome::Refused) {
    const auto refusal = refusalOf(submission);
    line = {"", httpStatus(refusal.code), refusal.text, {}};
    if (!batch.respond) noteRefused(line, waiter);
  } else {
    line.id = channel::identityText(submission.identity);
    if (submission.identity.origin != parts_.info.tag) {
      batch.repeats.push_back(submission.identity);
    } else {
      const auto number = submission.identity.number;
      batch.first = batch.first == 0 ? number : std::min(batch.first, number);
      batch.last = std::max(batch.last, number);
    }
  }
  if (--batch.open > 0) return;
  auto* connection = server_->find(waiter.connection);
  if (connection == nullptr) return;
  if (waitsForPeers()) {
    Deferred what{batch.first, batch.last, parts_.journal.head(), "", {}, waiter.batch, std::move(batch.repeats)};
    const bool in_order = what.others.empty();
    return defer(*connection, std::move(what), in_order);
  }
  const server::Exchange::Answering earlier(*connection, nullptr);
  const auto present = connection->framing();
  connection->setFraming(waiter.framing);
  answerBatch(*connection, batch);
  connection->setFraming(present);
  if (answersLater()) server_->answered(*connection);
}

/// The answer to a batch does not count as a refusal, as other lines may be published.
void Publisher::noteRefused(const BatchReply::Line& line, const Waiter& waiter) const {
  const auto* connection = server_->find(waiter.connection);
  const auto address = connection != nullptr ? connection->address() : std::string();
  parts_.refusals.add(parts_.logger, {line.status, line.detail, "POST", "/publish", address}, parts_.loop.now());
}

void Publisher::answerBatch(server::Exchange& connection, const BatchReply& batch) {
  if (batch.respond) return batch.respond(connection, batch);
  auto results = nlohmann::json::array();
  bool failed = false;
  for (const auto& line : batch.lines) {
    failed = failed || line.status != 0;
    if (line.status == 0) {
      results.push_back(acceptance(line.id, {line.ignored}));
    } else {
      results.push_back({{"status", line.status}, {"detail", line.detail}});
    }
  }
  connection.respond(failed ? 207 : 200, "application/json", jsonText({{"results", results}}));
}

/// Publishes with new events are answered in the order of the journal.
void Publisher::defer(server::Exchange& connection, Deferred what, bool in_order) {
  what.deadline_us = base::microseconds(parts_.loop.now()) + kPeerWaitUs;
  what.connection = connection.id();
  (in_order ? deferred_ : repeats_).push_back(std::move(what));
  if (!timer_.active()) timer_ = parts_.loop.after(Duration(1000), [this] { expire(); });
  acknowledged(parts_.acknowledged.load(std::memory_order_acquire));
}

void Publisher::acknowledged(std::uint64_t position) {
  while (!deferred_.empty() && deferred_.front().position <= position) {
    const Deferred done = std::move(deferred_.front());
    deferred_.pop_front();
    reply(done);
  }
  settleRepeats();
}

void Publisher::held(std::shared_ptr<const std::vector<Identity>> highest) {
  held_ = std::move(highest);
  settleRepeats();
}

bool Publisher::settled(const Deferred& deferred) const {
  if (deferred.position > parts_.acknowledged.load(std::memory_order_acquire)) return false;
  return std::ranges::all_of(deferred.others,
                             [this](const Identity& id) { return held_ && highestOf(*held_, id.origin) >= id.number; });
}

void Publisher::settleRepeats() {
  if (repeats_.empty()) return;
  std::deque<Deferred> ready;
  for (auto& deferred : std::exchange(repeats_, {})) {
    (settled(deferred) ? ready : repeats_).push_back(std::move(deferred));
  }
  for (const auto& deferred : ready) reply(deferred);
}

void Publisher::reply(const Deferred& done) {
  auto* connection = server_->find(done.connection);
  if (connection == nullptr) return;
  if (parts_.journal.listing().totals().lost.leftOut(done.first, done.last)) {
    connection->retryLater(503, kUnread);
  } else if (done.batch) {
    answerBatch(*connection, *done.batch);
  } else {
    respondTo(*connection, done.id, done.remarks);
  }
  server_->answered(*connection);
}

/// The event is in the journal and will reach the peers; only that they have it cannot be promised yet.
void Publisher::expire() {
  const std::int64_t now = base::microseconds(parts_.loop.now());
  std::vector<server::ConnectionId> late;
  for (auto* queue : {&deferred_, &repeats_}) {
    for (; !queue->empty() && queue->front().deadline_us <= now; queue->pop_front()) {
      late.push_back(queue->front().connection);
    }
  }
  for (const auto& id : late) {
    auto* connection = server_->find(id);
    if (connection == nullptr) continue;
    connection->retryLater(503, "publish.wait: not every peer has the event yet; it stays published");
    server_->answered(*connection);
  }
  const bool idle = deferred_.empty() && repeats_.empty();
  timer_ = idle ? Registration() : parts_.loop.after(Duration(1000), [this] { expire(); });
}

}  // namespace sse::api
