#include "channel/log_holes.h"

#include <algorithm>
#include <variant>

#include "sse/log_status.h"

namespace sse::channel {
namespace {

/// Returns the number of the event in the epoch `log` on which `mark` depends, or 0 if there is none. An End that does
/// not come from the writer has none, because it also applies to a run that the log has lost.
std::uint64_t basisOf(const Mark& mark, const Tag& log) {
  const auto number_of = [&log](const Identity& event) { return event.origin == log ? event.number : 0; };
  if (const auto* edit = std::get_if<EditMark>(&mark)) return number_of(edit->read);
  const auto* written = std::get_if<WriterMark>(&mark);
  if (written == nullptr || written->endsFromOutside()) return 0;
  return written->step == Step::Begin ? written->basis.read : number_of(written->after);
}

}  // namespace

void LogHoles::add(const EventView& hole) {
  if (const auto survivor = survivorOf(hole)) return addBounded(hole.id.number, *survivor);
  newest_unbounded_ = std::max(newest_unbounded_, hole.id.number);
}

void LogHoles::add(const LogHoles& others) {
  newest_unbounded_ = std::max(newest_unbounded_, others.newest_unbounded_);
  for (const auto& [hole, survivor] : others.survivors_) addBounded(hole, survivor);
}

void LogHoles::addBounded(std::uint64_t hole, std::uint64_t survivor) {
  survivors_.try_emplace(hole, survivor);
  if (survivors_.size() <= kMaxBounded) return;
  newest_unbounded_ = std::max(newest_unbounded_, survivors_.begin()->first);
  survivors_.erase(survivors_.begin());
}

void LogHoles::dropAfter(std::uint64_t survivor) {
  survivors_.erase(survivors_.upper_bound(survivor), survivors_.end());
  if (newest_unbounded_ > survivor) newest_unbounded_ = 0;
}

std::uint64_t LogHoles::newest() const {
  return std::max(newest_unbounded_, survivors_.empty() ? 0 : survivors_.rbegin()->first);
}

std::optional<std::uint64_t> LogHoles::covering(std::uint64_t number) const {
  const auto next = survivors_.upper_bound(number);
  if (next == survivors_.end() || number <= next->second) return std::nullopt;
  return next->first;
}

PriorLoss LogHoles::before(const Mark& mark, const Stamped& stamped, const Run& run) const {
  const auto base = stamped.position - stamped.id.number;
  const auto follows_text = [&](std::uint64_t hole) { return hole != 0 && base + hole >= run.placed; };
  return {.is_possible = follows_text(newest()),
          .is_unbounded = follows_text(newest_unbounded_),
          .is_reported = follows_text(newest()) && base + newest() < run.unverified_upto,
          .includes_basis = covering(basisOf(mark, stamped.id.origin)).has_value()};
}

}  // namespace sse::channel
