#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sse/host.h"
#include "transport/redis/terms.h"

namespace sse::redis {

class Sentinels;
class SlotLocator;

/// One address of a server.
struct Place {
  Endpoint endpoint;
  std::string address;           ///< numeric
  std::string tls_name = {};     ///< the name that its certificate must contain; empty: the endpoint's host
  std::string cluster_run = {};  ///< in a Redis Cluster, the run ID of the slot's master; otherwise empty
  /// In a Redis Cluster, the run IDs of servers from which that master lacks no write, separated by spaces. If one of
  /// them had the log before, it has moved without loss.
  std::string predecessors = {};
  /// In a Redis Cluster, keys of the log may have been lost in a slot migration.
  bool may_lack_keys = false;
};

/// Says which server is to be tried next: one of the list, in turn, or the one that the sentinels call the master. A
/// name with several addresses is several servers. In a Redis Cluster, it is the master of the log's hash slot.
/// Owned by the plugin, lives on the control thread.
class MasterResolver {
 public:
  using Done = std::function<void(const Result<Place>& place)>;

  MasterResolver(Host& host, const Terms& terms);
  ~MasterResolver();

  /// Calls `done` once, perhaps before it returns. One question at a time. [control]
  void find(Done done);
  /// The last place is a member of a Redis Cluster, so `find` must look for the slot's master from now on. [control]
  void useCluster();
  /// A session to the last place is open. Calls `done` with an error if it must not be used, perhaps before it returns.
  /// The next `find` cancels this. See SlotLocator::confirm. [control]
  void confirm(Done done);
  /// The last place was right: of its name, this address comes first from now on. [control]
  void settle();
  /// The master may be at another place of the list, so this one is tried last. False if there is no other. [control]
  bool leave();
  /// Calls `moved` if the sentinels name another master than the last place. [control]
  void check(std::function<void(const Endpoint& master)> moved);

 private:
  void resolve(const Endpoint& endpoint);
  void offer();

  Host& host_;
  const Terms& terms_;
  const std::unique_ptr<Sentinels> sentinels_;
  std::unique_ptr<SlotLocator> locator_;  ///< null unless the servers are in cluster mode
  std::size_t next_ = 0;
  Done done_;
  Place place_;                    ///< the last one
  std::vector<std::string> rest_;  ///< addresses of its name that are still to be tried
  std::size_t addresses_ = 0;      ///< that this name has
  std::string known_;              ///< an address that was right
  bool left_ = false;              ///< it is tried last
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::redis
