#include "channel/runs/runs.h"

#include <algorithm>
#include <utility>

#include "channel/frame.h"
#include "channel/history.h"
#include "sse/channel_pattern.h"
#include "sse/channel_protocol.h"
#include "sse/log_status.h"
#include "sse/presence.h"
#include "sse/units.h"

namespace sse::channel {
namespace {

/// Limits how many extra entries of a channel a search examines, because it holds the journal's lock.
constexpr std::uint32_t kMaxSearched = 4096;
/// A writer whose node has crashed is expected to restart its body on another node within this time.
constexpr std::int64_t kDoubtUs = 60'000'000;
/// A channel whose Edits the event log has evicted counts as expired if it has less than this time left to live. The
/// event log's age limit evicts an Edit at about the time when its channel expires.
constexpr std::int64_t kMinKeptMs = 2000;

/// Returns false if the entry precedes the query's start position in every log that contains it.
bool isSince(const Entry& entry, const Query& query) {
  if (query.since.empty()) return true;
  if (entry.kind() == EventKind::Hole && query.since.back() != UINT64_MAX) return true;  // may affect a run
  if (entry.channel().empty()) return entry.position() > query.since.back();
  for (std::size_t i = 0; i < query.logs.size(); ++i) {
    const auto& name = query.logs[i]->name();
    bool has = name == entry.channel() || (ChannelPattern::isName(name) && !isPresenceChannel(entry.channel()));
    forEachName(entry.moreChannels(), [&](std::string_view other) { has = has || other == name; });
    if (has && entry.position() > query.since[i]) return true;
  }
  return false;
}

/// Returns true if the channel's state must be recovered from the event log before a writer can use it.
bool needsRecovery(const StoredLog* log, const Retention& retention) {
  if (log == nullptr) return retention.forgottenFloor() > retention.log_begins;
  if (log->recovered) return false;
  if (!log->growth) return log->floor() > retention.log_begins && log->deletion() == 0;
  const LocalRunState& run_state = *log->growth;
  return run_state.skips ||
         (run_state.unknown_upto > retention.log_begins && (!run_state.run.whole || run_state.follows_unknown));
}

Headroom headroomOf(const Retention& retention) {
  if (!retention.limits().memory.accepts_runs) return Headroom::NoMemory;
  const std::size_t budget = retention.stateBudget();
  if (retention.runs.state_bytes >= budget) return Headroom::None;
  return retention.runs.state_bytes >= budget / 8 * 7 ? Headroom::Reserve : Headroom::Plenty;
}

/// Collects the values and the remaining lifetime of a channel whose Edits the event log has evicted. Edits written by
/// 0.1.0 preview 3 have no expiry time, so theirs is derived from the run's TTL.
DroppedEdits droppedOf(const StoredLog& log, std::int64_t now_us, std::int64_t unix_ms) {
  constexpr std::size_t kAroundValue = 12;
  const LocalRunState& run_state = *log.growth;
  DroppedEdits dropped{log.name(), valuesIn(run_state.edits.newestValues())};
  const auto until = dropped.values.extract(kKeptUntil);
  dropped.keep_ms = until ? std::int64_t{1000} * parseNumber<std::uint32_t>(until.mapped()).value_or(0) - unix_ms
                          : run_state.run.ttl_ms - (now_us - run_state.active_us) / 1000;
  std::size_t size = run_state.edits.newestValues().size();
  for (const auto& [name, value] : run_state.edits.values()) {
    size += name.size() + value.size() + kAroundValue;
    if (size > Edit::kMostEdit) break;
    dropped.values.emplace(name, value);
  }
  return dropped;
}

/// Returns true, and counts it, if another forced End has to wait for the next check.
bool defersForcedEnd(Retention& retention) {
  if (retention.overdue.size() < Runs::kMaxForcedEnds) return false;
  ++retention.runs.ends_deferred;
  return true;
}

bool dependsOnLostEvent(const Entry& entry, const LogHoles& holes) {
  if (holes.boundedCount() == 0) return false;
  return holes.before(parseMark(entry.idempotency()), {{}, entry.position(), entry.identity()}, {}).includes_basis;
}

bool isAmong(const Identity& event, const std::vector<Identity>& highest) {
  return event.number <= highestOf(highest, event.origin);
}

bool isLostEnd(const Entry& entry) {
  if (entry.step() != Step::End) return false;
  const Mark mark = parseMark(entry.idempotency());
  const auto* end = std::get_if<WriterMark>(&mark);
  return end != nullptr && end->ending == Ending::Lost;
}

/// Returns the digest of a body up to offset `to`, which lies inside `chunk`. `before` is the digest up to the start of
/// the chunk. Returns nullopt unless the chunk's data is a byte-for-byte copy of that part of the body.
std::optional<std::uint64_t> digestInside(const Entry& chunk, std::uint64_t before, std::uint64_t to) {
  const auto mark = std::get<WriterMark>(parseMark(chunk.idempotency()));
  const auto data = dataOf(chunk.body());
  if (digestOn(before, data) != mark.digest) return std::nullopt;
  return digestOn(before, std::string_view(data).substr(0, to - mark.from));
}

bool hasLostRun(const StoredLog& log) { return log.extra().loss.of_run_at != INT64_MIN; }

/// Returns true if events that this node never received belong to the newest run, or to an earlier run that was not
/// replaced with `?new=true`.
bool lacksPartOfRun(const StoredLog& log) {
  if (!hasLostRun(log) || log.run() == nullptr) return hasLostRun(log);
  const RelayRules& relay = log.growth->relay;
  const Identity& begin = log.run()->start_id;
  const auto is_behind_begin = [&](const Identity& lost) {
    return lost.origin == begin.origin ? lost.number > begin.number : relay.beganBefore(log.extra().loss.of_run_at);
  };
  return !log.run()->edited && (!relay.renews() || std::ranges::any_of(log.extra().lost.list(), is_behind_begin));
}

/// The result of searching a log backward for the chunks and Ends that a resuming client has received.
struct Trace {
  std::uint64_t named = 0;      ///< position of the entry that the client's event ID refers to
  std::uint64_t furthest = 0;   ///< position of the newest entry that the client's previous node had
  std::uint64_t hidden = 0;     ///< newest position that is hidden or missing here, but that the client may have
  bool at_end = false;          ///< `furthest` is an End
  bool ambiguous = false;       ///< the client's previous node may have had an entry newer than `furthest`
  bool names_last_end = false;  ///< the client's ID refers to an End rejected here, and the client lacks no chunk
};

Trace traceOf(const StoredLog& log, const Received& client) {
  Trace trace;
  bool lacks_piece = false;
  bool names_hidden_piece = false;
  std::uint32_t beyond = 0;
  for (std::uint32_t i = log.size(); i > 0 && beyond < kMaxSearched; --i) {
    const Entry& entry = *log.at(i - 1);
    const Identity& id = entry.identity();
    beyond += trace.furthest != 0 ? 1 : 0;
    if (trace.hidden == 0 && entry.breaksRun()) trace.hidden = entry.position();
    if (entry.step() != Step::Piece && entry.step() != Step::End) continue;
    if (id == client.last && !entry.hidden()) {
      trace.named = entry.position();
      break;
    }
    names_hidden_piece = names_hidden_piece || (id == client.last && entry.step() == Step::Piece);
    trace.names_last_end = trace.names_last_end || (id == client.last && entry.step() == Step::End);
    if (trace.hidden == 0 && entry.hidden() && isAmong(id, client.at_most)) trace.hidden = entry.position();
    // Do not assume that the client has a `lost` End. Its previous node may have received the End but rejected it.
    if (trace.furthest == 0 && !entry.hidden() && !isLostEnd(entry)) {
      if (isAmong(id, client.at_least)) {
        trace.furthest = entry.position();
        trace.at_end = entry.step() == Step::End;
      } else {
        trace.ambiguous = trace.ambiguous || isAmong(id, client.at_most);
        lacks_piece = lacks_piece || entry.step() == Step::Piece;
      }
    }
    if (trace.furthest != 0 && id.origin == client.last.origin && id.number < client.last.number) break;
  }
  trace.names_last_end = trace.names_last_end && !lacks_piece;
  // The client's last event is a chunk that this node rejected, and the run has an End here. The previous node may have
  // delivered that chunk because it knew the End only as a lost range, so the client may lack the End too.
  trace.ambiguous = trace.ambiguous || (names_hidden_piece && trace.at_end);
  return trace;
}

}  // namespace

ChannelState Runs::state(std::string_view channel) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  ChannelState state;
  state.head = parts_.names.nameOf(parts_.store.head());
  state.unknown = parts_.names.followsLog() && needsRecovery(log, parts_.retention);
  state.log_loss = parts_.retention.holes.newest();
  state.headroom = headroomOf(parts_.retention);
  if (log == nullptr) return state;
  state.plain = log->plain;
  if (log->size() > 0 && log->newest()->kind() != EventKind::Hole) state.newest = log->newest()->identity();
  state.run.deleted = log->deleted;
  if (!log->growth) return state;
  const LocalRunState& run_state = *log->growth;
  state.run = run_state.run;
  state.may_miss_lost_writers =
      parts_.names.followsLog() && state.run.growing() && parts_.intake.marks.lossInLog() >= state.run.renumbered;
  state.vanished_key = parts_.retention.vanished.keyOfSuccessor(log->name(), state.run);
  state.turn = run_state.turn;
  state.first_edit = run_state.edits.first();
  state.newest_edit = run_state.edits.changed();
  state.newest_edited_event = run_state.edits.newestEvent();
  state.value_bytes = run_state.edits.valueBytes();
  state.active_us = run_state.active_us;
  state.pause_us = run_state.pause_us;
  return state;
}

