#include "resume/reader.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "channel/patterns/selection.h"
#include "resume/deletion_gaps.h"
#include "resume/joined_channels.h"
#include "resume/shown_id.h"
#include "sse/channel_pattern.h"
#include "sse/presence.h"

namespace sse::resume {
namespace {

/// A busy channel can evict more events between two reads, so a round gives up after this many.
constexpr int kMaxReads = 8;
/// The rest of a larger page is requested again.
constexpr std::size_t kMaxPageEntries = 512;

/// Returns the entries of `page`, together with the Ends in its range that the log has dropped and this node remembers.
std::vector<channel::EntryRef> withDroppedEnds(const Reader::Page& page, const Subscriber& subscriber,
                                               const channel::Runs& runs) {
  auto entries = page.entries;
  if (page.lost <= subscriber.cursor) return entries;
  for (const auto* log : subscriber.logs) {
    const auto end = runs.state(log->name()).run.end;
    if (!end || end->position() > std::min(page.lost, page.upto)) continue;
    const auto place = std::ranges::lower_bound(entries, end->position(), {}, &channel::Entry::position);
    if (place == entries.end() || (*place)->position() != end->position()) entries.insert(place, end);
  }
  return entries;
}

/// Returns the newest End among the runs of `logs`, or null unless all of them have ended by the position `upto`.
channel::EntryRef newestEnd(std::span<channel::Log* const> logs, std::uint64_t upto, const channel::Runs& runs) {
  channel::EntryRef newest;
  for (const auto* log : logs) {
    if (isPresenceChannel(log->name())) continue;
    const auto end = runs.state(log->name()).run.end;
    if (!end || end->position() > upto) return {};
    if (!newest || end->position() > newest->position()) newest = end;
  }
  return newest;
}

}  // namespace

Reader::Reader(const channel::Journal& journal, const Subscriber& subscriber, ReaderState& state, Batch& batch)
    : journal_(journal), subscriber_(subscriber), state_(state), batch_(batch) {
  batch_.owes_position = state_.owes_position;
}

bool Reader::read(const Page* page) {
  state_.first_cursor = std::min(state_.first_cursor, subscriber_.cursor);
  if (page != nullptr) {
    readPage(*page);
  } else if (!readJournal()) {
    return false;
  }
  for (const auto& entry : batch_.entries) {
    if (entry->discontinuous()) queueDiscontinuity(*entry);
  }
  return true;
}

// Reading the journal.

bool Reader::readJournal() {
  channel::Answer answer;
  for (int reads = 0; reads < kMaxReads; ++reads) {
    answer = journal_.read(query(), batch_.entries);
    if (!answer.lost) {
      batch_.upto = answer.upto;
      batch_.more = answer.more;
      if (answer.over) batch_.end = End::Complete;
      if (subscriber_.pace == Pace::Even && !stopBeforeDeletion()) return false;
      if (answer.truncated_run) queueTruncatedRuns();
      queueDeletions(answer);
      return true;
    }
    batch_.entries.clear();
    if (state_.awaits_page || requestPage(answer)) {
      batch_.upto = subscriber_.cursor;
      batch_.more = true;
      return true;
    }
    if (enterNewLog()) continue;
    // Before its first byte, a stream receives a gap instead of ending. Its client would learn nothing from an empty
    // response, and on a busy channel the next attempt could end in the same way.
    if (subscriber_.has_written && !answer.skips) break;
    if (answer.skips) {
      state_.as_kept = false;
      ++batch_.skips;
    }
    queueEvictions();
  }
  // The readers of a deleted channel are not slow. When they resume, they receive a gap for what they have missed.
  batch_.end = answer.deletion > state_.opened_at_head ? End::Deleted : End::Lost;
  return false;
}

/// Cuts the round before a deletion that ends the stream, and returns false if nothing precedes it. The node may never
/// have received all of the deleted events, so the stream's last ID must not pass the deletion.
bool Reader::stopBeforeDeletion() {
  auto& entries = batch_.entries;
  const auto deletion = std::ranges::find_if(entries, [this](const channel::EntryRef& entry) {
    return entry->kind() == EventKind::DeleteChannel && endsStream(*entry);
  });
  if (deletion == entries.end()) return true;
  entries.erase(deletion, entries.end());
  batch_.upto = entries.empty() ? subscriber_.cursor : entries.back()->position();
  batch_.more = !entries.empty();
  batch_.end = entries.empty() ? End::Deleted : End::None;
  return !entries.empty();
}

/// Returns true if only the event log has the stream's next events. A stream that has been up to date is not served
/// from there. It ends, as it would without a log, and its client then resumes from the log.
bool Reader::requestPage(const channel::Answer& answer) {
  if (!subscriber_.has_event_log || subscriber_.pace != Pace::Catching) return false;
  if (subscriber_.cursor < journal_.names().base() || answer.deletion > state_.opened_at_head) return false;
  const auto until = highestFloor();
  if (until <= subscriber_.cursor) return false;
  state_.awaits_page = true;
  batch_.page_until = until;
  return true;
}

/// Returns true if the node has begun to follow another event log since the stream's last round. The journal then
/// begins with a lost range, which becomes the client's gap, so the earlier positions need no gap of their own.
bool Reader::enterNewLog() {
  const auto& names = journal_.names();
  const auto start = names.start();
  if (subscriber_.cursor >= names.base() || !subscriber_.has_written || state_.told_broadcasts >= start) return false;
  state_.told.assign(subscriber_.logs.size(), start);
  state_.told_broadcasts = start;
  return true;
}

std::uint64_t Reader::highestFloor() const {
  auto floor = journal_.history().extent(journal_.broadcasts()).floor;
  for (const auto* log : subscriber_.logs) floor = std::max(floor, journal_.history().extent(log).floor);
  return floor;
}

void Reader::queueEvictions() {
  // A client that requested only retained events still expects all that were published after it had connected.
  if (highestFloor() > state_.opened_at_head) state_.as_kept = false;
  const auto last_id = shownId(journal_, subscriber_.cursor);
  for (const auto& gap : lossesAfter(subscriber_.cursor, JoinedChannels(journal_, subscriber_.logs), state_)) {
    state_.queue(gapEvent(subscriber_.logs[gap.channel]->name(), last_id, gap.reason, gap.kept));
  }
}

// Reading a page of the event log.

void Reader::readPage(const Page& page) {
  using Verdict = channel::Runs::Older;
  state_.has_read_page = true;
  batch_.upto = page.upto;
  batch_.more = true;
  const auto reported = std::max(state_.reported_log_loss, subscriber_.cursor);
  const bool has_evictions = page.lost > reported;
  const auto visible = query();
  std::map<std::string_view, std::uint64_t> forgotten;  // for each channel, the last mark whose verdict is unknown
  std::size_t bytes = 0;
  const auto entries = withDroppedEnds(page, subscriber_, journal_.runs());
  for (const auto& entry : entries) {
    if (entry->position() <= subscriber_.cursor) continue;
    if (batch_.entries.size() == kMaxPageEntries || bytes >= subscriber_.max_bytes) {
      batch_.upto = batch_.entries.back()->position();
      break;
    }
    const auto verdict = journal_.runs().judgeOlder(*entry, visible);
    if (verdict == Verdict::Forgotten) forgotten[entry->channel()] = entry->position();
    if (verdict == Verdict::ShownAfterGap) {
      // Other streams may share the page, so its entries must not change.
      batch_.entries.emplace_back(channel::Entry::make(entry->view(), entry->position()))->setDiscontinuous();
    }
    if (verdict != Verdict::Shown) continue;
    batch_.entries.push_back(entry);
    bytes += entry->footprint();
    if (entry->kind() != EventKind::DeleteChannel || entry->position() <= reported) continue;
    if (entry->position() > state_.opened_at_head) state_.as_kept = false;
    if (!has_evictions && !isAnnounced(*entry)) queueLogLoss(page, entry->channel(), entry->position());
    state_.reported_log_loss = std::max(state_.reported_log_loss, entry->position());
  }
  if (has_evictions) {
    // These gaps cover every channel, and so replace those for deletions and forgotten marks.
    if (missesRetained(page)) state_.as_kept = false;
    for (const auto* log : subscriber_.logs) queueLogLoss(page, log->name(), subscriber_.cursor);
    state_.reported_log_loss = std::max(state_.reported_log_loss, page.lost);
  } else {
    for (const auto& [channel, last] : forgotten) queueLogLoss(page, channel, last);
  }
  queueTruncatedRuns();
  queueDeletions(page);
  if (!has_evictions) announceDeletions(page);
}

/// Returns true if the log's evictions are a loss even for a client that requested only retained events. That is so
/// for events that were published after it had connected, for a part of a run, and for events that the channels of a
/// pattern still have.
bool Reader::missesRetained(const Page& page) const {
  if (page.lost > state_.opened_at_head) return true;
  if (!state_.wants_all_kept) return false;
  const auto cuts_run = [&](std::uint64_t before_run) { return before_run != 0 && page.lost > before_run; };
  const auto lacks_kept = [&](const auto* log) { return journal_.history().lacksKept(log, page.lost); };
  return std::ranges::any_of(state_.since, cuts_run) || std::ranges::any_of(subscriber_.logs, lacks_kept);
}

void Reader::queueLogLoss(const Page& page, std::string_view channel, std::uint64_t lost_upto) {
  if (state_.as_kept) return;
  const auto is_kept = [&](const channel::EntryRef& entry) {
    return entry->history() && entry->position() > lost_upto && entry->channel() == channel;
  };
  channel::Extent kept;
  if (const auto oldest = std::ranges::find_if(page.entries, is_kept); oldest != page.entries.end()) {
    kept.oldest = *oldest;
  }
  state_.queue(gapEvent(channel, shownId(journal_, subscriber_.cursor), "history", kept));
}

// Deleted events of patterns. A stream that names a deleted channel ends instead.

void Reader::queueDeletions(const channel::Answer& answer) {
  for (auto next = answer.deleted.begin(); next != answer.deleted.end();) {
    const std::size_t index = next->first;
    std::vector<channel::DeletedRange> ranges;
    for (; next != answer.deleted.end() && next->first == index; ++next) ranges.push_back(next->second);
    queueDeletions(index, std::move(ranges));
  }
}

void Reader::queueDeletions(const Page& page) {
  for (std::size_t i = 0; i < subscriber_.logs.size() && !page.deleted.empty(); ++i) {
    if (!ChannelPattern::isName(subscriber_.logs[i]->name())) continue;
    const channel::Selection pattern({subscriber_.logs[i]->name()});
    std::vector<channel::DeletedRange> ranges;
    for (const auto& [name, range] : page.deleted) {
      if (pattern.has(name)) ranges.push_back(range);
    }
    queueDeletions(i, std::move(ranges));
  }
}

void Reader::queueDeletions(std::size_t index, std::vector<channel::DeletedRange> ranges) {
  const auto after = startOf(index);
  const auto ignored_upto = ignoredDeletions(index);
  std::erase_if(ranges, [&](const channel::DeletedRange& range) { return range.deletion <= ignored_upto; });
  if (ranges.empty()) return;
  const bool is_replay = (subscriber_.resumed || state_.has_read_page) && subscriber_.pace == Pace::Catching;
  const DeletionRound round{after, batch_.upto, is_replay && journal_.names().followsLog()};
  state_.reported_deletions.resize(subscriber_.logs.size());
  const channel::Log& log = *subscriber_.logs[index];
  for (const auto position : deletionGaps(ranges, round, state_.reported_deletions[index])) {
    if (adjoinsQueuedGap(log, position)) continue;
    const auto last_id = shownId(journal_, position > after ? position - 1 : after);
    state_.queue(gapEvent(log.name(), last_id, "history", keptAfter(log, position)), position);
  }
}

/// A deletion in a later page may have removed events from this one. If the node knows of it, its gap is queued now,
/// before an ID passes such an event. For a named channel, that is before any event, which may also be a broadcast.
/// The same applies to a deletion that belongs in this page, but that the log has omitted.
void Reader::announceDeletions(const Page& page) {
  const auto& logs = subscriber_.logs;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const bool is_pattern = ChannelPattern::isName(logs[i]->name());
    const auto deletion = journal_.history().extent(logs[i]).newest_deletion;
    if (deletion <= ignoredDeletions(i)) continue;
    // queueDeletions() covers a pattern's whole page, but readPage() meets a channel's deletion only in its own round.
    const bool is_ahead = is_pattern ? page.first_missing != 0 && deletion > page.upto
                                     : !batch_.entries.empty() && deletion > batch_.upto;
    // A later deletion, which this node has yet to receive, removes the channel's earlier deletions from the log too.
    const bool is_omitted = !is_pattern && deletion > page.lost && deletion <= batch_.upto &&
                            !std::ranges::binary_search(page.entries, deletion, {}, &channel::Entry::position);
    if (!is_ahead && !is_omitted) continue;
    const auto position = is_pattern ? std::max(page.first_missing, startOf(i) + 1) : 0;
    if (position > batch_.upto) continue;
    state_.reported_deletions.resize(logs.size());
    if (std::exchange(state_.reported_deletions[i].announced, deletion) == deletion) continue;
    if (adjoinsQueuedGap(*logs[i], position)) continue;
    const auto last_id = shownId(journal_, is_pattern ? position - 1 : subscriber_.cursor);
    state_.queue(gapEvent(logs[i]->name(), last_id, "history", keptAfter(*logs[i], position)), position);
  }
}

