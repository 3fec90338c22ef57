// Mutation test: the unit tests of resume::Reader must fail when any one of its rules is removed. The simulator reaches
// only some of these rules (see rules.test.mjs), and does not notice a gap too many.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { buildMutant } from './mutant.mjs';

const gaps = 'resume/deletion_gaps.cc';
const records = 'channel/deletions.cc';

/** By rule: its code, what stands there without it, and its file in core unless that is resume/reader.cc. */
const rules = {
  // The journal.
  'evictions before the first byte are gaps': ['    queueEvictions();\n', '    return true;\n'],
  'evictions after the first byte end the stream': ['subscriber_.has_written && !answer.skips', 'false'],
  'a stream that may skip continues': [' && !answer.skips) break;', ') break;'],
  'skipped events are a loss for every client': ['      state_.as_kept = false;\n      ++', '++'],
  'so are evicted events that are newer than the stream': ['highestFloor() > state_.opened_at_head', 'false'],
  'an eviction below the floor ends a replay': [' || lost_since', '', 'channel/journal.cc'],
  'a deletion is not slowness': ['answer.deletion > state_.opened_at_head ? End::Deleted', 'false ? End::Deleted'],
  'a new log causes one gap': ['if (enterNewLog())', 'if (false)'],
  'a blocked stream is limited to the backlog': ['subscriber.cursor < lag_floor', 'false'],
  'a blocked replay is limited to the history': ['subscriber.cursor < floor', 'false'],
  'a blocked replay from the log has no limit': ['!subscriber.has_event_log && ', ''],

  // The event log.
  'a replay continues from the log': [' || requestPage(answer)', ''],
  'a page is requested once': ['state_.awaits_page || ', ''],
  'a live stream does not continue from the log': [
    ' || subscriber_.pace != Pace::Catching) return false',
    ') return false',
  ],
  'a deleted channel is not read from the log': [' || answer.deletion > state_.opened_at_head) return', ') return'],
  "the log's evictions are gaps": ['page.lost > reported', 'false'],
  "the log's evictions are reported once": ['std::max(state_.reported_log_loss, page.lost)', '0'],
  'they are no loss for a client that requested retained events': ['if (state_.as_kept) return;', ''],
  'unless they are newer than the stream': ['page.lost > state_.opened_at_head', 'false'],
  'or cut its run': ['before_run != 0 && page.lost > before_run', 'false'],
  "or its pattern's channels have them": ['journal_.history().lacksKept(log, page.lost)', 'false'],
  'a deletion in a page is a gap': ['!has_evictions && !isAnnounced(*entry)', 'false'],
  'for every client that was connected before it': [
    'if (entry->position() > state_.opened_at_head) state_',
    'if (false) state_',
  ],
  'a deletion in a page is reported once': ['std::max(state_.reported_log_loss, entry->position())', '0'],
  'a mark with a forgotten verdict is a gap': ['verdict == Verdict::Forgotten', 'false'],
  'a discontinuity in a page is kept': ['->setDiscontinuous();', ';'],
  'an evicted End is delivered': ['if (page.lost <= subscriber.cursor) return', 'return'],
  'the rest of a cut page is not skipped': ['batch_.upto = batch_.entries.back()->position();', ''],

  // Deleted channels.
  'a live stream receives deleted events': ['record.loops != 0 && query.live', 'false && query.live', records],
  'a slow stream does not': [' && !query.slow;', ';', records],
  'nor does a replay': [' && query.live', '', records],
  'the End of a deleted run completes its stream': ['!Store::has(*entry) && ', 'false && ', 'channel/journal.cc'],
  'a stream ends with an ID from before the deletion': ['!stopBeforeDeletion()', 'false'],
  'deleted events of a pattern are a gap': ['      queueDeletions(answer);\n', ''],
  'also in a page': ['  queueDeletions(page);\n', ''],
  'but only for patterns': ['!ChannelPattern::isName(subscriber_.logs[i]->name())', 'false'],
  'and only for those that match': ['if (pattern.has(name)) ', ''],
  'a deletion beyond the page is announced': ['if (!has_evictions) announceDeletions(page);', ''],
  'and so is one that the page omits': ['!is_ahead && !is_omitted', '!is_ahead && (is_omitted || true)'],
  'but only once': ['.announced, deletion) == deletion', '.announced, deletion) == UINT64_MAX'],
  'and not again in its own page': [' && !isAnnounced(*entry)', ''],
  'a gap precedes the first deleted event': ['add(range.first);', '', gaps],
  'a gap follows the last deleted event': ['if (has_rest) add(range.last);', '', gaps],
  'a stream that starts among deleted events begins with a gap': ['has_rest || ', '', gaps],
  'and its ID is beyond the start': ['add(round.after + 1)', 'add(round.after)', gaps],
  'that gap is sent once': ['is_new && (', '(', gaps],
  'a round does not repeat the gaps of a deletion': ['!is_new && position <= before.gap', 'false', gaps],
  'a gap for deleted events waits for its round': ['position > round.upto', 'false', gaps],
  'a replay from the log may have passed deleted events': [' || round.may_have_passed', '', gaps],
  'a replay on the relay has not': ['is_replay && journal_.names().followsLog()', 'is_replay'],
  'nor has a live stream': [' && subscriber_.pace == Pace::Catching;', ';'],
  'nor a stream that starts with new events': ['(subscriber_.resumed || state_.has_read_page) && ', ''],
  'adjacent deleted events are one gap': ['if (adjoinsQueuedGap(log, position))', 'if (false)'],
  'for each pattern': [' && gap.event.channel == log.name()', ''],
  'an earlier deletion is no loss of retained events': [
    'state_.as_kept ? state_.opened_at_head : 0',
    'std::uint64_t{0}',
  ],
  'deleted events before the start are no loss': ['state_.since.empty() ? 0 : state_.since[index]', 'std::uint64_t{0}'],
  'nor are those that the client has from another node': ['&state_.had', 'nullptr'],

  // Runs.
  'a truncated run in the journal is a gap': ['if (answer.truncated_run)', 'if (false)'],
  'a truncated run in a page is a gap': ['  }\n  queueTruncatedRuns();', '  }'],
  'a truncated run is reported once': ['std::ranges::none_of(state_.gaps, is_same)', 'true'],
  'a discontinuity is a gap': ['if (entry->discontinuous())', 'if (false)'],
  'a discontinuity is reported once': ['entry.position() <= state_.reported_discontinuity', 'false'],
  'a discontinuity is reported at its place': [
    'entry.position() - 1), entry.position() - 1);',
    'entry.position() - 1));',
  ],
  'a discontinuity concerns only its channel': ['!channel::Selection({log->name()}).has(entry.channel())', 'false'],
  'a truncated run is not also a discontinuity': ['log->name() == entry.channel() || ', ''],
  'nor a loss for a pattern that requested retained events': [' || expects_evictions', ''],

  // The items.
  'a lost range is a gap': ['addHole(*entry, previous);', ''],
  'a lost range concerns only its channel': ['!history.has(log, hole.position())', 'false'],
  'a run that verifies a hole hides it': ['journal_.runs().hidesHole(log, hole, previous)', 'false'],
  'a new log has its own reason': ['begins_log ? ', 'false ? '],
  'gaps precede the next event': ['    addQueuedGaps(position - 1);\n    if (', '    if ('],
  'gaps precede the end of the stream': ['addQueuedGaps(position - 1);\n      batch_.upto', 'batch_.upto'],
  'gaps need no event after them': ['  addQueuedGaps(batch_.upto);\n', ''],
  'a gap waits for its place': [' && state_.gaps[i].position <= upto', ''],
  'only the last of several gaps has an ID': ['if (is_due(next_gap_ + 1)) continue;', ''],
  'a command from before the stream is history': [' && entry.position() > state_.opened_at_head;', ';'],
  'events from another node are not repeated': ['return !state_.has(entry,', 'return true || state_.has(entry,'],
  'a position follows skipped events': ['has_sent_id && entry->deliverable()', 'false'],
  'also in a later round': ['has_sent_id = state_.has_sent_id;', 'has_sent_id = false;'],
  "a gap before the client's place has no ID": ['upto < state_.placedUntil()', 'false'],
  "a position follows events before the client's place": ['position < state_.placedUntil()', 'false'],
  'a stream of runs ends with its newest ID': ['batch_.end == End::Complete && batch_.owes_position', 'false'],
  'the newest End is not repeated': ['end && last_sent == end->position()', 'false'],
  'the newest End replaces a position that would be ignored': ['end && !subscriber_.accepts_positions', 'false'],
  'a gap that was not begun stays queued': ['std::span(batch.items).first(count)', 'batch.items'],
  'a position is not owed for items that were not begun': ['count < batch.items.size() ? ', 'false ? '],

  // The stream's state.
  'gaps are queued in the order of their places': [
    'std::ranges::upper_bound(gaps, position, {}, &QueuedGap::position)',
    'gaps.end()',
    'resume/reader_state.cc',
  ],
  'an unsent gap keeps the state': ['!gaps.empty() || ', '', 'resume/reader_state.cc'],
  'a reported discontinuity keeps the state': [' || is_ahead(reported_discontinuity)', '', 'resume/reader_state.cc'],
  "a position waits for the client's place": ['cursor >= placedUntil() && ', '', 'resume/reader_state.cc'],
  'a lost range before the start is not hidden': [
    'if (entry.breaksRun()) return false;',
    'if (entry.kind() == EventKind::Hole && entry.position() <= had_until) return true;',
    'resume/baseline.cc',
  ],
  "the event of a publisher's ID ends the repeats": [
    'repeats_last && entry.position() >= had_until',
    'false',
    'resume/baseline.cc',
  ],
};

for (const [rule, [code, without, file = 'resume/reader.cc']] of Object.entries(rules)) {
  test(`the reader's tests fail without the rule: ${rule}`, (context) => {
    const program = buildMutant(context, 'tests/test_core_resume', { file, code, without });
    const { stdout } = spawnSync(program, ['--test-suite=reader'], { encoding: 'utf8' });
    const failure = stdout.match(/TEST CASE: +(.*)/);
    assert.ok(failure && stdout.includes('ERROR: CHECK'), 'no check has failed');
    context.diagnostic(failure[1]);
  });
}
