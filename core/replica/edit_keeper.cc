#include "replica/edit_keeper.h"

#include <utility>

#include "publish/edit.h"

namespace sse::replica {
namespace {

constexpr Duration kAskBusyLogEvery{500};
/// A log without new events evicts only by age, so it is polled less often.
constexpr Duration kAskQuietLogEvery{5'000};

}  // namespace

void EditKeeper::tick() {
  auto& journal = appender_.shared().journal;
  const auto known = journal.runs().logBeginsBeforeEdits();
  const auto head = journal.head();
  const auto now = appender_.loop().now();
  const bool due = now - asked_at_ >= (head != asked_head_ ? kAskBusyLogEvery : kAskQuietLogEvery);
  if (!known || !due || in_flight_ > 0 || !appender_.check(publish::Source::Edit)) return;
  asked_at_ = now;
  asked_head_ = head;
  in_flight_ = 1;
  pages_.begins(*known, head, [this](std::uint64_t position) { repeatDropped(position); });
}

void EditKeeper::repeatDropped(std::uint64_t log_begins) {
  const publish::Shared& shared = appender_.shared();
  auto& runs = shared.journal.runs();
  publish::Submissions edits;
  for (auto& [channel, values, keep_ms] : runs.findDropped(log_begins, kMaxChannels, shared.unix_ms())) {
    const Edit edit{.values = std::move(values), .keep = Duration(keep_ms)};
    if (auto entry = publish::entryOfEdit(shared, channel, edit, runs.state(channel)))
      edits.push_back({*std::move(entry)});
  }
  in_flight_ = edits.size();
  if (edits.empty()) return;
  appender_.append(std::move(edits), publish::Source::Edit,
                   [this](std::size_t /*index*/, const auto& /*outcome*/) { --in_flight_; });
}

}  // namespace sse::replica
