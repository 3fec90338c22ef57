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

/// Delays a node's shutdown, for a limited time, until its peers have received all events that were published on it.
/// Owned by Drain and used on the control thread.
class PeerFlush {
 public:
  PeerFlush(Bus& bus, Loop& loop, Logger& log) : bus_(bus), loop_(loop), log_(log) {}

  /// Calls `done` once, and never synchronously, when the peers have acknowledged all events up to position `head` or
  /// when `limit` expires. A timeout is logged. `acknowledged` is the position acknowledged so far. [control]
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

  /// Stops waiting without calling `done`. [control]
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
