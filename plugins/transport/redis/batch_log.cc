#include "transport/redis/batch_log.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "transport/redis/batch.h"

namespace sse::redis {
namespace {

using log_index::Direction;

constexpr std::size_t kBatchPageEvents = 256;

bool wantsAllChannels(const OlderEventsWanted& wanted) {
  return std::ranges::find(wanted.channels, kEveryChannel) != wanted.channels.end();
}

/// Removes the events of other channels. A page contains them after a scan, or if two channels have the same hash.
void keepWanted(const OlderEventsWanted& wanted, std::vector<EventView>& events) {
  if (events.empty() || wantsAllChannels(wanted)) return;
  std::vector<std::string_view> channels(wanted.channels.begin(), wanted.channels.end());
  channels.emplace_back();  // broadcasts and EventKind::Hole have an empty channel name
  std::ranges::sort(channels);
  std::erase_if(events, [&](const EventView& event) {
    bool found = std::ranges::binary_search(channels, event.channel);
    forEachName(event.more_channels,
                [&](std::string_view name) { found = found || std::ranges::binary_search(channels, name); });
    return !found;
  });
}

/// Counts the events of a page that was read backward for `?last=N`.
BatchLog::Step countBack(OlderEventsWanted wanted, const BatchPage& page) {
  const auto& events = page.batch.events;
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (log_index::isCounted(*event) && --wanted.last == 0)
      return {{.ticket = wanted.ticket, .upto = event->id.number - 1}};
  }
  if (page.range.after <= page.evicted) return {{.ticket = wanted.ticket}};
  wanted.until = page.range.after;
  return {{}, std::move(wanted)};
}

BatchLog::Step stepOf(const OlderEventsWanted& wanted, Result<BatchPage> page, std::uint64_t evicted) {
  if (!page) return {{.ticket = wanted.ticket, .failed = true}};
  if (page->too_large) return {{}, wanted};
  keepWanted(wanted, page->batch.events);
  if (wanted.last > 0) return countBack(wanted, *page);
  mergeHoles(page->batch.events);
  return {{.ticket = wanted.ticket,
           .batch = std::move(page->batch),
           .upto = page->range.upto,
           .lost = std::max({page->evicted, page->missing, evicted})}};
}

}  // namespace

BatchLog::BatchLog(Host& host, const RedisConfig& config, const std::shared_ptr<Session>& session, const Tag& log,
                   const Layout& layout, std::uint64_t after)
    : boundary_(layout.boundary()),
      store_(std::make_shared<BatchStore>(session, log)),
      index_(std::make_shared<BatchIndex>(host, store_, layout, config.index_span, after)),
      eraser_(std::make_shared<Eraser>(store_, index_, host.node().tag)) {}

void BatchLog::maintain(std::uint64_t evicted, bool has_pending_deletions) {
  index_->trim(evicted);
  index_->resume();
  if (has_pending_deletions) eraser_->start();
}

/// A request for the last event of all channels only asks where the log ends. The entries of the Redis stream show
/// that, so no batch needs to be read.
bool BatchLog::serves(const OlderEventsWanted& wanted) const {
  if (wanted.until <= boundary_) return false;
  return wanted.last > 0 ? !wantsAllChannels(wanted) : std::max(wanted.after, index_->evicted()) >= boundary_;
}

void BatchLog::read(const OlderEventsWanted& wanted, bool only_small, std::function<void(Step step)> done) {
  const bool counts = wanted.last > 0;
  auto read_events = [store = store_, index = index_, wanted, counts, only_small,
                      done = std::move(done)](Result<BatchRead> read) {
    if (!read) return done(stepOf(wanted, read.error(), 0));
    read->request_end = counts ? 0 : wanted.until;
    read->hide_deleted = true;
    read->only_small = only_small;
    if (counts && read->numbers && read->numbers->size() > wanted.last) {
      read->numbers->resize(wanted.last);
      read->range.after = read->numbers->back() - 1;
    }
    store->read(*read, [index, wanted, done](Result<BatchPage> page) {
      done(stepOf(wanted, std::move(page), index->evicted()));
    });
  };
  const log_index::Range range{counts ? boundary_ : std::max(wanted.after, boundary_), wanted.until};
  if (wantsAllChannels(wanted)) return read_events(BatchRead{.range = range});
  index_->find({.hashes = index_->index().hashesOf(wanted.channels),
                .range = range,
                .limit = kBatchPageEvents,
                .direction = counts ? Direction::Backward : Direction::Forward},
               std::move(read_events));
}

}  // namespace sse::redis
