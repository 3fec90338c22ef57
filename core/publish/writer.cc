#include "publish/writer.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace sse::publish {
namespace {

using channel::Ending;
using channel::Step;

constexpr int kMaxTries = 5;  ///< attempts to open a channel that other writers are changing concurrently
/// If a resent body arrives slowly, its writer takes over after this time without finishing the comparison. Otherwise
/// the run could time out as `lost`.
constexpr Duration kLongestCheck{500};
/// How long a request waits for marks that are in transit between peers.
constexpr Duration kLateMarks{500};
constexpr std::size_t kKeptBuffer = 4 << 10;
constexpr const char* kNoRoomForLine =
    "body: not enough buffer memory for another long line or block (limits.unfinished_lines); resume with the same "
    "Idempotency-Key";
constexpr const char* kOtherBody =
    "Idempotency-Key: already used for a different body in this channel; to continue that body, set Upload-Offset to "
    "the value of bytes in the last response, and to send another body, use a new key";
constexpr const char* kSkippedBytes =
    "bytes before the stored offset were skipped as a retry; to append, set Upload-Offset to the value of bytes in the "
    "last response";
constexpr const char* kUnfinishedRest =
    "the body ends with an unfinished line, block or character, which was not stored; send it again with its ending, "
    "such as the newline of an NDJSON line";

Error tryAgain(const char* why) { return {Code::Unavailable, why}; }
Error takenNoMore(std::string why) { return {Code::AlreadyExists, std::move(why)}; }

Error whyClosed(const channel::Run& run) {
  if (run.deleted) return takenNoMore("channel: it was deleted");
  return takenNoMore(run.ended() ? "channel: it has ended" : "channel: another request is now writing to it");
}

channel::Basis::Found foundOf(const channel::Run& run) {
  using Found = channel::Basis::Found;
  if (!run.begun()) return Found::NoRun;
  return run.growing() ? Found::GrowingRun : Found::EndedRun;
}

/// How often an idle writer restarts its timeout.
std::uint32_t refreshIntervalMs(const Writer::Config& config) { return config.timeout_ms / 3; }

/// Returns the writer timeout to store in marks. A request with `?end=pause` and no new bytes appends no mark if the
/// newest one is less than a refresh interval old. Adding that interval gives the client its whole timeout after such a
/// request.
std::uint32_t storedTimeoutMs(const Writer::Config& config) {
  return config.timeout_ms + (config.pauses() ? refreshIntervalMs(config) : 0);
}

std::size_t slotsOf(const Submissions& pieces) {
  std::size_t slots = 0;
  for (const auto& piece : pieces) slots += 1 + piece.entry->footprint() / InflightLimiter::kSlotBytes;
  return slots;
}

}  // namespace

Writer::Writer(Appender& appender, Config config, std::unique_ptr<Client> client)
    : appender_(appender),
      config_(std::move(config)),
      client_(std::move(client)),
      cutter_(config_.kind, config_.max_bytes),
      at_(config_.from),
      marked_at_(appender.loop().now()) {
  if (at_ == 0) digest_ = channel::kEmptyDigest;
}

channel::WriterMark Writer::nextMark(Step step) {
  marked_at_ = appender_.loop().now();
  ++mark_.count;
  auto mark = mark_;
  mark.step = step;
  mark.from = mark.to;
  return mark;
}

void Writer::appendMark(const channel::WriterMark& mark, Source source,
                        std::function<void(const channel::Submission&)> done) {
  appender_.append(
      {{channel::entryOf(config_.channel, mark)}}, source,
      [self = shared_from_this(), done = std::move(done)](std::size_t, const channel::Submission& outcome) {
        if (done) done(outcome);
      });
}

Source Writer::lastSource() const {
  if (config_.pauses()) return Source::Writer;
  return config_.ends() || at_ == 0 ? Source::BodyEnd : Source::BodyClose;
}

// Opening the run.

void Writer::begin() {
  if (!appender_.hasPeers()) return decide();
  // The previous body may have gone to a peer, and this node may have acknowledged its marks before adding them to the
  // journal. Wait until the journal has them.
  appender_.catchUp([self = shared_from_this()](bool known) { self->decideIfKnown(known); });
}