std::optional<std::string> Runs::value(std::string_view channel, std::string_view name,
                                       const ChannelState& seen) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  const Edits* edits = log != nullptr && log->growth ? &log->growth->edits : nullptr;
  if ((edits != nullptr ? edits->first() : 0) != seen.first_edit) return std::nullopt;
  if (edits == nullptr) return std::string();
  const auto found = edits->values().find(std::string(name));
  return found == edits->values().end() ? std::string() : found->second;
}

std::optional<std::uint64_t> Runs::digestAt(std::string_view channel, std::uint64_t to) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  if (log == nullptr || log->run() == nullptr) return std::nullopt;
  const Entry* containing = nullptr;
  for (std::uint32_t i = log->size(); i > 0 && log->size() - i < kMaxSearched; --i) {
    const Entry& entry = *log->at(i - 1);
    if (entry.step() != Step::Piece || entry.hidden()) continue;
    const Mark mark = parseMark(entry.idempotency());
    const auto* piece = std::get_if<WriterMark>(&mark);
    if (piece == nullptr || piece->key != log->run()->body.key) break;
    if (piece->to == to) return piece->digest;
    if (containing != nullptr) return digestInside(*containing, piece->digest, to);
    if (piece->to < to) break;
    if (piece->from < to) containing = &entry;
  }
  return containing != nullptr ? digestInside(*containing, kEmptyDigest, to) : std::nullopt;
}

