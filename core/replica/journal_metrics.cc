#include "replica/journal_metrics.h"

#include <string>

namespace sse::replica {
namespace {

Counter& evicted(Metrics& metrics, const char* by) {
  return metrics.counter("sse_channel_evicted_total", "entries that a limit took", {{"by", by}});
}

void advance(Counter& counter, std::uint64_t& counted, std::uint64_t now) {
  counter.add(now - counted);
  counted = now;
}

}  // namespace

JournalMetrics::JournalMetrics(Metrics& metrics)
    : channels_(metrics.gauge("sse_channel_channels", "channels with subscribers, history or a recent event")),
      events_(metrics.gauge("sse_channel_events", "entries that are kept")),
      bytes_(metrics.gauge("sse_channel_bytes", "memory of the entries that are kept")),
      budget_(metrics.gauge("sse_channel_budget_bytes", "most memory for entries that are kept: history.budget")),
      by_channel_(evicted(metrics, "channel")),
      by_age_(evicted(metrics, "age")),
      by_budget_(evicted(metrics, "budget")),
      budget_age_(metrics.gauge("sse_channel_budget_age_seconds",
                                "how long the entry that history.budget took last had been kept")),
      forgotten_(metrics.counter("sse_channel_forgotten_total", "channels forgotten because of limits.channels")),
      views_(metrics.counter("sse_channel_patterns_forgotten_total",
                             "patterns without readers that were forgotten for new ones")),
      untried_(metrics.counter("sse_channel_patterns_untried_total",
                               "matches of slow patterns that were left out for lack of time")),
      state_(metrics.gauge("sse_channel_state_bytes", "memory that counts for grow.state_budget")),
      by_growth_(evicted(metrics, "growth")),
      growing_(metrics.gauge("sse_channel_growing", "channels that have begun to grow and have not ended")),
      ended_(metrics.gauge("sse_channel_ended", "channels that have ended and are remembered")),
      names_(
          metrics.counter("sse_channel_ended_forgotten_total", "ended channels forgotten because of grow.max_ended")),
      left_out_(metrics.counter("sse_channel_left_out_total", "pieces and other marks of writers that did not count")) {
  for (const auto ending : {channel::Ending::Done, channel::Ending::Lost, channel::Ending::Stopped}) {
    ends_.at(static_cast<std::size_t>(ending)) =
        &metrics.counter("sse_channel_ends_total", "ends of channels that this node has seen",
                         {{"reason", std::string(nameOf(ending))}});
  }
}

void JournalMetrics::update(const channel::Totals& totals) {
  channels_.set(static_cast<std::int64_t>(totals.channels));
  events_.set(static_cast<std::int64_t>(totals.events));
  bytes_.set(static_cast<std::int64_t>(totals.bytes));
  budget_.set(static_cast<std::int64_t>(totals.budget));
  advance(by_channel_, counted_.lost.by_channel, totals.lost.by_channel);
  advance(by_age_, counted_.lost.by_age, totals.lost.by_age);
  advance(by_budget_, counted_.lost.by_budget, totals.lost.by_budget);
  budget_age_.set(totals.lost.budget_age_us / 1'000'000);
  advance(forgotten_, counted_.lost.channels, totals.lost.channels);
  advance(views_, counted_.lost.views, totals.lost.views);
  advance(untried_, counted_.lost.untried, totals.lost.untried);
  state_.set(static_cast<std::int64_t>(totals.runs.state_bytes));
  advance(by_growth_, counted_.lost.by_growth, totals.lost.by_growth);
  advance(names_, counted_.lost.names, totals.lost.names);
  advance(left_out_, counted_.runs.left_out, totals.runs.left_out);
  for (std::size_t i = 1; i < ends_.size(); ++i)
    advance(*ends_.at(i), counted_.runs.ends.at(i), totals.runs.ends.at(i));
  growing_.set(static_cast<std::int64_t>(totals.runs.growing));
  ended_.set(static_cast<std::int64_t>(totals.runs.ended));
}

}  // namespace sse::replica
