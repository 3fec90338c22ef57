#include "channel/runs/log_rules.h"

#include <utility>

namespace sse::channel {
namespace {

bool acceptsBegin(const Run& run, const WriterMark& mark, bool after_loss) {
  const bool overtaken = mark.basis.found != Basis::Found::Unsaid && mark.basis.read < run.start_id.number;
  return !overtaken && run.find(mark.key) == nullptr && (!run.growing() || after_loss);
}

/// The event log may fail to store one chunk but store the next. The later chunk is then rejected, because it starts
/// beyond the end of the body, and the writer resends both.
bool acceptsOffset(const Run& run, const WriterMark& mark, bool after_loss) {
  const bool same = mark.writer == run.writer || run.find(mark.key) == &run.body;
  const std::uint64_t have = same ? run.body.bytes : 0;
  // The event log has lost chunks that some nodes had read and others had not. The writer's offset can therefore be
  // higher or lower than this node's, and both are accepted.
  if (after_loss && mark.from != have) return true;
  if (mark.from > have) return !run.measured;
  return mark.step != Step::Piece || mark.to > have;
}

/// Returns true if the offsets of `mark` are known to follow the bytes that the body has so far.
bool continuesBody(const Run& run, const WriterMark& mark) {
  if (!run.measured || mark.from != run.body.bytes) return false;
  return mark.to != run.body.bytes || mark.digest == run.body.digest;
}

/// Returns true if `mark` ends or replaces the open body without stating its length. Nothing can then show whether a
/// hole has taken the body's last chunks. Basis::bytes cannot either, because it only repeats what the log has.
bool abandonsBody(const Run& run, const WriterMark& mark) {
  if (!run.growing() || run.body.complete) return false;
  return mark.run != run.id || mark.endsFromOutside() || mark.bodyName() != run.body.name;
}

}  // namespace

bool isAcceptedInLog(const Run& run, const WriterMark& mark, const PriorLoss& loss) {
  if (run.edited) return false;
  if (mark.step == Step::Begin) return acceptsBegin(run, mark, loss.is_unbounded);
  // The channel was deleted, and no Begin has started a new run since. This mark therefore belongs to the deleted run,
  // unless the event log may have lost that Begin.
  if (run.isDeletedUnseen() && !loss.is_possible) return false;
  if (mark.run != run.id || run.deleted) return mark.run > run.id;
  if (run.ended()) return false;
  if (mark.ending == Ending::Lost && mark.after.number != 0) return mark.after.number >= run.touched_id.number;
  const auto turn = std::pair(mark.writer, mark.count) <=> std::pair(run.writer, run.count);
  if (mark.endsFromOutside()) return mark.writer == 0 || turn >= 0;
  if (turn <= 0) return false;
  if (mark.step != Step::Open) return !mark.hasPlace() || acceptsOffset(run, mark, loss.is_unbounded);
  const Body* known = run.find(mark.key);
  return !run.isTwinOfWriter(mark.writer) && (known == nullptr || !known->complete);
}

bool applyFromLog(Run& run, const WriterMark& mark, const Stamped& stamped, const PriorLoss& loss) {
  const bool has_gap_since_text = loss.is_unbounded || loss.is_reported;
  const bool leaves_hole_unverified = loss.is_possible && !has_gap_since_text && abandonsBody(run, mark);
  if (loss.is_possible && run.body.complete) run.unverified_upto = stamped.position;
  const bool begins = mark.run != run.id || run.deleted;
  if (begins) run.begin(mark.run, stamped, mark.step == Step::Begin);
  // Another run may have begun among the evicted events. Nodes that have read them then reject this Begin.
  if (mark.basis.found != Basis::Found::Unsaid && mark.basis.read < loss.unread_upto) {
    run.whole = false;
    run.needs_gap = true;
  }
  if (begins || (mark.writer != 0 && mark.writer != run.writer)) {
    run.changeWriter(mark);
    if (mark.bodyName() != run.body.name) {
      const bool cuts_body = !begins && mark.step == Step::Open && !run.body.complete;
      if (cuts_body && !has_gap_since_text) run.needs_gap = true;
      run.beginBody(mark, stamped.id);
    }
    run.body.of_earlier_run = false;
  }
  const bool follows_gap = loss.is_unbounded && !begins;
  if (mark.hasPlace() && !follows_gap && !continuesBody(run, mark)) run.needs_gap = true;
  if (leaves_hole_unverified) run.needs_gap = true;
  // Without the run's earlier marks, this node may have accepted a chunk that other nodes rejected.
  if (mark.ending == Ending::Done && !run.whole) run.has_continuous_end = !std::exchange(run.needs_gap, true);
  run.advance(mark, stamped);
  return mark.step < Step::Begin && std::exchange(run.needs_gap, false);
}

}  // namespace sse::channel