void Writer::recover() {
  if (++recoveries_ > kMaxRecoveries) return abort(tryAgain(kEvictedRepeatedly));
  state_ = State::Opening;
  setReading(false);
  appender_.recover(config_.channel, [self = shared_from_this()](bool known) { self->decideIfKnown(known); });
}

void Writer::decideIfKnown(bool known) {
  if (!known) return abort(tryAgain(kLogAway));
  if (!isOver()) decide();
}

void Writer::decide() {
  const auto found = snapshot();
  if (found.unknown) return recover();
  const auto& run = found.run;
  const auto* body = run.find(config_.key);
  stored_ = body != nullptr ? *body : channel::Body();
  last_id_ = run.last_id;
  auto rejection = rejectionBy(found);
  // A rejection or the response to a duplicate is final. Catch up with the event log first, in case it has marks or a
  // deletion of the channel that this node has not read yet.
  if ((rejection || stored_.complete) && appender_.shared().hasLog() && !std::exchange(caught_up_, true)) {
    state_ = State::Opening;
    setReading(false);
    return appender_.catchUp([self = shared_from_this()](bool current) { self->decideIfKnown(current); });
  }
  if (mayLackMarks(found) && appender_.loop().now() - marked_at_ < kLateMarks) {
    state_ = State::Postponed;
    return setReading(false);
  }
  if (rejection) {
    conflict_ = rejection->conflict;
    if (conflict_ == Conflict::OffsetMismatch) {
      appender_.shared().journal.runs().noteRewind(config_.channel, base::microseconds(appender_.loop().now()));
    }
    return abort(std::move(rejection->error));
  }
  if (body != nullptr) return resume(found, *body);
  if (run.growing() && !renews(found)) return open(found, Step::Open);
  beginRun(found);
}

/// A writer sends `?new=true` only once, so it still applies if a failover has undone the replacement.
bool Writer::renews(const channel::ChannelState& found) const {
  return config_.renews || (config_.resumes && config_.key != 0 && config_.key == found.vanished_key);
}

bool Writer::mayLackMarks(const channel::ChannelState& found) const {
  if (!appender_.hasPeers()) return false;
  // A `POST` into a run can arrive from one peer before the run's Begin arrives from another.
  if (!found.run.begun() && found.plain) return true;
  // A request with `?end=pause` waits only briefly for peers, so the client's next request can reach this node before
  // the previous request's marks do.
  return config_.from > stored_.bytes || (config_.resumes && found.run.deleted);
}

void Writer::beginRun(const channel::ChannelState& found) {
  using channel::Headroom;
  const bool has_headroom = found.headroom == Headroom::Plenty || found.run.growing() ||
                            (found.headroom == Headroom::Reserve && (config_.ends() || client_->mayUseReserve()));
  if (!has_headroom) return abort(rejectNewRun(found.headroom, appender_.shared().counters));
  state_ = State::Postponed;
  if (tries_ > 0 || client_->mayBegin()) open(found, Step::Begin);
}

std::optional<Writer::Rejection> Writer::rejectionBy(const channel::ChannelState& found) const {
  const auto& run = found.run;
  const auto* body = run.find(config_.key);
  if (run.edited)
    return Rejection{
        takenNoMore("channel: it is managed by a protocol plugin; write to it through that protocol's API")};
  if (body != nullptr && !body->complete && (run.ended() || body != &run.body)) return Rejection{whyClosed(run)};
  // The run may continue on the other side of a partition. Beginning it again here would repeat its text.
  if (config_.resumes && body == nullptr && !run.growing() && !run.deleted && appender_.shared().peers.isCutOff()) {
    return Rejection{
        tryAgain("channel: this node does not know the run and cannot reach its peers; retry on another node")};
  }
  if (body == nullptr && run.ended() && !renews(found)) {
    return Rejection{takenNoMore("channel: it has ended; to start a new run, add ?new=true"), Conflict::NewRequired};
  }
  if ((config_.from > 0 || config_.resumes) && run.deleted) return Rejection{whyClosed(run)};
  const bool adds_to_run = run.growing() && config_.at_body_end == AtBodyEnd::KeepRunOpen && !config_.renews;
  if (adds_to_run && body != nullptr && body->of_earlier_run) return Rejection{{Code::Conflict, kKeyOfEarlierRun}};
  if (config_.from > stored_.bytes) return Rejection{offsetError(body != nullptr), Conflict::OffsetMismatch};
  if (at_ > stored_.bytes) {
    return Rejection{
        tryAgain("channel: it changed while the body was being compared with the stored data; resend the body")};
  }
  if (!run.begun() && found.plain) {
    return Rejection{
        takenNoMore("channel: it contains ordinary events, and a run would end it for its subscribers; use another "
                    "channel name, or delete the channel first")};
  }
  if (body != nullptr || !run.growing() || renews(found) || run.state == channel::Run::Writer::None) {
    return std::nullopt;
  }
  return Rejection{takenNoMore("channel: it has another writer; send that writer's Idempotency-Key to resume its run, "
                               "or add ?new=true to start a new run"),
                   Conflict::NewRequired};
}