std::vector<EntryRef> Runs::takeOverdue() {
  const base::Lock lock(parts_.mutex);
  return std::exchange(parts_.retention.overdue, {});
}

void Runs::restartTimeouts(std::int64_t now_us) {
  const base::Lock lock(parts_.mutex);
  parts_.retention.silence_from_us = now_us;
  parts_.retention.overdue.clear();
}

std::uint64_t Runs::unknownUpto(const Log* of, bool resumes) const {
  if (ChannelPattern::isName(of->name()) || isPresenceChannel(of->name())) return 0;
  const base::Lock lock(parts_.mutex);
  const StoredLog& log = stored(*of);
  if (log.recovered) return 0;
  if (!log.growth) return log.deletion() == 0 ? parts_.retention.unknownUpto() : 0;
  const LocalRunState& run_state = *log.growth;
  if (run_state.skips) return UINT64_MAX;
  const bool needed = resumes || !run_state.run.whole;
  return needed && run_state.unknown_upto > parts_.retention.log_begins ? run_state.unknown_upto : 0;
}

std::vector<std::string> Runs::takeSkipped() {
  const base::Lock lock(parts_.mutex);
  return parts_.intake.marks.takeSkipped();
}

std::vector<std::string> Runs::awaited() const {
  const base::Lock lock(parts_.mutex);
  std::vector<std::string> channels;
  parts_.store.channels().each([&channels](const StoredLog& log) {
    const Run* run = log.run();
    if (run != nullptr && run->growing() && !run->edited && log.loops.readers != 0) channels.push_back(log.name());
  });
  return channels;
}

