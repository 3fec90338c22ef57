#pragma once

#include <map>
#include <string>

#include "discovery/gossip/outbox.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::gossip {

/// Warns about known members that this node cannot reach, for as long as the problem lasts. A member that responded
/// earlier and then fails causes no warning. Owned by the plugin and used on the control thread.
class Reach {
 public:
  static constexpr int kTries = 2;  ///< probes that must fail, or succeed only over TCP, before a warning

  explicit Reach(Host& host) : host_(host) {}
  ~Reach() { warnings_.clear(); }
  Reach(const Reach&) = delete;
  Reach& operator=(const Reach&) = delete;

  /// Records the result of a probe, gossip's liveness check of a member. `own` is this node's advertised endpoint.
  /// [control]
  void probed(const ProbeEnded& probe, const Endpoint& own);
  /// Called when the member has been removed from the membership table. [control]
  void forgotten(const std::string& name);

 private:
  struct Way {
    Endpoint at;
    bool answered = false;
    int failures = 0;
    int by_stream = 0;  // consecutive probes that succeeded over TCP but not UDP
  };
  void warn(const char* id, const std::string& name, const std::string& text);

  Host& host_;
  std::map<std::string, Way> ways_;  // probe results, by member name
  StandingWarnings warnings_;
};

}  // namespace sse::gossip