Error Writer::offsetError(bool knows_key) const {
  const char* advice = knows_key ? "; resend the body from the stored offset"
                                 : "; nothing is stored under this Idempotency-Key, so start at 0 and send the same "
                                   "key in each request of the run";
  return takenNoMore("Upload-Offset: expected at most " + std::to_string(stored_.bytes) + ", got " +
                     std::to_string(config_.from) + advice);
}

void Writer::resume(const channel::ChannelState& found, const channel::Body& body) {
  if (!digest_ && at_ == body.bytes) digest_ = body.digest;
  if (!digest_ && &body == &found.run.body) digest_ = appender_.shared().journal.runs().digestAt(config_.channel, at_);
  const bool checks_first = tries_ == 0 && (config_.pauses() || found.run.state == channel::Run::Writer::Here);
  if (!body.complete && !checks_first) return open(found, Step::Open);
  state_ = body.complete ? State::Repeating : State::Checking;
  work();
}

void Writer::takeOver() {
  ++tries_;
  decide();
}

void Writer::open(const channel::ChannelState& found, Step step) {
  if (++tries_ > kMaxTries)
    return abort(tryAgain("channel: other writers are changing it concurrently; retry the request"));
  state_ = State::Opening;
  setReading(false);
  const Shared& shared = appender_.shared();
  const auto& run = found.run;
  Submissions marks;
  if (step == Step::Begin && run.growing()) marks.push_back({endOf(shared, config_.channel, found, {Ending::Stopped})});
  mark_ = {.run = step == Step::Begin ? run.nextRun(shared.unix_ms(), shared.random()) : run.id,
           .writer = run.nextWriter(shared.random(), found.may_miss_lost_writers),
           .key = config_.key,
           .timeout_ms = storedTimeoutMs(config_),
           .ttl_ms = config_.ttl_ms};
  auto mark = nextMark(step);
  mark.about = config_.about;
  // Peers buffer a mark until they have the event `after`. For an Open, that is only the previous body's last event. If
  // the Open also had to wait for a newer `POST`, the next body could overtake the Open.
  mark.after = step == Step::Open ? run.body.last_id : found.newest;
  mark.basis = {.found = foundOf(run), .renews = config_.renews, .read = found.head.number, .body = run.body.name};
  marks.push_back({channel::entryOf(config_.channel, mark)});
  const auto done = [self = shared_from_this(), last = marks.size() - 1](std::size_t index, const auto& outcome) {
    if (index == last) self->opened(outcome);
  };
  appender_.append(std::move(marks), Source::Writer, done);
}

