#include "replica/edit_keeper.h"

#include <utility>
#include <vector>

#include "publish/edit.h"

namespace sse::replica {
namespace {

constexpr Duration kAskBusyLogEvery{500};
/// A log without new events evicts only by age, so it is polled less often.
constexpr Duration kAskQuietLogEvery{5'000};
/// A transport may apply its size limit on a timer, and therefore some time after the last event.
constexpr Duration kQuietAfter{5'000};

}  // namespace

void EditKeeper::tick() {
  auto& journal = appender_.shared().journal;
  const auto known = journal.runs().logBeginsBeforeEdits();
  const auto head = journal.head();
  const auto now = appender_.loop().now();
  if (std::exchange(last_head_, head) != head) busy_until_ = now + kQuietAfter;
  const bool is_busy = now < busy_until_ || !conflicts_.empty();
  const bool due = now - asked_at_ >= (is_busy ? kAskBusyLogEvery : kAskQuietLogEvery);
  if (!known || !due || in_flight_ > 0 || !appender_.check(publish::Source::Edit)) return;
  asked_at_ = now;
  in_flight_ = 1;
  pages_.begins(*known, head, [this](std::uint64_t position) { repeatDropped(position); });
}

void EditKeeper::repeatDropped(std::uint64_t log_begins) {
  const publish::Shared& shared = appender_.shared();
  auto& runs = shared.journal.runs();
  const auto conflicts = std::exchange(conflicts_, {});
  publish::Submissions edits;
  std::vector<std::pair<std::string, std::uint64_t>> attempts;
  for (auto& [channel, values, keep_ms] : runs.findDropped(log_begins, kMaxChannels, shared.unix_ms())) {
    const Edit edit{.values = std::move(values), .keep = Duration(keep_ms)};
    const auto state = runs.state(channel);
    const auto conflict = conflicts.find(channel);
    const bool is_blocked = conflict != conflicts.end() && conflict->second == state.newest_edit;
    auto entry = publish::entryOfEdit(shared, channel, edit, state, is_blocked);
    if (!entry) continue;
    edits.push_back({*std::move(entry)});
    attempts.emplace_back(channel, state.newest_edit);
  }
  in_flight_ = edits.size();
  if (edits.empty()) return;
  auto done = [this, attempts = std::move(attempts)](std::size_t index, const channel::Submission& outcome) {
    if (publish::cameSecond(outcome)) conflicts_.insert(attempts[index]);
    if (--in_flight_ == 0) finishRound();
  };
  appender_.append(std::move(edits), publish::Source::Edit, std::move(done));
}

void EditKeeper::finishRound() {
  if (conflicts_.empty()) return;
  in_flight_ = 1;
  appender_.catchUp([this](bool current) {
    if (!current) conflicts_.clear();
    in_flight_ = 0;
  });
}

}  // namespace sse::replica
