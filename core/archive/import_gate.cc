#include "archive/import_gate.h"

#include <utility>

namespace sse::archive {

channel::EntryRef importMarker() {
  return channel::Entry::make(channel::Draft{EventKind::Client, kImportChannel, "import", {}, {}, {}, "running", {}});
}

channel::EntryRef importCompletion() {
  return channel::Entry::make(channel::Draft{EventKind::DeleteChannel, kImportChannel, {}, {}, {}, {}, {}, {}});
}

void ImportGate::watch(Bus& bus) {
  subscriptions_.push_back(bus.subscribe<PeerEvents>([this](const PeerEvents& message) { onEvents(message); }));
  subscriptions_.push_back(bus.subscribe<LogChanged>([this](const LogChanged& message) {
    // Entered means that the node starts reading an event log. The transport then delivers the newest events, including
    // any marker that is still stored, and reports Current. If no marker has arrived by then, no import is incomplete.
    if (message.state == LogChanged::State::Current && !has_marker_) open();
    if (message.state != LogChanged::State::Entered) return;
    has_marker_ = false;
    completion_ = {};
  }));
}

void ImportGate::stop() {
  subscriptions_.clear();
  renewal_.cancel();
}

std::string_view ImportGate::problem() const {
  if (!is_closed_) return {};
  return "import: an import is running or was interrupted, so the data is incomplete; if it was interrupted, stop all "
         "nodes, empty the storage and import again";
}

void ImportGate::onEvents(const PeerEvents& message) {
  for (const auto& event : message.batch.events) {
    if (event.channel != kImportChannel) continue;
    if (event.kind == EventKind::DeleteChannel) {
      completion_ = event.id;
      open();
      continue;
    }
    // With the relay, a peer that lags can pass on a marker after the importing node has sent the completion.
    const bool is_stale = event.id.origin == completion_.origin && event.id.number < completion_.number;
    if (!is_stale) close();
  }
}

void ImportGate::close() {
  has_marker_ = true;
  if (appender_.shared().hasLog()) renewal_ = appender_.loop().after(kRenewalInterval, [this] { renew(); });
  if (!std::exchange(is_closed_, true)) changed_(true);
}

void ImportGate::open() {
  renewal_.cancel();
  has_marker_ = false;
  if (std::exchange(is_closed_, false)) changed_(false);
}

/// An event log evicts old markers but keeps current values. Without a newer marker, a node that restarts after the
/// log's retention time would serve the values of half an import.
void ImportGate::renew() {
  renewal_ = appender_.loop().after(kRenewalInterval, [this] { renew(); });
  // Catch up first, because the import may have completed while this node was disconnected. A marker written after the
  // completion would block every node.
  appender_.catchUp([this](bool is_current) {
    if (!is_current || !has_marker_ || subscriptions_.empty()) return;
    appender_.append({{importMarker()}}, publish::Source::Import, [](std::size_t, const channel::Submission&) {});
  });
}

}  // namespace sse::archive