/// Handles the outcome of appending the Begin or Open. Only now is it certain how much of the body is stored.
void Writer::opened(const channel::Submission& outcome) {
  // If a failover loses this mark, the later ones must not start a run that lacks its first chunks.
  if (appender_.shared().hasLog()) mark_.after = outcome.identity;
  if (isOver()) {
    if (outcome.accepted()) appendMark(nextMark(Step::Away), Source::Writer, nullptr);
    return;
  }
  // If an earlier mark of this request was accepted, the request has since lost the run, possibly to the client's own
  // retry. It must not take the run back, so only a request that never had the run decides again.
  if (outcome.isLeftOut()) return reopened_ ? failSuperseded() : decide();
  if (!outcome.accepted()) return failAppend(outcome);
  const auto found = snapshot();
  if (found.run.writer != mark_.writer || !found.run.growing()) return failSuperseded();
  // Each writer of a run needs a higher number than the previous one. If the log has failed over since this number was
  // chosen, other nodes may have seen writers that the log lost, and rejected it. Open the run again with a higher one.
  reopened_ = found.may_miss_lost_writers;
  if (reopened_) return open(found, Step::Open);
  turn_ = found.turn;
  opened_run_ = mark_.run;
  stored_ = found.run.body;
  last_id_ = outcome.identity;
  mark_.to = stored_.bytes;
  state_ = State::Writing;
  // If the event log was rolled back to a snapshot while the mark was in flight, the stored body can now end before
  // this request's offset.
  if (auto rejection = at_ > stored_.bytes ? rejectionBy(found) : std::nullopt) {
    conflict_ = rejection->conflict;
    return abort(std::move(rejection->error));
  }
  work();
}

// Writing the body.

void Writer::onBody(std::string_view bytes) {
  buffer_.append(bytes);
  work();
}

void Writer::onBodyEnd() {
  body_ended_ = true;
  work();
}

void Writer::work() {
  if (state_ != State::Checking && state_ != State::Repeating && state_ != State::Writing) return;
  if (!skipStored()) return abort(Error{Code::Conflict, kOtherBody});
  // `level` means that no stored bytes are left to skip. The body of a request with `?end=pause` may also end before
  // the stored offset, for example if the request is a late duplicate.
  const bool level = at_ >= stored_.bytes || body_ended_;
  if (level && state_ == State::Checking) {
    if (!config_.pauses() || !unread().empty()) return takeOver();
    if (body_ended_) return finishIdlePause();
  }
  if (level && state_ == State::Repeating && body_ended_) {
    state_ = State::Closing;
    return appender_.confirm(stored_.last_id, lastSource(), [self = shared_from_this()](const Result<void>& confirmed) {
      confirmed ? self->succeed(self->stored_.last_id) : self->finish(confirmed);
    });
  }
  const bool waits = level && state_ == State::Writing && !write();
  buffer_.erase(0, std::exchange(used_, 0));
  const std::size_t unfinished = buffer_.size() > kKeptBuffer ? buffer_.size() : 0;
  if (!waits && state_ == State::Writing && !client_->mayHold(unfinished)) abort(tryAgain(kNoRoomForLine));
  if (isOver()) buffer_.clear();
  if (buffer_.capacity() > std::max(kKeptBuffer, 4 * buffer_.size())) buffer_.shrink_to_fit();
  if (state_ != State::Closing && !isOver()) setReading(!held_back_ && !(waits && buffer_.size() >= kFullBuffer));
}

void Writer::finishIdlePause() {
  const auto found = snapshot();
  const auto& run = found.run;
  const bool is_current = run.growing() && run.body.key == config_.key && !run.body.complete && run.body.bytes >= at_;
  const bool has_same_config = run.timeout_ms == storedTimeoutMs(config_) && run.ttl_ms == config_.ttl_ms;
  const auto silent_ms = (base::microseconds(appender_.loop().now()) - found.active_us) / 1000;
  if (!is_current || !has_same_config || silent_ms >= refreshIntervalMs(config_)) return takeOver();
  stored_ = run.body;
  last_id_ = run.last_id;
  // A poll (a request without bytes) acknowledges nothing new, so it need not wait for peers. A retry does wait,
  // because its response may be the first acknowledgement of these bytes that the client receives.
  const bool is_poll = at_ == config_.from && stored_.bytes > 0;
  is_poll ? finish({}) : succeed(stored_.last_id);
}

void Writer::consume(std::size_t size) {
  if (digest_) digest_ = channel::digestOn(*digest_, unread().substr(0, size));
  used_ += size;
  at_ += size;
}