bool Runs::isSkipped(std::string_view channel) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog* log = parts_.store.find(channel);
  return log != nullptr && log->growth && log->growth->skips;
}

std::uint64_t Runs::logLoss() const {
  const base::Lock lock(parts_.mutex);
  return parts_.retention.holes.newest();
}

std::uint64_t Runs::unboundedLogLoss() const {
  const base::Lock lock(parts_.mutex);
  return parts_.retention.holes.newestUnbounded();
}

std::uint64_t Runs::witnessedLogLoss() const {
  const base::Lock lock(parts_.mutex);
  return parts_.retention.witnessed_hole;
}

std::optional<std::uint64_t> Runs::holeCovering(std::uint64_t position) const {
  const base::Lock lock(parts_.mutex);
  const auto base = parts_.names.base();
  const auto hole = position > base ? parts_.retention.holes.covering(position - base) : std::nullopt;
  return hole ? std::optional(base + *hole) : std::nullopt;
}

std::uint64_t Runs::skippedUpto() const {
  const base::Lock lock(parts_.mutex);
  return parts_.intake.marks.skippedUpto();
}

bool Runs::hidesHole(const Log* of, const Entry& hole, std::uint64_t before) const {
  const auto survivor = of->marked.load(std::memory_order_relaxed) ? survivorOf(hole.view()) : std::nullopt;
  if (!survivor || before > parts_.names.base() + *survivor) return false;
  const base::Lock lock(parts_.mutex);
  const Run* run = stored(*of).run();
  // A channel keeps only the last of consecutive holes (MarkIntake::keepLossIn), which may stand for an unbounded one.
  return run != nullptr && run->verifiesHoleAt(hole.position()) && parts_.intake.marks.unboundedLoss() < run->start;
}

std::optional<std::uint64_t> Runs::oldestIdleMark() const {
  const base::Lock lock(parts_.mutex);
  const auto& idle = parts_.retention.idleRuns();
  return idle.empty() ? std::nullopt : std::optional(idle.begin()->first);
}

void Runs::endEvicted(std::uint64_t position) {
  const base::Lock lock(parts_.mutex);
  auto& overdue = parts_.retention.overdue;
  for (const auto& [last_mark, log] : parts_.retention.idleRuns()) {
    if (last_mark > position || defersForcedEnd(parts_.retention)) break;
    const Run& run = *log->run();
    // Posted events have no marks. If the log still has some, a new mark shows later nodes that they belong to a run.
    const bool has_events = parts_.names.positionOf(run.touched_id).value_or(0) > position;
    overdue.push_back(entryOf(log->name(), has_events ? run.repeatedClose() : run.lostEnd()));
  }
}

