#include "api/export/run_filter.h"

#include <variant>

namespace sse::api {

bool RunFilter::accepts(const channel::EntryRef& entry) {
  if (entry->kind() == EventKind::Hole) {
    holes_.add(entry->view());
  } else if (entry->kind() == EventKind::DeleteChannel) {
    auto& deleted = channels_[std::string(entry->channel())];
    deleted.state.erase(entry->identity().number, entry->position());
    close(*entry, deleted);
  } else if (entry->step() != channel::Step::None) {
    return acceptsMark(entry);
  } else if (entry->deliverable()) {
    return acceptsEvent(*entry);
  }
  return true;
}

bool RunFilter::acceptsMark(const channel::EntryRef& entry) {
  const auto mark = channel::parseMark(entry->idempotency());
  if (!std::holds_alternative<channel::WriterMark>(mark)) return false;
  auto& known = channels_[std::string(entry->channel())];
  const auto& run = known.state.run;
  // The deletion has erased the run's earlier marks, so RunState would mistake a late chunk for a new run.
  if (run.deleted && entry->step() != channel::Step::Begin) return false;
  const channel::Stamped stamped{entry, entry->position(), entry->identity()};
  if (!known.state.addFromLog(mark, stamped, holes_.before(mark, stamped, run), 1)) return false;
  // A run that only lacks its beginning is recognizable as incomplete without a gap.
  const bool only_lacks_begin =
      !run.whole && (run.has_continuous_end || (run.first_shown == entry->position() && run.dropped == 0));
  if (!only_lacks_begin && known.state.discontinuities.contains(entry->position())) discontinuity_ = entry->position();
  known.closed_at = 0;
  if (!run.ended()) return true;
  const bool has_only_bounded_holes =
      holes_.newest() > run.start_id.number && holes_.newestUnbounded() < run.start_id.number;
  // A run that could verify a hole directly after its Begin can verify all later ones.
  if (has_only_bounded_holes && run.whole && run.verifiesHoleAt(run.start)) verified_end_ = entry->position();
  close(*entry, known);
  return true;
}

bool RunFilter::acceptsEvent(const channel::Entry& entry) {
  bool is_behind_end = false;
  const auto visit = [&](std::string_view name) {
    const auto found = channels_.find(name);
    if (found == channels_.end()) return;
    found->second.state.noteOrdinary(entry.identity());
    if (!found->second.state.run.ended()) return;
    // Nodes reject ordinary events after a run's end, but only until they forget the run. The log does not record when
    // that happened, so drop the event only if this node still remembers a run that ended before it.
    const auto run = runs_.state(name).run;
    is_behind_end = is_behind_end || (run.ended() && run.last < entry.position());
  };
  visit(entry.channel());
  forEachName(entry.moreChannels(), visit);
  return !is_behind_end;
}

void RunFilter::close(const channel::Entry& entry, Channel& channel) {
  channel.closed_at = entry.position();
  channel.state.run.end.reset();
  closed_.emplace_back(entry.channel(), entry.position());
  if (closed_.size() <= kMaxClosed) return;
  const auto& [name, position] = closed_.front();
  const auto oldest = channels_.find(name);
  if (oldest != channels_.end() && oldest->second.closed_at == position) channels_.erase(oldest);
  closed_.pop_front();
}

}  // namespace sse::api
