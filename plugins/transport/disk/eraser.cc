#include "transport/disk/eraser.h"

#include <algorithm>
#include <chrono>

#include "transport/disk/format.h"
#include "transport/disk/sqlite.h"
#include "transport/disk/volume.h"

namespace sse::disk {
namespace {

constexpr std::size_t kErasedTogether = 16;  ///< events that are deleted between two deadline checks
/// A deleted channel with this many entries in the index gets a row in `index_erased`, so that queries skip them.
constexpr std::size_t kLargeChannel = 1024;

}  // namespace

void Eraser::deleteChannel(std::string_view channel, std::uint64_t number) {
  StatementRun(add_deleted_, channel, number).finish();
}

bool Eraser::eraseChannels(std::uint64_t lost, const EraseStep& step) {
  for (std::size_t count = 0; count < step.events && Clock::now() < step.end; count += kErasedTogether) {
    if (!eraseSome(lost)) return false;
  }
  return true;
}

/// Erases some events of one deleted channel. Returns false if no channel is left.
bool Eraser::eraseSome(std::uint64_t lost) {
  if (!erasure_) {
    StatementRun row(next_deleted_);
    if (!row.next()) return false;
    erasure_.emplace(Erasure()).channel = row.text(0);
    erasure_->searched_upto = selectNumber(erased_, erasure_->channel);
  }
  auto& erasure = *erasure_;
  // The channel may have been deleted again since the last step.
  const auto deletion = selectNumber(deletion_, erasure.channel);
  erasure.searched_upto = std::max(erasure.searched_upto, lost);
  if (erasure.candidates.empty() && erasure.searched_upto + 1 < deletion) search(erasure, deletion);
  for (std::size_t i = 0; i < kErasedTogether && !erasure.candidates.empty(); ++i) {
    StatementRun(erase_, erasure.candidates.back(), erasure.channel).finish();
    erasure.candidates.pop_back();
  }
  if (!erasure.candidates.empty() || erasure.searched_upto + 1 < deletion) return true;
  if (leaveSome(erasure.channel, deletion)) return true;
  if (erasure.found >= kLargeChannel) StatementRun(add_erased_, deletion, erasure.channel).finish();
  StatementRun(done_, erasure.channel).finish();
  // Request that the Scrubber overwrite the deleted data twice: now, and after retention has removed the deletion
  // event, because that event contains the channel's name.
  StatementRun(request_scrub_, deletion).finish();
  erasure_.reset();
  return true;
}

void Eraser::search(Erasure& erasure, std::uint64_t deletion) {
  constexpr std::size_t kCandidates = 1024;
  const log_index::Query query{
      {index_.hasher().channel(erasure.channel)}, {erasure.searched_upto, deletion - 1}, kCandidates};
  const auto found = blocks_.find(index_.locked([&](log_index::LogIndex& index) { return index.plan(query); }));
  erasure.searched_upto = found.range.upto;
  for (const auto& location : found.locations) erasure.candidates.push_back(location.number);
  std::ranges::reverse(erasure.candidates);
  erasure.found += found.locations.size();
}

/// Removes `channel` from some events that have several channels. Returns false if there were none.
bool Eraser::leaveSome(std::string_view channel, std::uint64_t deletion) {
  std::vector<std::uint64_t> shared;
  for (StatementRun rows(shared_, channel, deletion); rows.next();) shared.push_back(rows.number(0));
  for (const auto number : shared) leave(channel, number);
  return !shared.empty();
}

/// Removes `channel` from an event with several channels, and erases the event if no channel remains.
void Eraser::leave(std::string_view channel, std::uint64_t number) {
  StatementRun(leave_, channel, number).finish();
  std::string others;
  {
    StatementRun row(names_, number);
    if (!row.next()) return;
    forEachName(row.text(0), [&](std::string_view name) {
      if (name != channel) others.append(name).append("\n");
    });
  }
  if (others.empty()) {
    StatementRun(erase_one_, number).finish();
  } else {
    StatementRun(rename_, others, number).finish();
  }
}

Eraser::Trimmed Eraser::trim(const Limits& limits, const EraseStep& step) {
  Trimmed trimmed{.more = true};
  auto target = limits.bytes;
  // Each round deletes twice as many events as the previous one. A large excess then needs few statements, and a small
  // excess deletes few events unnecessarily.
  for (std::size_t count = 1; count < step.events && Clock::now() < step.end; count *= 2) {
    const bool too_large = used() > target;
    if (too_large) target = limits.bytes - std::min(limits.bytes, limits.slack);
    const auto upto = too_large ? lastOfOldest(limits, count) : lastExpired(limits, std::max(count, kErasedTogether));
    trimmed.more = upto > 0;
    if (upto == 0) break;
    StatementRun(trim_, upto).finish();
    StatementRun(trim_also_, upto).finish();
    blocks_.erase({0, upto});
    trimmed.upto = upto;
  }
  if (trimmed.upto > 0) StatementRun(set_lost_, trimmed.upto).finish();
  return trimmed;
}

std::uint64_t Eraser::used() { return (selectNumber(pages_) - selectNumber(free_pages_)) * kPageBytes; }

/// Finds up to `count` of the oldest expired events, and returns the number of the last one, or 0. An event that is
/// dated in the future was stored while the clock was wrong. It is skipped here, and deleted once a later event
/// expires.
std::uint64_t Eraser::lastExpired(const Limits& limits, std::size_t count) {
  constexpr int kMaxSkipped = 5000;
  const auto now = nowUs();
  const auto cutoff = now - std::chrono::duration_cast<std::chrono::microseconds>(limits.age).count();
  if (now > future_until_) future_upto_ = 0, future_until_ = 0;
  StatementRun rows(oldest_, future_upto_, limits.newest);
  std::uint64_t upto = 0;
  int skipped = 0;
  for (std::size_t i = 0; i < count && skipped < kMaxSkipped && rows.next();) {
    const auto time = static_cast<std::int64_t>(rows.number(1));
    if (time > now) {
      future_upto_ = rows.number(0);
      future_until_ = std::max(future_until_, time);
      ++skipped;
      continue;
    }
    if (time >= cutoff) break;
    upto = rows.number(0);
    ++i;
  }
  return upto;
}

std::uint64_t Eraser::lastOfOldest(const Limits& limits, std::size_t count) {
  StatementRun rows(oldest_, 0, limits.newest);
  std::uint64_t upto = 0;
  for (std::size_t i = 0; i < count && rows.next(); ++i) upto = rows.number(0);
  return upto;
}

}  // namespace sse::disk
