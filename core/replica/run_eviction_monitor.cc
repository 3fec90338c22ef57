#include "replica/run_eviction_monitor.h"

#include "channel/runs/mark.h"

namespace sse::replica {

RunEvictionMonitor::RunEvictionMonitor(channel::Journal& journal, Bus& bus, const Loop& control, Logger& log,
                                       Metrics& metrics)
    : journal_(journal),
      bus_(bus),
      control_(control),
      log_(log),
      cut_runs_(metrics.counter("sse_log_runs_cut_total", "Open runs whose beginning the event log has evicted.")) {
  subscriptions_.push_back(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { onEvents(message); }));
  subscriptions_.push_back(
      bus.subscribe<LogEventsEvicted>([this](const LogEventsEvicted& message) { onEvicted(message); }));
}

void RunEvictionMonitor::onEvents(const PeerEvents& message) {
  if (!has_reports_) return;
  for (const auto& event : message.batch.events) {
    const auto step = channel::stepOf(event.idempotency);
    if (step == channel::Step::End || event.kind == EventKind::DeleteChannel) {
      if (const auto run = beginnings_.find(event.channel); run != beginnings_.end()) beginnings_.erase(run);
    } else if (step == channel::Step::Begin) {
      beginnings_.insert_or_assign(std::string(event.channel), event.id);
    }
  }
}

void RunEvictionMonitor::onEvicted(const LogEventsEvicted& message) {
  has_reports_ = true;
  std::string example;
  std::erase_if(beginnings_, [&](const auto& each) {
    const auto& [name, beginning] = each;
    if (beginning.origin != message.upto.origin) return true;
    if (beginning.number > message.upto.number) return false;
    if (const auto run = journal_.runs().state(name).run; run.growing() && run.start_id == beginning) {
      cut_runs_.add();
      example = name;
    }
    return true;
  });
  if (example.empty()) return;
  constexpr const char* kId = "log-cuts-runs";
  const std::string text =
      "the event log has evicted the beginning of an open run, so a client that reloads may receive a gap; raise the "
      "transport's size or age limit";
  bus_.publish(Warned{kId, text, ""});
  if (control_.now() < next_log_line_) return;
  next_log_line_ = control_.now() + std::chrono::minutes(1);
  log_.write(Level::Warning, kId, text, {{"channel", example}});
}

}  // namespace sse::replica
