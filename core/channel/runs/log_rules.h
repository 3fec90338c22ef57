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
/// After a failover, some nodes have applied marks that the log no longer has. If the log reports a bounded hole (see
/// log_holes.h), those nodes read their runs again, and the ordinary rules apply. Otherwise, the next writer's number
/// and the next chunk's offset bring all nodes back to the same state; see docs/internals/journal.md.
///
/// For a given log, the verdict must never change for any mark that 0.1.0 preview 3 understands. Otherwise,
/// nodes of different versions would deliver different events under the same IDs. There are two exceptions. A node of
/// 0.3.0 or earlier accepts a late mark of a deleted run if it has restarted since the deletion, and a node of 0.4.0 or
/// earlier treats every hole as unbounded.
namespace sse::channel {

/// What the event log may have lost before a mark.
struct PriorLoss {
  bool is_possible = false;       ///< a hole follows the last mark that stated the body's length (Run::placed)
  bool is_unbounded = false;      ///< such a hole has no known survivor, so every reader receives a gap for it
  bool is_reported = false;       ///< the newest such hole lies between two bodies, which also causes a gap for it
  bool includes_basis = false;    ///< the mark depends on an event that is now lost, such as its writer's Begin
  std::uint64_t unread_upto = 0;  ///< the log evicted events up to this number before this node could read them
};

/// Returns true if `mark` is accepted as the next mark of the channel whose state is `run`.
[[nodiscard]] bool isAcceptedInLog(const Run& run, const WriterMark& mark, const PriorLoss& loss);

/// Updates `run` with a mark that `isAcceptedInLog` has accepted. Returns true if readers must receive a gap before the
/// mark, because the text may not be continuous. That happens when a node starts after the log has evicted a run's
/// chunks: it reports a length of 0, and the writer resends the body.
[[nodiscard]] bool applyFromLog(Run& run, const WriterMark& mark, const Stamped& stamped, const PriorLoss& loss);

}  // namespace sse::channel