/// Returns true if the stream names the channel of `deletion`, and an earlier page has caused its gap.
bool Reader::isAnnounced(const channel::Entry& deletion) const {
  for (std::size_t i = 0; i < state_.reported_deletions.size(); ++i) {
    if (subscriber_.logs[i]->name() != deletion.channel()) continue;
    return state_.reported_deletions[i].announced >= deletion.position();
  }
  return false;
}

/// Returns the position after which the stream reads the log at `index` in this round.
std::uint64_t Reader::startOf(std::size_t index) const {
  return std::max(subscriber_.cursor, state_.since.empty() ? 0 : state_.since[index]);
}

/// Returns the position up to which deletions cause no gap. A client that requested only retained events has not lost
/// those that were deleted before it connected.
std::uint64_t Reader::ignoredDeletions(std::size_t index) const {
  return std::max(startOf(index), state_.as_kept ? state_.opened_at_head : 0);
}

/// Returns an extent whose oldest event is the next one of the pattern `log` after `position`, if the round has that.
channel::Extent Reader::keptAfter(const channel::Log& log, std::uint64_t position) const {
  const channel::Selection pattern({log.name()});
  const auto next = std::ranges::find_if(batch_.entries, [&](const channel::EntryRef& entry) {
    return entry->position() > position && entry->history() && pattern.has(entry->channel());
  });
  channel::Extent kept;
  if (next != batch_.entries.end()) kept.oldest = *next;
  return kept;
}

