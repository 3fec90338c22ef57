#include "replica/run_eviction_monitor.h"

#include <algorithm>
#include <variant>

#include "base/clock.h"
#include "channel/runs/mark.h"
#include "sse/log_status.h"

namespace sse::replica {
namespace {

constexpr Duration kEvictionCheckInterval{2'000};

}  // namespace

RunEvictionMonitor::RunEvictionMonitor(channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control, Logger& log,
                                       Metrics& metrics)
    : journal_(journal),
      pages_(pages),
      bus_(bus),
      control_(control),
      log_(log),
      cut_runs_(metrics.counter("sse_log_runs_cut_total", "Open runs whose beginning the event log has evicted.")),
      on_events_(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { onEvents(message); })) {
  scheduleCheck();
}

void RunEvictionMonitor::onEvents(const PeerEvents& message) {
  for (const auto& event : message.batch.events) {
    const auto step = channel::stepOf(event.idempotency);
    if (step == channel::Step::End || event.kind == EventKind::DeleteChannel) {
      if (const auto run = beginnings_.find(event.channel); run != beginnings_.end()) beginnings_.erase(run);
    } else if (const auto survivor = survivorOf(event)) {
      const auto is_lost = [last = journal_.names().base() + *survivor](const auto& each) {
        return each.second > last;
      };
      std::erase_if(beginnings_, is_lost);
    } else if (step == channel::Step::Begin) {
      // Ignore Durable Streams, which begin with an EditMark. It is normal for the log to evict their oldest events.
      const bool is_run = std::holds_alternative<channel::WriterMark>(channel::parseMark(event.idempotency));
      const auto position = journal_.names().positionOf(event.id);
      if (is_run && position) beginnings_.insert_or_assign(std::string(event.channel), *position);
    }
  }
}

void RunEvictionMonitor::scheduleCheck() {
  timer_ = control_.after(kEvictionCheckInterval, [this] { check(); });
}

/// First checks only whether the oldest mark of interest was evicted, because the cost of a read can grow with its
/// range.
void RunEvictionMonitor::check() {
  const auto is_in_replaced_log = [base = journal_.names().base()](const auto& each) { return each.second <= base; };
  std::erase_if(beginnings_, is_in_replaced_log);
  journal_.runs().endVanished(base::microseconds(control_.now()));
  auto oldest = journal_.runs().oldestIdleMark().value_or(UINT64_MAX);
  for (const auto& [channel, beginning] : beginnings_) oldest = std::min(oldest, beginning);
  if (oldest == UINT64_MAX) return scheduleCheck();
  pages_.begins(oldest - 1, oldest, [this, oldest](std::uint64_t evicted) {
    if (evicted < oldest) return scheduleCheck();
    pages_.begins(oldest - 1, journal_.head(), [this](std::uint64_t upto) { onEvicted(upto); });
  });
}

void RunEvictionMonitor::onEvicted(std::uint64_t upto) {
  journal_.runs().endEvicted(upto);
  std::string example;
  std::erase_if(beginnings_, [&](const auto& each) {
    const auto& [name, beginning] = each;
    if (beginning > upto) return false;
    if (const auto run = journal_.runs().state(name).run; run.growing() && run.start == beginning) {
      cut_runs_.add();
      example = name;
    }
    return true;
  });
  if (!example.empty()) warn(example);
  scheduleCheck();
}

void RunEvictionMonitor::warn(const std::string& channel) {
  constexpr const char* kId = "log-cuts-runs";
  const std::string text =
      "the event log has evicted the beginning of an open run, so a client that reloads may receive a gap; raise the "
      "transport's size or age limit";
  bus_.publish(Warned{kId, text, ""});
  if (control_.now() < next_log_line_) return;
  next_log_line_ = control_.now() + std::chrono::minutes(1);
  log_.write(Level::Warning, kId, text, {{"channel", channel}});
}

}  // namespace sse::replica
