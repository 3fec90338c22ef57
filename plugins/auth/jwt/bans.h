#pragma once

#include <atomic>
#include <memory>
#include <shared_mutex>
#include <stop_token>
#include <string>
#include <thread>

#include "auth/jwt/deny_file.h"
#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/standing_warnings.h"

namespace sse::jwt {

/// Keeps the list of `jwt.deny_file` up to date, and makes the node close the streams of newly banned users. Owned by
/// the plugin, and lives on the control thread. It reads the file on a thread of its own, because the host's workers
/// can all be blocked in DNS lookups.
///
/// Invariant: a new list is in force before its revocations are published. A request is therefore either rejected, or
/// authorized early enough for the revocation to end it.
class Bans {
 public:
  explicit Bans(Host& host);

  /// Starts using the file at `path`, or no file if it is empty. If the path is new, this reads the file, which blocks.
  /// After an error, the previous file remains in use. [control]
  Result<void> watch(const std::string& path);
  /// Stops watching the file. The list stays in force. [control]
  void stop();

  /// Whether the token is banned at the time `now`. [any]
  [[nodiscard]] bool denies(const Grant& grant, Time now) const;

 private:
  void pollUntilStopped(const std::stop_token& stop, DenyFile& file, const Lifetime::Watch& watching);
  void install(DenyFile::Version version);
  void warn(const std::string& problem);

  Host& host_;
  Gauge& rows_;
  Gauge& digest_;
  Gauge& failing_;
  StandingWarnings warnings_;
  std::string path_;
  std::atomic<bool> has_rows_{false};  ///< lets requests skip the lock while the list is empty
  mutable std::shared_mutex mutex_;    ///< guards `list_`, which only the control thread changes
  std::shared_ptr<const DenyList> list_ = std::make_shared<const DenyList>();
  std::optional<Lifetime> watching_;  ///< reset to discard the results that a stopped thread has already posted
  std::jthread thread_;
};

}  // namespace sse::jwt