/// Skips the input that the channel has already stored. Returns false if it differs from the stored bytes.
bool Writer::skipStored() {
  if (at_ < stored_.bytes) {
    if (config_.pauses() && !unread().empty()) hint_ = kSkippedBytes;
    consume(std::min<std::size_t>(unread().size(), stored_.bytes - at_));
    if (at_ < stored_.bytes) return !body_ended_ || config_.pauses();
    if (digest_.value_or(stored_.digest) != stored_.digest) return false;
  }
  if (!digest_) digest_ = stored_.digest;
  return state_ != State::Repeating || unread().empty();
}

bool Writer::write() {
  while (state_ == State::Writing && !unread().empty()) {
    if (cuts_ >= slice_) return false;
    const bool lot_is_full = unread().size() >= kFullBuffer || body_ended_;
    if (on_way_ >= InflightLimiter::kLot || (on_way_ > 0 && !lot_is_full) || !reserveSlots()) return false;
    auto pieces = cutPieces();
    const bool cut = pieces && !pieces->empty();
    appendLot(cut ? std::move(*pieces) : Submissions());
    if (!pieces) abort(pieces.error());
    if (cuts_ >= slice_) {
      yield();
    } else if (!cut) {
      // The rest is an unfinished line, SSE event or character, which the client's next request sends again.
      if (config_.pauses() && body_ended_ && !held_back_) {
        if (!unread().empty()) hint_ = kUnfinishedRest;
        buffer_.resize(used_);
      }
      break;
    }
  }
  if (state_ == State::Writing && body_ended_ && unread().empty() && on_way_ == 0) config_.pauses() ? pause() : close();
  return !held_back_;
}

void Writer::yield() {
  appender_.loop().post([self = shared_from_this()] {
    self->cuts_ = 0;
    self->work();
  });
}

bool Writer::reserveSlots() {
  Shared& shared = appender_.shared();
  if (!shared.hasLog() || reservation_ != Reservation::None) return reservation_ != Reservation::Awaited;
  const auto go_on = [self = shared_from_this()] {
    self->reservation_ = Reservation::Reserved;
    self->work();
    self->appendLot({});
  };
  const bool reserved = shared.inflight.reserve([go_on, &loop = appender_.loop()] { loop.post(go_on); });
  reservation_ = reserved ? Reservation::Reserved : Reservation::Awaited;
  if (!reserved) shared.counters.writers_waited.add();
  return reserved;
}

/// Appends the chunks in `pieces`, if any, and returns the reserved slots that they do not need to the InflightLimiter.
void Writer::appendLot(Submissions pieces) {
  const std::size_t slots = reservation_ == Reservation::Reserved ? slotsOf(pieces) : 0;
  if (reservation_ == Reservation::Reserved) {
    reservation_ = Reservation::None;
    appender_.shared().inflight.exchange(InflightLimiter::kLot, slots);
  }
  if (pieces.empty()) return;
  on_way_ += pieces.size();
  const auto done = [self = shared_from_this(), slots, last = pieces.size() - 1](std::size_t index,
                                                                                 const auto& outcome) {
    self->onPieceStored(outcome);
    if (index < last || slots == 0) return;
    self->appender_.shared().inflight.exchange(slots, 0);
    self->work();
  };
  appender_.append(std::move(pieces), Source::Writer, done);
}

bool Writer::filter(const BodyCutter::Cut& cut, Filters::Changes& changes) {
  // Filters must not rewrite plain text. If a chunk overlaps stored bytes, the journal trims it using offsets in the
  // original body, which would not match the rewritten text.
  const bool is_text = config_.kind == BodyCutter::Kind::Text;
  const std::string_view channel = config_.channel;
  auto checked =
      appender_.shared().filters.check({.type = is_text ? FilterEvent::Type::RunText : FilterEvent::Type::RunEvent,
                                        .channels = {&channel, 1},
                                        .event = cut.event,
                                        .data = *cut.data,
                                        .identity = config_.identity,
                                        .may_rewrite = !is_text});
  if (!checked) {
    filter_error_ = std::move(checked).error();
    return false;
  }
  changes = std::move(checked).value();
  return true;
}

