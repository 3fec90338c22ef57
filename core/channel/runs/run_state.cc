#include "channel/runs/run_state.h"

#include "channel/runs/log_rules.h"

namespace sse::channel {
namespace {

/// Returns true if the rejected `mark` shows that the current writer is resending stored bytes. The writer's node
/// delivers these bytes again, so a reader that moved there would receive them twice.
bool resendsBytes(const Run& run, const WriterMark& mark) {
  const bool is_current = run.growing() && mark.run == run.id && mark.writer == run.writer && mark.count > run.count;
  return is_current && mark.step == Step::Piece && mark.from < run.body.bytes;
}

}  // namespace

bool RunState::addFromLog(const Mark& mark, const Stamped& stamped, const PriorLoss& loss, std::size_t max_ranges) {
  const auto* edit = std::get_if<EditMark>(&mark);
  const auto* written = std::get_if<WriterMark>(&mark);
  if (edit != nullptr && !loss.includes_basis && edits.accepts(run, *edit)) {
    edits.apply(run, *edit, stamped);
  } else if (written != nullptr && !loss.includes_basis && isAcceptedInLog(run, *written, loss)) {
    if (applyFromLog(run, *written, stamped, loss)) discontinuities.add(stamped.position, max_ranges);
    discontinuities.endRange();
  } else {
    if (!std::holds_alternative<PauseMark>(mark)) left_out.add(stamped.position, max_ranges);
    if (written != nullptr && resendsBytes(run, *written)) {
      discontinuities.add(stamped.position, max_ranges);
      // Until the writer has caught up, a reader that comes from its node has fewer bytes than this node.
      run.needs_gap = written->to < run.body.bytes;
    }
    discontinuities.endRange();
    return false;
  }
  left_out.endRange();
  return true;
}

bool RunState::noteOrdinary(const Identity& id) {
  run.has_plain_events = run.has_plain_events || run.growing();
  if (!run.growing() || run.state != Run::Writer::None) return false;
  run.touched_id = id;
  return true;
}

void RunState::erase(std::uint64_t number, std::uint64_t position) {
  // A run of Edits has a random number, which cannot be used to order later runs.
  const auto id = run.edited ? 0 : run.id;
  run = {};
  run.id = id;
  run.deleted = true;
  run.placed = position;
  relay = {};
  edits.erase(number);
}

}  // namespace sse::channel
