#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::nats {

/// From this version on, the servers of a cluster agree on the order of messages despite a partial network partition.
/// NATS 2.9 does not, and earlier releases of 2.10 are untested.
constexpr std::string_view kGoodVersion = "2.10.27";

/// Checks the `greeting` that a server sends to each client before authentication. If the server is in a cluster and
/// older than kGoodVersion, returns its name and version, such as "nats-1 2.9.10"; otherwise returns an empty string.
/// If the node stores current values (`has_values`), an old standalone server is also reported, because after a crash
/// it may drop a subject's newest message instead of an older one. [any]
std::string tooOld(std::string_view greeting, bool has_values = false);

/// Whether the greeting reports kGoodVersion or later. An older server, even a standalone one, miscounts the messages
/// per subject after a purge. It then drops a new message as exceeding the limit, or fails to find it. [any]
bool purgesSafely(std::string_view greeting);

/// Warns of servers that are too old, for as long as there are some. Owned by the plugin; lives on the control thread.
///
/// A server that is down keeps the version that it reported last. One that has never reported a version may be an old
/// replica, so it prevents purges of the stream that stores current values, with a warning.
class Versions {
 public:
  /// Probes `servers` immediately and then every minute, or more often while a required version is unknown. After each
  /// round, `checked` receives whether all of them purge safely.
  Versions(Host& host, std::vector<std::string> servers, bool has_values, std::function<void(bool)> checked);
  ~Versions() { warnings_.clear(); }
  Versions(const Versions&) = delete;
  Versions& operator=(const Versions&) = delete;

 private:
  void ask();
  void take(const std::vector<std::string>& greetings);
  void warn(const std::string& found);
  void warnUnknown(const std::string& servers);

  Host& host_;
  const std::vector<std::string> servers_;
  const bool has_values_;
  const std::function<void(bool)> checked_;
  std::vector<std::string> greetings_;  ///< each server's last greeting; empty until it has sent one
  int silent_probes_ = 0;
  StandingWarnings warnings_;
  std::string reported_;
  Registration timer_;
  Lifetime alive_;
};

}  // namespace sse::nats