/// Returns true if `log` has a queued gap up to `position`, and the client receives no event between the two.
bool Reader::adjoinsQueuedGap(const channel::Log& log, std::uint64_t position) const {
  const auto is_sent = [&](const channel::EntryRef& entry) {
    return entry->position() <= position && isForClient(*entry);
  };
  const auto previous = std::find_if(batch_.entries.rbegin(), batch_.entries.rend(), is_sent);
  const auto from = previous != batch_.entries.rend() ? (*previous)->position() : 0;
  return std::ranges::any_of(state_.gaps, [&](const QueuedGap& gap) {
    return gap.position >= from && gap.position <= position && gap.event.channel == log.name();
  });
}

// Losses inside runs, for which an event log has no free position.

/// Queues a gap if the event log has lost or evicted the beginning of a run, and has then stored more of it. If the
/// node already knows that run when the stream opens, the planner adds the gap.
void Reader::queueTruncatedRuns() {
  for (const auto* log : subscriber_.logs) {
    if (!log->marked.load(std::memory_order_relaxed)) continue;
    const auto run = journal_.runs().state(log->name()).run;
    if (!run.lacksBeginAfter(std::max(subscriber_.cursor, state_.opened_at_head)) || run.start > batch_.upto) continue;
    auto gap = historyGap(*log, subscriber_.cursor);
    // An earlier round may have left this gap unsent, and the channel may have evicted more since.
    const auto is_same = [&gap](const QueuedGap& queued) {
      return queued.event.channel == gap.channel && queued.event.last_event_id == gap.last_event_id;
    };
    if (std::ranges::none_of(state_.gaps, is_same)) state_.queue(std::move(gap));
  }
}

