#pragma once

#include "channel/runs/mark.h"
#include "channel/runs/run.h"

/// Rules that accept or reject writer marks (see mark.h) when the transport keeps an event log. All nodes read the
/// marks in the same order and apply these rules, so they reject the same marks without coordination. The functions
/// keep no state and perform no I/O. [any]
///
/// Only the newest writer's marks are accepted. For example, a writer sends bytes 0 to 70 to node a, then continues on
/// node b:
///   Open by writer 2           accepted; node b learns that the channel has 70 bytes
///   Piece 70 to 80, writer 1   was still in flight, and is rejected
///   Piece 70 to 95, writer 2   accepted
///
/// A mark is accepted only if the state that its node saw still holds. For example, a node creates a Begin after
/// reading event 40, but it is stored as event 90. A retry of the request began a run at event 55, so the late Begin is
/// rejected. Likewise, a `lost` End, which reports a writer timeout, is rejected if the run has been active since the
/// event in the End's `after` field.
///
/// After a failover, some nodes have applied marks that the log no longer has. The next writer's number and the next
/// chunk's offset bring all nodes back to the same state; see docs/internals/journal.md.
///
/// For a given log, the verdict must never change for any mark that 0.1.0 preview 3 understands. Otherwise,
/// nodes of different versions would deliver different events under the same IDs. The exception is a late mark of a
/// deleted run, which a node of 0.3.0 or earlier accepts if it has restarted since the deletion.
namespace sse::channel {

/// Returns true if `mark` is accepted as the next mark of the channel whose state is `run`. `after_loss` is true if the
/// event log has lost events since the last mark that stated the length of the request body (Run::placed). Readers
/// receive a gap for that loss.
[[nodiscard]] bool isAcceptedInLog(const Run& run, const WriterMark& mark, bool after_loss);

/// Updates `run` with a mark that `isAcceptedInLog` has accepted. Returns true if readers must receive a gap before the
/// mark, because the text may not be continuous. That happens when a node starts after the log has evicted a run's
/// chunks: it reports a length of 0, and the writer resends the body.
[[nodiscard]] bool applyFromLog(Run& run, const WriterMark& mark, const Stamped& stamped, bool after_loss);

}  // namespace sse::channel