Result<bool> Writer::admit(BodyCutter::Cut& cut, Filters::Changes& changes) {
  if (held_changes_) {
    changes = std::move(*held_changes_);
    held_changes_.reset();
  } else {
    if (auto fits = client_->mayStore(at_, cut); !fits || !*fits) return fits;
    if (!client_->mayPublish()) return false;
    if (appender_.shared().filters.empty()) return true;
    if (!filter(cut, changes)) return *filter_error_;
  }
  if (changes.event) cut.event = *changes.event;
  if (changes.data) cut.data = *changes.data;
  auto fits = client_->mayStore(at_, cut);
  if (!fits || !*fits) held_changes_ = std::make_unique<Filters::Changes>(std::move(changes));
  return fits;
}

/// Splits the buffered input into chunks. If an error follows valid events, the next call returns it, so that those
/// events are appended first.
Result<Submissions> Writer::cutPieces() {
  if (filter_error_) return *filter_error_;
  Filters::Changes changes;
  Submissions pieces;
  while (on_way_ + pieces.size() < InflightLimiter::kLot && !unread().empty() && cuts_ < slice_) {
    auto cut = cutter_.cut(unread(), at_ == 0, body_ended_ && !config_.pauses());
    if (!cut && pieces.empty()) return cut.error();
    if (!cut || cut->size == 0) break;
    const auto admitted = cut->data ? admit(*cut, changes) : Result<bool>(true);
    if (!admitted && pieces.empty()) return admitted.error();
    held_back_ = admitted && !*admitted;
    if (!admitted || held_back_) break;
    consume(cut->size);
    if (++cuts_ == kMinSlice) {
      slice_ = std::clamp(appender_.shared().journal.history().eventsPerStep(), kMinSlice, kSlice);
    }
    if (!cut->data) continue;
    auto piece = nextMark(Step::Piece);
    piece.to = mark_.to = at_;
    piece.digest = mark_.digest = digest_.value_or(0);
    pieces.push_back({channel::entryOf(config_.channel, piece, cut->event, cut->data)});
  }
  return pieces;
}

void Writer::onPieceStored(const channel::Submission& outcome) {
  --on_way_;
  if (outcome.outcome != channel::Submission::Outcome::Appended) return failAppend(outcome);
  const auto piece = std::get<channel::WriterMark>(channel::parseMark(outcome.entry->idempotency()));
  stored_.bytes = piece.to;
  stored_.digest = piece.digest;
  ++stored_.events;
  last_id_ = outcome.identity;
}

void Writer::setReading(bool reading) {
  if (body_ended_ || std::exchange(reading_, reading) == reading) return;
  if (!client_->setReading(reading)) abort(std::nullopt);
}

void Writer::tick() {
  const auto silent = appender_.loop().now() - marked_at_;
  if (state_ == State::Postponed) {
    state_ = State::Opening;
    return decide();
  }
  if (state_ == State::Checking && silent >= kLongestCheck) return takeOver();
  if (state_ != State::Writing) return;
  if (turn_->load(std::memory_order_relaxed) != mark_.writer) return failSuperseded();
  if (on_way_ == 0 && silent >= Duration(refreshIntervalMs(config_)))
    appendMark(nextMark(Step::Alive), Source::Writer, nullptr);
  if (held_back_) work();
}

// Finishing the request.

void Writer::close() {
  // A body without any event is typically an LLM server's error response that was piped through.
  if (config_.kind == BodyCutter::Kind::Blocks && stored_.events == 0 && at_ > 0) {
    return abort(invalid("body: expected text/event-stream, got no block with data"));
  }
  state_ = State::Closing;
  auto mark = nextMark(config_.ends() ? Step::End : Step::Close);
  mark.ending = config_.ends() ? Ending::Done : Ending::None;
  mark.to = at_;
  mark.digest = digest_.value_or(0);
  if (config_.ends() && !appender_.shared().hasLog()) mark.after = snapshot().newest;
  appendMark(mark, lastSource(), [this](const channel::Submission& outcome) {
    const bool stored = outcome.accepted() || outcome.outcome == channel::Submission::Outcome::Unconfirmed;
    if (!stored) return failAppend(outcome);
    turn_.reset();
    stored_.bytes = at_;
    last_id_ = outcome.identity;
    outcome.accepted() ? succeed(outcome.identity) : finish(refusalOf(outcome));
  });
}

