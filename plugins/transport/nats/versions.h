#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::nats {

/// From here on the servers of a cluster keep one order if a part of the network between them fails. 2.9 does not, and
/// the first versions of 2.10 were not tried.
constexpr std::string_view kGoodVersion = "2.10.27";

/// What a server says to each client before the login, `greeting`, names a cluster and an older version: then the
/// server's name and version, "nats-1 2.9.10". Else empty. For current values a single server is too old as well: after
/// a crash it may drop a subject's newest message in place of an older one. [any]
std::string tooOld(std::string_view greeting, bool has_values = false);

/// Whether the greeting names that version or a later one. An older server, also a single one, miscounts the messages
/// of subjects after a purge. Then it drops a new message as the one too many, or does not find it. [any]
bool purgesSafely(std::string_view greeting);

/// Warns of servers that are too old, for as long as there are some. Owned by the plugin; lives on the control thread.
///
/// A server that is down keeps the version that it reported last. One that has never reported a version may be an old
/// replica, so it prevents purges, with a warning.
class Versions {
 public:
  /// Asks `servers` at once, and then every minute, or more often while a version is needed and unknown.
  /// Each time, `checked` is told whether all of them purge safely.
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
  std::vector<std::string> greetings_;  ///< the last of each server; empty: none yet
  int silent_probes_ = 0;
  StandingWarnings warnings_;
  std::string told_;
  Registration timer_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::nats
