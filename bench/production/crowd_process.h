#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <sys/types.h>

#include "bench/poller.h"
#include "bench/server.h"
#include "bench/tls.h"

namespace sse::bench {

/// The users 0 to `count - 1`, who all act at once. They run in a child process with the lowest priority, so that their
/// own work does not delay the clients that measure. Create it before any thread or connection.
class CrowdProcess final : public Watcher {
 public:
  /// The number of events that a user misses before it resumes, and of the current values that it loads.
  static constexpr size_t kBacklog = 100;

  enum class Action : char {
    Connect,
    AwaitBroadcast,  ///< the caller publishes one event to the shared channel
    Disconnect,
    Resume,  ///< the caller has published kBacklog events to the shared channel since Disconnect
    LoadValues,
    Release,  ///< frees the users' ends of their connections, which is kept out of the other actions
  };

  /// `tls` may be null.
  CrowdProcess(Poller& poller, const Server& server, const Tls* tls, size_t count);
  ~CrowdProcess();
  CrowdProcess(const CrowdProcess&) = delete;
  CrowdProcess& operator=(const CrowdProcess&) = delete;

  void start(Action action);
  /// Runs the poller until all users have completed the action. Returns the milliseconds since `start`. Throws
  /// std::runtime_error if a user fails.
  double await();

  void ready(uint32_t events) override;

 private:
  Poller& poller_;
  pid_t pid_ = 0;
  int fd_ = -1;
  int64_t started_ns_ = 0;
  std::optional<int64_t> finished_ns_;
};

}  // namespace sse::bench