/// Queues a gap directly before `entry`, for each of the stream's channels and patterns that selects it.
void Reader::queueDiscontinuity(const channel::Entry& entry) {
  if (entry.position() <= state_.reported_discontinuity) return;
  state_.reported_discontinuity = entry.position();
  const auto run = journal_.runs().state(entry.channel()).run;
  const bool only_lacks_begin = (entry.position() == run.first_shown && run.dropped <= subscriber_.cursor) ||
                                (entry.position() == run.last && run.has_continuous_end);
  const bool starts_truncated_run = only_lacks_begin && run.lacksBeginAfter(state_.first_cursor);
  const bool expects_evictions = state_.as_kept && entry.position() <= state_.opened_at_head;
  for (const auto* log : subscriber_.logs) {
    // A stream that names the channel already has a gap for the run's missing beginning.
    if (starts_truncated_run && (log->name() == entry.channel() || expects_evictions)) continue;
    if (!channel::Selection({log->name()}).has(entry.channel())) continue;
    state_.queue(historyGap(*log, entry.position() - 1), entry.position() - 1);
  }
}

// Selecting the items.

void Reader::select() {
  bool has_sent_id = state_.has_sent_id;
  std::uint64_t position = subscriber_.cursor;
  for (const auto& entry : batch_.entries) {
    const auto previous = std::exchange(position, entry->position());
    if (endsStream(*entry)) {
      addQueuedGaps(position - 1);
      batch_.upto = position;
      batch_.more = false;
      batch_.end = entry->kind() == EventKind::DeleteChannel ? End::Deleted : End::Disconnected;
      return;
    }
    if (!isForClient(*entry)) {
      // The ID of the previous event would imply that the client lacks this one.
      if (has_sent_id && entry->deliverable()) batch_.owes_position = true;
      continue;
    }
    addQueuedGaps(position - 1);
    if (entry->kind() == EventKind::Hole) {
      addHole(*entry, previous);
    } else {
      add(Item::Kind::Event, position).entry = &entry;
    }
    has_sent_id = true;
    batch_.owes_position = position < state_.placedUntil();
  }
  addQueuedGaps(batch_.upto);
  if (batch_.end == End::Complete && batch_.owes_position) addFinalId();
}

