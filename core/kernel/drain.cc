#include "kernel/drain.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/service_manager.h"
#include "sse/messages.h"

namespace sse::kernel {
namespace {

constexpr Duration kPortTick{100};

}  // namespace

Drain::Settings Drain::Settings::from(const config::Values& values) {
  return {values.duration("drain.delay"), values.duration("drain.flush")};
}

void Drain::begin(std::function<void()> gone) {
  if (gone_) return;
  gone_ = std::move(gone);
  parts_.state.store(publish::NodeState::Draining);
  missing_peers_ =
      parts_.bus.subscribe<PeersMissing>([this](const PeersMissing& message) { peer_missing_ = message.any; });
  parts_.bus.publish(NodeStateChanged{NodeStateChanged::State::Draining});
  (void)tellServiceManager("STOPPING=1\nSTATUS=draining\n");
  parts_.log.write(Level::Info, "draining", "shutting down; the node now reports not ready");
  timer_ = parts_.loop.after(settings_.delay, [this] { closePort(); });
}

void Drain::cancel() {
  cancelled_ = true;
  timer_.cancel();
  missing_peers_.cancel();
  flush_.cancel();
  value_flush_.cancel();
}

void Drain::closePort() {
  parts_.state.store(publish::NodeState::Closing);
  parts_.plugins.drain();
  parts_.log.write(Level::Info, "closing", "stopped accepting connections; closing streams over drain.window",
                   {{"streams", std::to_string(parts_.streams.value())}});
  keepPort();
  parts_.http.end_streams([this] { refusePublishes(); });
}

/// Keeps the port closed so that load balancers fail over immediately, except while a disconnected peer needs it to
/// reconnect.
void Drain::keepPort() {
  const bool awaits_link = peer_missing_ || value_flush_.state().needs_port;
  if (port_open_ && !awaits_link) {
    parts_.http.close_port();
    port_open_ = false;
  } else if (!port_open_ && awaits_link) {
    port_open_ = parts_.http.reopen_port();
  }
  timer_ = parts_.loop.after(kPortTick, [this] { keepPort(); });
}

/// Waits for one more iteration of each loop, because a loop may have accepted a publish before it saw the new state.
/// That event is in the journal by the end of the iteration.
void Drain::refusePublishes() {
  parts_.state.store(publish::NodeState::Leaving);
  parts_.http.end_turns([this] { announceLeaving(); });
}

/// A transport may lower its acknowledged position when it learns that the node is leaving, because only then does the
/// relay also wait for original (Go) nodes. The position is therefore read two loop iterations later: one to deliver
/// this message, and one to deliver the transport's new position.
void Drain::announceLeaving() {
  parts_.bus.publish(NodeStateChanged{NodeStateChanged::State::Leaving});
  parts_.loop.post([this] { parts_.loop.post([this] { waitForPeers(); }); });
}

void Drain::waitForPeers() {
  if (cancelled_) return;
  const auto head = parts_.appends.newest();
  if (head > 0 && !hasPeers()) reportUnlinked();
  const auto acknowledged = hasPeers() ? parts_.acknowledged.load(std::memory_order_acquire) : head;
  if (value_flush_.state().pending) reportHandover();
  if (acknowledged < head) reportAwaited();
  open_waits_ = 2;
  flush_.begin(head, acknowledged, settings_.flush, [this] { endWait(); });
  value_flush_.begin(settings_.flush, [this] { endWait(); });
}

void Drain::endWait() {
  if (--open_waits_ == 0) parts_.loop.post(gone_);
}

bool Drain::hasPeers() const {
  return peer_missing_ || std::ranges::any_of(parts_.cluster()->nodes, [](const auto& node) {
           return node.reads || node.link == LinkChanged::State::Connected;
         });
}

/// Reports the peers that the shutdown is waiting for, in the log and at /readyz.
void Drain::reportAwaited() {
  std::string peers;
  for (const auto& node : parts_.cluster()->nodes) {
    const bool has_all = node.reads && node.lag_events == 0;
    if (node.state == Member::State::Left || node.tag == Tag{} || has_all) continue;
    peers += (peers.empty() ? "" : ", ") + node.name;
  }
  if (peers.empty()) peers = "its peers";
  const auto text = "waiting for " + peers + " to receive the events published on this node, for at most drain.flush";
  parts_.log.write(Level::Info, "awaits-peers", text, {{"limit", std::to_string(settings_.flush.count()) + "ms"}});
  parts_.readiness.setReason("draining: " + text);
}

void Drain::reportHandover() {
  const std::string text = "waiting for a peer to copy this node's current values";
  parts_.log.write(Level::Info, "values-handover", text);
  parts_.readiness.setReason("draining: " + text);
}

/// Logs the nodes that were never linked to this one. The drain does not wait for them, because they may never connect.
void Drain::reportUnlinked() const {
  for (const auto& node : parts_.cluster()->nodes) {
    if (node.state == Member::State::Left || node.tag != Tag{} || node.link == LinkChanged::State::Self) continue;
    parts_.log.write(Level::Warning, "left-behind",
                     "shutting down before a peer has received the events published on this node",
                     {{"peer", node.name}, {"address", node.address}, {"reason", node.reason}});
  }
}

}  // namespace sse::kernel
