#include "kernel/replica.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "kernel/channel_groups.h"
#include "sse/config.h"
#include "sse/messages.h"

namespace sse::kernel {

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
      forgotten_(metrics.counter("sse_channel_forgotten_total", "channels forgotten because of limits.channels")),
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
  advance(forgotten_, counted_.lost.channels, totals.lost.channels);
  advance(by_growth_, counted_.lost.by_growth, totals.lost.by_growth);
  advance(names_, counted_.lost.names, totals.lost.names);
  advance(left_out_, counted_.runs.left_out, totals.runs.left_out);
  for (std::size_t i = 1; i < ends_.size(); ++i)
    advance(*ends_.at(i), counted_.runs.ends.at(i), totals.runs.ends.at(i));
  growing_.set(static_cast<std::int64_t>(totals.runs.growing));
  ended_.set(static_cast<std::int64_t>(totals.runs.ended));
}

namespace {

/// A client that returns to a quiet channel gets a `gap` only if it missed something. To tell, the node keeps
/// checkpoints longer than a short history.
constexpr Duration kLeastCheckpointAge{600'000};
constexpr std::size_t kSweepEntries = 4096;
constexpr int kSweeps = 16;
/// A node that has not swept for so long was stopped, and has not read what writers have sent meanwhile.
constexpr std::int64_t kStoodStillUs = 1'000'000;
constexpr std::int64_t kCatchUpUs = 2'000'000;
/// After a log was away, writers get this long to come back.
constexpr std::int64_t kComeBackUs = 10'000'000;

/// `started`: the configuration at the start, whose groups of channels stay.
channel::Limits limitsOf(const config::Values& values, const config::Values& started) {
  return ChannelGroups(started).in(channel::Limits::from(Settings(values.settingsJson("channel"))));
}

Duration checkpointAge(const config::Values& values) {
  const auto limits = limitsOf(values, values);
  auto longest = std::max(Duration(limits.history_age_ms), kLeastCheckpointAge);
  for (const auto& policy : limits.policies) longest = std::max(longest, Duration(policy.age_ms));
  return longest;
}

}  // namespace

Replica::Replica(Parts parts)
    : parts_(std::move(parts)),
      log_(parts_.logs.logger("cluster")),
      metrics_(parts_.metrics),
      appends_(parts_.bus, parts_.control),
      checkpoints_(parts_.node.tag, checkpointAge(parts_.values)),
      journal_(parts_.node.tag, limitsOf(parts_.values, parts_.values), journalCallbacks()),
      arrivals_(journal_, nowUs()),
      events_(parts_.metrics.counter("sse_cluster_events_total", "events of peers that were appended here")),
      duplicates_(parts_.metrics.counter("sse_cluster_duplicates_total", "events of peers that were here already")),
      losses_(parts_.metrics.counter("sse_cluster_holes_total", "lost ranges of peers that subscribers were told")),
      waiting_(parts_.metrics.gauge("sse_cluster_waiting_events",
                                    "events of peers that wait for earlier pieces of a writer")),
      fills_(parts_.bus, journal_,
             {[this](const PeerEvents& message) { take(message); },
              [this](const PeerCaught& message) { caught(message); }}),
      on_caught_(parts_.bus.subscribe<PeerCaught>([this](const PeerCaught& message) { caught(message); })),
      cluster_(parts_.bus, parts_.control, *log_, parts_.metrics, clusterSettings(),
               {[this](const Tag& peer) { journal_.reach({{peer, 0}}); }, parts_.settled}),
      others_({parts_.bus, parts_.control, journal_, checkpoints_,
               [this](const Tag& node) { return cluster_.linked(node); }},
              parts_.values.duration("history.peer_timeout")) {}

channel::Journal::Callbacks Replica::journalCallbacks() {
  channel::Journal::Callbacks callbacks;
  callbacks.wake = parts_.wake;
  callbacks.own_appended = [this](std::uint64_t position) { appends_.appended(position); };
  callbacks.checkpoint_of = [this](Tag tag, std::uint64_t position) {
    auto exact = tag == parts_.node.tag ? journal_.history().checkpointAt(position) : std::nullopt;
    return exact ? exact : checkpoints_.find(tag, position);
  };
  callbacks.each_checkpoint = [this](const auto& look) { checkpoints_.each(look); };
  callbacks.now_us = base::nowMicroseconds;
  callbacks.count = parts_.count;
  return callbacks;
}

cluster::Settings Replica::clusterSettings() const {
  cluster::Settings settings;
  settings.name = parts_.node.name;
  settings.tag = parts_.node.tag;
  settings.sources = parts_.values.list("discovery");
  settings.start_timeout = parts_.values.duration("cluster.start_timeout");
  return settings;
}

void Replica::take(const PeerEvents& message) {
  const bool serving = !parts_.starting();
  if (message.hole) {
    arrivals_.caught({}, nowUs());
    journal_.appendHole(*message.hole, !serving, nowUs());
  }
  for (std::size_t i = 0; !doubtful_.empty() && i < message.batch.events.size(); ++i) {
    const auto& next = message.batch.events[i].id;
    noteDropped({next.origin, next.number - 1});
  }
  const auto [repeated, gaps] = arrivals_.take(message.losses, message.batch.events, serving, nowUs());
  losses_.add(gaps + (message.hole && serving ? 1 : 0));
  duplicates_.add(repeated);
  events_.add(message.batch.events.size() - repeated);
}

/// Only the next number of an epoch shows how far the dropped events went.
void Replica::noteDropped(const Identity& upto) {
  if (doubtful_.erase(upto.origin) == 0) return;
  const Loss loss{"", upto};
  journal_.appendLosses({&loss, 1}, parts_.starting(), nowUs());
}

void Replica::caught(const PeerCaught& message) {
  for (const auto& reached : message.reached) noteDropped(reached);
  arrivals_.caught(message.reached, nowUs());
  if (spoiled_) reportDropped();
  spoiled_ = false;
}

std::int64_t Replica::nowUs() const { return base::microseconds(parts_.control.now()); }

void Replica::setLimits(const config::Values& values) { journal_.setLimits(limitsOf(values, parts_.values)); }

void Replica::sweep() {
  losses_.add(arrivals_.tick(!parts_.starting(), nowUs()).gaps);
  waiting_.set(static_cast<std::int64_t>(arrivals_.waiting()));
  for (int i = 0; i < kSweeps && journal_.sweep(nowUs(), kSweepEntries); ++i) {
  }
  metrics_.update(journal_.listing().totals());
}

void Replica::endLost(api::EventLog* log) {
  const auto now = nowUs();
  const bool stood_still = now - std::exchange(swept_us_, now) > kStoodStillUs;
  if (stood_still || parts_.starting()) unsure_until_us_ = std::max(unsure_until_us_, now + kCatchUpUs);
  std::vector<channel::Submission> ends;
  for (auto& end : journal_.takeOverdue()) ends.push_back({std::move(end)});
  if (ends.empty() || now < unsure_until_us_ || arrivals_.waiting() > 0) return;
  if (log == nullptr) return journal_.append(ends, now);
  unsure_until_us_ = INT64_MAX;
  log->append(std::move(ends), [this](const std::vector<channel::Submission>& outcomes) {
    const bool failed = std::ranges::any_of(outcomes, [](const auto& each) { return each.problem != nullptr; });
    unsure_until_us_ = failed ? nowUs() + kComeBackUs : 0;
  });
}

void Replica::announceEnding(std::uint64_t position) {
  // The journal finds a position that is near its end only.
  auto checkpoint = journal_.history().checkpointAt(position);
  if (!checkpoint) return;
  parts_.control.post(
      [this, message = StreamsEnding{std::move(*checkpoint)}]() mutable { parts_.bus.publish(std::move(message)); });
}

void Replica::reportDropped() {
  spoiled_ = others_.copying() || fills_.running();
  for (const auto& highest : journal_.checkpoint().highest) {
    if (highest.origin == parts_.node.tag) continue;
    journal_.appendHole(highest, false, base::nowMicroseconds());
    doubtful_.insert(highest.origin);
  }
}

}  // namespace sse::kernel