bool Reader::endsStream(const channel::Entry& entry) const {
  const bool is_command = entry.kind() == EventKind::DeleteChannel || entry.kind() == EventKind::CloseClient;
  return is_command && entry.position() > state_.opened_at_head;
}

bool Reader::isForClient(const channel::Entry& entry) const {
  if (!entry.deliverable() && entry.kind() != EventKind::Hole) return false;
  return !state_.has(entry, subscriber_.skips_late_duplicates, journal_.tag());
}

Item& Reader::add(Item::Kind kind, std::uint64_t cursor) {
  return batch_.items.emplace_back(Item{.kind = kind, .owed_position = batch_.owes_position, .cursor = cursor});
}

/// Adds the gaps that precede the events after `upto`. Only the last one has an ID, which passes no unsent event. A
/// client whose connection breaks between them therefore receives all of them again.
void Reader::addQueuedGaps(std::uint64_t upto) {
  const auto is_due = [&](std::size_t i) { return i < state_.gaps.size() && state_.gaps[i].position <= upto; };
  for (; is_due(next_gap_); ++next_gap_) {
    Item& item = add(Item::Kind::QueuedGap);
    item.gaps = {&state_.gaps[next_gap_].event, 1};
    if (is_due(next_gap_ + 1)) continue;
    // An ID before the client's place in a run would repeat its chunks, so the position follows once it is past them.
    if (upto < state_.placedUntil()) {
      batch_.owes_position = true;
    } else {
      item.id = journal_.names().nameOf(upto);
    }
  }
}