/// Replies only once the Away mark is stored. Otherwise the next request's Open could reach the event log first.
void Writer::pause() {
  state_ = State::Closing;
  appendMark(nextMark(Step::Away), Source::Writer, [this](const channel::Submission& outcome) {
    if (!outcome.accepted()) return failAppend(outcome);
    turn_.reset();
    succeed(outcome.identity);
  });
}

void Writer::succeed(const Identity& mark) {
  if (!appender_.isImmediate(lastSource())) return finish({});
  state_ = State::Closing;
  appender_.waitBriefly(mark, [self = shared_from_this()] { self->finish({}); });
}

void Writer::finish(const Result<void>& confirmed) {
  state_ = State::Over;
  reply(confirmed ? std::nullopt : std::optional(confirmed.error()));
}

void Writer::failAppend(const channel::Submission& outcome) {
  if (isOver()) return;
  if (outcome.isLeftOut()) return failSuperseded();
  auto refusal = refusalOf(outcome);
  if (refusal.code != Code::TooLarge) refusal.code = Code::Unavailable;
  end(std::move(refusal));
}

/// Called when the channel no longer accepts this request's marks. If another request with the same key has taken over,
/// no node can know which of the two clients is dead. The error is therefore retryable, and the live client will retry.
void Writer::failSuperseded() {
  const auto run = snapshot().run;
  if (run.growing() && run.writer == mark_.writer) {
    return end(tryAgain("channel: a chunk was not stored; resume with the same Idempotency-Key"));
  }
  turn_.reset();
  // Numbers only increase, so a lower one means that the event log has lost this request's Begin or Open.
  const bool is_rolled_back = run.id < mark_.run || (run.growing() && run.id == mark_.run && run.writer < mark_.writer);
  if (run.id == 0 || (is_rolled_back && appender_.shared().hasLog()))
    return end(tryAgain("channel: this node has lost the run; resend the whole body"));
  const auto* body = run.find(config_.key);
  if (body != nullptr && (body->complete || (run.growing() && body == &run.body))) {
    return end(tryAgain("channel: another request with this Idempotency-Key has taken over; resend the body"));
  }
  end(whyClosed(run));
}

void Writer::abort(std::optional<Error> refusal) {
  if (state_ != State::Closing) end(std::move(refusal));
}

/// A permanent error is sent only after the chunks in flight have completed, so that it reports how much was stored.
void Writer::end(std::optional<Error> refusal) {
  if (std::exchange(state_, State::Over) == State::Over) return;
  if (refusal) appender_.shared().counters.refused.add();
  const bool waits = refusal && turn_ != nullptr && refusal->code != Code::Unavailable;
  if (refusal && !waits) reply(refusal);
  if (waits) setReading(false);
  if (turn_ == nullptr) return;
  appendMark(nextMark(Step::Away), Source::Writer, [this, waits, refusal](const channel::Submission& /*outcome*/) {
    if (waits) reply(refusal);
  });
}

void Writer::reply(std::optional<Error> refusal) {
  const auto run = snapshot().run;
  const bool replaced = run.begun() && opened_run_ != 0 && run.id != opened_run_;
  auto ending = run.endingFor(config_.key);
  if (refusal && replaced) ending = Ending::Stopped;
  if (!refusal && opened_run_ != 0) ending = config_.ends() ? Ending::Done : Ending::None;
  const bool filtered = refusal && filter_error_ && refusal->text == filter_error_->text;
  client_->reply({std::move(refusal), stored_.bytes, stored_.events, last_id_, ending, conflict_, filtered, hint_});
}

channel::EntryRef endOf(const Shared& shared, std::string_view channel, const channel::ChannelState& found,
                        const EndRequest& request) {
  const auto& run = found.run;
  const bool failed = request.ending == Ending::Lost;
  const channel::WriterMark mark{.step = Step::End,
                                 .ending = failed ? Ending::Stopped : request.ending,
                                 .run = run.id,
                                 .count = shared.random(),
                                 .key = request.key,
                                 .after = found.newest,
                                 .basis = {.body = run.body.name, .bytes = run.body.bytes},
                                 .failed = failed};
  return channel::entryOf(channel, mark, {}, request.detail);
}

}  // namespace sse::publish
