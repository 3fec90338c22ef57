#include "input/postgres/split_detector.h"

#include <algorithm>
#include <utility>

namespace sse::postgres {

SplitDetector::SplitDetector(Tag own, std::function<bool(const std::string& epoch)> has_events_of)
    : own_(text(own)), has_events_of_(std::move(has_events_of)) {}

void SplitDetector::addLink(Tag peer) {
  if (std::ranges::find(linked_, text(peer)) != linked_.end()) return;
  if (linked_.size() == kMaxLinked) linked_.pop_front();
  linked_.emplace_back(text(peer));
}

bool SplitDetector::observe(const Holder& holder, const std::string& until) {
  if (holder.process != process_) {
    process_ = holder.process;
    was_connected_ = false;
    renewals_ = 0;
  } else if (until != until_ && renewals_ < kRenewals) {
    ++renewals_;
  }
  until_ = until;
  // The lease lacks the event log's epoch if its holder runs version 0.2.0 or earlier, or has only just acquired it.
  const bool is_unknown = holder.process.empty() || (!log_.empty() && holder.log.empty());
  if (is_unknown) return false;
  was_connected_ = was_connected_ || isConnected(holder);
  return !was_connected_ && renewals_ == kRenewals;
}

bool SplitDetector::isConnected(const Holder& holder) const {
  if (holder.process == own_) return true;
  if (!log_.empty()) return holder.log == log_;
  return std::ranges::find(linked_, holder.process) != linked_.end() || has_events_of_(holder.process);
}

}  // namespace sse::postgres