/// One item has the gaps of all channels, because the cursor cannot stand between them. `previous` is the position of
/// the entry before the hole.
void Reader::addHole(const channel::Entry& hole, std::uint64_t previous) {
  const auto& names = journal_.names();
  const auto& history = journal_.history();
  const bool begins_log = names.followsLog() && hole.position() == names.start();
  const auto* reason = begins_log ? "unknown-position" : "peer-hole";
  std::vector<GapEvent> gaps;
  for (const auto* log : subscriber_.logs) {
    if (journal_.runs().hidesHole(log, hole, previous)) continue;
    if (!hole.channel().empty() && !history.has(log, hole.position())) continue;
    gaps.push_back(gapEvent(log->name(), shownId(journal_, previous), reason, history.extent(log)));
  }
  if (gaps.empty()) return;
  Item& item = add(Item::Kind::Hole, hole.position());
  item.gaps = batch_.hole_gaps.emplace_back(std::move(gaps));
  item.id = names.nameOf(hole.position());
}

/// A client from another node may have received an old End again, whose ID would move it backward in its other runs.
/// The ID of the newest End is better than the position, because other nodes recognize that End too.
void Reader::addFinalId() {
  const auto& end = batch_.newest_end = newestEnd(subscriber_.logs, batch_.upto, journal_.runs());
  const auto unfinished = subscriber_.is_in_event ? subscriber_.cursor : 0;
  const auto last_sent = batch_.items.empty() ? unfinished : batch_.items.back().cursor;
  if (end && last_sent == end->position()) return;
  if (end && !subscriber_.accepts_positions) {
    add(Item::Kind::Event, end->position()).entry = &end;
    return;
  }
  Item& item = add(Item::Kind::Position);
  item.id = journal_.names().nameOf(batch_.upto);
  if (end) item.entry = &end;
}

void Reader::commit(const Batch& batch, std::size_t count, ReaderState& state) {
  if (batch.items.empty()) {
    state.owes_position = state.owes_position || batch.owes_position;
    return;
  }
  state.has_sent_id = state.has_sent_id || count > 0;
  const auto sent_gaps = std::ranges::count(std::span(batch.items).first(count), Item::Kind::QueuedGap, &Item::kind);
  state.gaps.erase(state.gaps.begin(), state.gaps.begin() + sent_gaps);
  state.owes_position = count < batch.items.size() ? batch.items[count].owed_position : batch.owes_position;
}

channel::Query Reader::query() const {
  return {.logs = subscriber_.logs,
          .after = subscriber_.cursor,
          .client = subscriber_.client,
          .client_hash = subscriber_.client_hash,
          .past_until = state_.past_until,
          .resumed = subscriber_.resumed,
          .chosen = subscriber_.has_chosen_id,
          .opened = state_.opened_at_head,
          .told = state_.told,
          .told_broadcasts = state_.told_broadcasts,
          .since = state_.since,
          .live = subscriber_.pace != Pace::Catching,
          .slow = subscriber_.pace == Pace::Slow,
          .rights = subscriber_.rights,
          .max_events = subscriber_.max_events,
          .max_bytes = std::min(subscriber_.max_bytes, channel::Query().max_bytes),
          .had = &state_.had};
}

GapEvent Reader::historyGap(const channel::Log& log, std::uint64_t after) const {
  return gapEvent(log.name(), shownId(journal_, after), "history", journal_.history().extent(&log));
}

/// A stream that has never been up to date may lag as far as the history reaches, and without limit if an event log
/// has the rest. Any other stream is limited to the backlog.
bool hasFallenBehind(const Subscriber& subscriber, std::uint64_t floor, std::uint64_t lag_floor) {
  if (subscriber.pace != Pace::Catching) return subscriber.cursor < lag_floor;
  return !subscriber.has_event_log && subscriber.cursor < floor;
}

}  // namespace sse::resume
