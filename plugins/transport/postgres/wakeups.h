#pragma once

#include <functional>
#include <string>

#include "shared/postgres/listen_probe.h"
#include "transport/postgres/link.h"

namespace sse::postgres::transport {

/// Sets up LISTEN on the feed's link, and wakes the feed periodically: rarely if notifications work, and often until
/// that is known. Owned by the Feed. [control]
class Wakeups {
 public:
  Wakeups(Host& host, Link& link, std::function<void()> wake);

  /// Call it whenever the link has been opened.
  void start();
  void stop();
  [[nodiscard]] bool isListening() const { return is_listening_; }

 private:
  void schedule();
  void probe();
  void decide(bool can_listen);
  void reportPolling(const std::string& why);

  Host& host_;
  Link& link_;
  const std::function<void()> wake_;
  Gauge& polling_;
  Connection probe_listener_;
  ListenProbe probe_;
  bool is_listening_ = false;
  Registration timer_;
};

}  // namespace sse::postgres::transport
