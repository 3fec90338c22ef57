#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "transport/redis/config.h"

namespace sse::redis {

class Handover;
class Sentinels;
class SlotLocator;

/// One address of a server.
struct Place {
  Endpoint endpoint;
  std::string address;           ///< an IP address of `endpoint`
  std::string tls_name = {};     ///< the name that its certificate must contain; empty: the endpoint's host
  std::string cluster_run = {};  ///< in a Redis Cluster, the run ID of the slot's master; otherwise empty
  /// The run IDs of servers whose writes the master has all received, separated by spaces. If one of them was the log's
  /// previous master, the log has moved without loss.
  std::string predecessors = {};
  /// In a Redis Cluster, keys of the log may have been lost in a slot migration.
  bool may_lack_keys = false;
  /// Outside a Redis Cluster, the session uses this to find `predecessors` once it has reached a master.
  std::shared_ptr<Handover> handover = {};
};

/// Chooses the server to try next: each configured server in turn, or the master that the sentinels report. Each
/// address of a host name counts as a separate server. In a Redis Cluster, it chooses the master of the log's hash
/// slot. Owned by the plugin; lives on the control thread.
class MasterResolver {
 public:
  using Done = std::function<void(const Result<Place>& place)>;

  MasterResolver(Host& host, const RedisConfig& config);
  ~MasterResolver();

  /// Finds the next server, and calls `done` once, possibly before returning. Calls must not overlap. [control]
  void find(Done done);
  /// Makes `find` look for the slot's master from now on, because the last server is in a Redis Cluster. [control]
  void useCluster();
  /// Call this once a session is open to the server that `find` returned. `done` receives an error if the session must
  /// not be used, possibly before this returns. The next `find` cancels the check. See SlotLocator::confirm. [control]
  void confirm(Done done);
  /// Records that the server that `find` returned works, so that its address is tried first among those of its host
  /// name. [control]
  void settle();
  /// Makes the current address the last to be tried, because another configured server may have become the master.
  /// Returns false if there is no other server to try. [control]
  bool leave();
  /// Calls `moved` if the sentinels report a master other than the server that was found last. [control]
  void check(std::function<void(const Endpoint& master)> moved);

 private:
  void resolve(const Endpoint& endpoint);
  void offer();

  Host& host_;
  const RedisConfig& config_;
  const std::unique_ptr<Sentinels> sentinels_;
  std::unique_ptr<SlotLocator> locator_;  ///< null unless the servers are in cluster mode
  std::size_t next_ = 0;
  Done done_;
  Place place_;                    ///< the server that was found last
  std::vector<std::string> rest_;  ///< addresses of its host name that are still to be tried
  std::size_t addresses_ = 0;      ///< total number of addresses of that host name
  std::string known_;              ///< the last address that worked
  bool left_ = false;              ///< `known_` is tried last instead of first
  Lifetime alive_;
};

}  // namespace sse::redis
