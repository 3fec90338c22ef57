#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "sse/bus.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"

namespace sse::cluster {

/// Holds a leaving node back until its peers have all events that were published on it, for a limited time. Owned by
/// Drain, lives on the control thread.
class PeerFlush {
 public:
  PeerFlush(Bus& bus, Loop& loop, Logger& log) : bus_(bus), loop_(loop), log_(log) {}

  /// Calls `done` once, never from within this call: when peers have acknowledged the events up to position `head`, or
  /// after `limit`, which is logged. `acknowledged`: the position that they had acknowledged before. [control]
  void begin(std::uint64_t head, std::uint64_t acknowledged, Duration limit, std::function<void()> done) {
    done_ = std::move(done);
    timer_ = loop_.after(acknowledged >= head ? Duration(0) : limit, [this, head, acknowledged, limit] {
      if (acknowledged < head) {
        log_.write(Level::Warning, "left-behind",
                   "shutting down before all peers have received the events published on this node",
                   {{"limit_ms", std::to_string(limit.count())}});
      }
      end();
    });
    if (acknowledged >= head) return;
    acknowledgements_ = bus_.subscribe<PeersAcknowledged>([this, head](const PeersAcknowledged& message) {
      if (message.position < head || !done_) return;
      timer_ = loop_.after(Duration(0), [this] { end(); });
    });
  }

  /// Waits no more; `done` is not called. [control]
  void cancel() {
    done_ = nullptr;
    acknowledgements_.cancel();
    timer_.cancel();
  }

 private:
  void end() {
    acknowledgements_.cancel();
    if (auto done = std::exchange(done_, nullptr)) done();
  }

  Bus& bus_;
  Loop& loop_;
  Logger& log_;
  std::function<void()> done_;
  Registration acknowledgements_;
  Registration timer_;
};

}  // namespace sse::cluster