void Runs::endVanished(std::int64_t now_us) {
  const base::Lock lock(parts_.mutex);
  auto& retention = parts_.retention;
  retention.vanished.visitNext([&](const std::string& channel,
                                   const VanishedRuns::Record& record) SSE_REQUIRES(parts_.mutex) {
    using Action = VanishedRuns::Action;
    const StoredLog* log = parts_.store.find(channel);
    const LocalRunState* state = log != nullptr ? log->growth.get() : nullptr;
    // Any accepted mark or deletion since the failover has decided what becomes of the channel.
    const auto lost_at = parts_.names.positionOf(record.last_activity);
    if (state == nullptr || !lost_at || state->run.edited || std::max(state->run.last, state->run.placed) > *lost_at) {
      return Action::Remove;
    }
    if (state->run.id >= record.run) return Action::Remove;  // another failover has restored the run
    if (state->skips || !record.isOverdue(retention.silence_from_us, now_us)) return Action::Keep;
    if (defersForcedEnd(retention)) return Action::Stop;
    retention.overdue.push_back(entryOf(channel, record.end()));
    return Action::Keep;
  });
}

std::uint64_t Runs::logBegins() const {
  const base::Lock lock(parts_.mutex);
  return parts_.retention.log_begins;
}

std::optional<std::uint64_t> Runs::logBeginsBeforeEdits() const {
  const base::Lock lock(parts_.mutex);
  if (parts_.retention.edited().empty()) return std::nullopt;
  return parts_.retention.log_begins;
}

std::vector<DroppedEdits> Runs::findDropped(std::uint64_t position, std::size_t most, std::int64_t unix_ms) {
  const base::Lock lock(parts_.mutex);
  auto& retention = parts_.retention;
  retention.log_begins = std::max(retention.log_begins, position);
  std::vector<DroppedEdits> dropped;
  const auto& edited = retention.edited();
  for (auto next = edited.begin(); next != edited.end() && next->first <= retention.log_begins && most > 0; --most) {
    StoredLog& log = *next++->second;
    auto found = droppedOf(log, retention.latest(), unix_ms);
    if (found.keep_ms >= kMinKeptMs) {
      dropped.push_back(std::move(found));
    } else {
      retention.forgetRunState(log);
    }
  }
  return dropped;
}

std::size_t Runs::maxRejectedRanges() const {
  const base::Lock lock(parts_.mutex);
  return parts_.retention.limits().left_out_ranges;
}

void Runs::recover(std::string_view channel, RecoveredState recovered, std::int64_t now_us) {
  const base::Lock lock(parts_.mutex);
  auto& retention = parts_.retention;
  retention.log_begins = std::max(retention.log_begins, recovered.lost);
  retention.holes.add(recovered.holes);
  StoredLog* log = retention.findOrMake(channel, now_us);
  if (log == nullptr) return;
  log->plain = log->plain || recovered.plain;
  log->recovered = true;
  if (log->growth) log->growth->notePast();
  const Run& found = recovered.run_state.run;
  if (found.deleted && log->run() == nullptr) {
    log->deleted = true;
    // Keep the list of rejected marks. The event log still has the marks that were in flight during the deletion, and
    // readers must not receive them.
    LocalRunState& erased = parts_.intake.marks.runStateOf(*log);
    if (erased.run.id != 0) return;
    erased.run = found;
    erased.left_out = std::move(recovered.run_state.left_out);
    return;
  }
  const auto age_us = found.end ? ageUsOfEnd(found.end->idempotency()) : 0;
  if (!found.begun() || age_us >= retention.limits().ended_ms * 1000) return;
  LocalRunState& run_state = parts_.intake.marks.runStateOf(*log);
  if (run_state.run.id == found.id) {
    // Keep this node's state if it is more complete. The event log may have evicted marks after this node read them.
    if (run_state.run.whole && !found.whole) return;
    recovered.run_state.edits.addValuesOf(run_state.edits);
  } else {
    run_state.active_us = now_us - age_us;
  }
  static_cast<RunState&>(run_state) = std::move(recovered.run_state);
  retention.updateRunState(*log);
}

void Runs::noteRewind(std::string_view channel, std::int64_t now_us) {
  const base::Lock lock(parts_.mutex);
  if (!parts_.names.followsLog() || parts_.retention.log_begins <= parts_.names.base()) return;
  StoredLog* log = parts_.retention.findOrMake(channel, now_us);
  if (log != nullptr && log->run() == nullptr) log->extras().doubt_until = now_us + kDoubtUs;
}

Runs::Older Runs::judgeOlder(const Entry& entry, const Query& query) const {
  if (!visible(entry, query) || !isSince(entry, query)) return Older::Hidden;
  const bool is_hole_for_one_channel = entry.kind() == EventKind::Hole && query.logs.size() == 1;
  if (entry.step() == Step::None && !is_hole_for_one_channel) return Older::Shown;
  const base::Lock lock(parts_.mutex);
  if (is_hole_for_one_channel) {
    // Such a stream finishes with its run, so later holes concern it only if it has received a lost event.
    const auto survivor = survivorOf(entry.view());
    if (survivor && query.after > parts_.names.base() + *survivor) return Older::Shown;
    const Run* run = stored(*query.logs.front()).run();
    return run != nullptr && run->ended() && run->last < entry.position() ? Older::Hidden : Older::Shown;
  }
  // The page was read before a failover lost this mark and its verdict. The reader receives a gap at the hole.
  if (parts_.retention.holes.covering(entry.identity().number)) return Older::Hidden;
  // A channel in which every mark was rejected has no run, so it does not keep its list of rejected marks.
  if (dependsOnLostEvent(entry, parts_.retention.holes)) return Older::Hidden;
  const StoredLog* log = parts_.store.find(entry.channel());
  if (log == nullptr || !log->growth) return Older::Shown;
  const RejectedRanges& rejected = log->growth->left_out;
  if (entry.position() <= rejected.forgotten()) return Older::Forgotten;
  const RejectedRanges& discontinuities = log->growth->discontinuities;
  if (entry.position() <= discontinuities.forgotten()) return Older::Forgotten;
  const bool needs_gap = discontinuities.contains(entry.position());
  if (rejected.contains(entry.position())) return needs_gap ? Older::Forgotten : Older::Hidden;
  return needs_gap ? Older::ShownAfterGap : Older::Shown;
}

Placement Runs::place(const Log* of, const Received& client) const {
  const base::Lock lock(parts_.mutex);
  const StoredLog& log = stored(*of);
  if (log.run() == nullptr) return {};
  const Run& run = *log.run();
  const RelayRules& relay = log.growth->relay;
  const Trace trace = traceOf(log, client);
  // Nodes can have different Ends for one run. A client that has received any of them resumes at the end of the run,
  // because it would otherwise receive another End from each node.
  if (run.ended() && (run.last_id == client.last || trace.names_last_end)) {
    return {run.last, run.ending == Ending::Lost && !client.all_here};
  }
  if (trace.named != 0) return {trace.named, relay.isBroken() || lacksPartOfRun(log)};
  if (run.dropped_id == client.last) return {run.dropped, relay.isBroken() || log.floor() >= run.start};
  const bool ended_before = run.dropped_ending == Ending::Done || run.dropped_ending == Ending::Stopped;
  const bool between = trace.furthest <= run.dropped && ended_before && isAmong(run.dropped_id, client.at_least);
  const auto position = between ? run.dropped : trace.furthest;
  const auto fork = std::max(relay.fork(), parts_.intake.marks.lossAnywhere());
  const bool forked = fork != 0 && fork >= position && !between && !trace.at_end;
  const bool lacks_beginning = position < run.start && (!run.whole || log.floor() >= run.start);
  // The client may have chunks that this node hides or never received.
  const bool ahead =
      position < run.start ? trace.hidden >= run.start || hasLostRun(log) : lacksPartOfRun(log) && !trace.at_end;
  return {position, relay.isBroken() || !client.all_here || trace.ambiguous || forked || lacks_beginning || ahead};
}

bool Runs::missesRun(const Log* of) const {
  const base::Lock lock(parts_.mutex);
  return lacksPartOfRun(stored(*of));
}

void Runs::noteDoubt(Log* of, std::int64_t now_us) {
  const base::Lock lock(parts_.mutex);
  StoredLog& log = stored(*of);
  if (!ChannelPattern::isName(log.name())) log.extras().doubt_until = now_us + kDoubtUs;
}

}  // namespace sse::channel
