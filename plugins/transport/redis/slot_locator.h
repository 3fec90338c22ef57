#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sse/host.h"
#include "transport/redis/cluster_topology.h"
#include "transport/redis/config.h"
#include "transport/redis/master_resolver.h"
#include "transport/redis/server_query.h"

namespace sse::redis {

/// Finds the master that serves the log's hash slot in a Redis Cluster.
///
/// It reads the list of servers from a configured or previously seen server, and then queries every master. A master is
/// returned only if it serves the slot and no other master has keys in it. Otherwise a script could mistake a key on
/// another shard for a missing one: Redis forgets an unfinished migration if it is cancelled or its source fails over.
///
/// The target of a migration replicates its new keys asynchronously. If it stops or is replaced before the node has
/// connected again, keys may be lost. The result then has Place::may_lack_keys.
///
/// Owned by the MasterResolver. [control]
class SlotLocator {
 public:
  /// `seed` is a configured server that is known to be in cluster mode.
  SlotLocator(Host& host, const RedisConfig& config, const Endpoint& seed);
  SlotLocator(const SlotLocator&) = delete;
  SlotLocator& operator=(const SlotLocator&) = delete;

  /// Searches for the master, and calls `done` once, never before returning. Only one search may run at a time.
  void find(MasterResolver::Done done);
  /// Searches for keys on other shards again, because a migration may have been cancelled between `find` and the moment
  /// when the session began to watch for migrations (see session.h). It skips the masters that did not respond to
  /// `find`. The next `find` cancels it.
  void confirm(MasterResolver::Done done);
  /// Records that the node has connected to the master that was found.
  void settle();
  /// False if the last search has reached a configured server that is not in cluster mode.
  [[nodiscard]] bool isCluster() const { return is_cluster_; }

 private:
  using Response = ServerQuery::Response;
  struct Process {
    std::string id;   ///< the node ID, which survives a restart
    std::string run;  ///< the run ID, which does not
  };
  struct Report {
    ClusterMember member;
    Result<Response> response;
  };

  void query(const ClusterMember& member, ServerQuery::NextCommand next_command, ServerQuery::Done done);
  void readTopology();
  [[nodiscard]] Result<void> useTopology(const Response& response);
  void keepFormerMaster(std::vector<ClusterMember>& members) const;
  void survey(const std::function<bool(const ClusterMember&)>& is_wanted, std::function<void()> done);
  void continueSurvey();
  void rememberMasters();
  void chooseMaster();
  [[nodiscard]] Error whyNoMaster() const;
  [[nodiscard]] std::optional<Error> findStrayKeys(const Response& master) const;
  [[nodiscard]] bool isCompleteHandover(const Response& master) const;
  [[nodiscard]] bool mayHaveMissedKeys() const;
  [[nodiscard]] const Response* responseOf(const std::string& run) const;
  [[nodiscard]] Place placeOf(const Response& master) const;
  void clearSearch();
  void finish(const Result<Place>& result);

  Host& host_;
  const RedisConfig& config_;
  const std::string slot_;
  std::string seed_host_;  ///< the configured name through which the cluster was last reached
  bool is_cluster_ = true;
  bool lists_all_masters_ = true;       ///< the last topology includes masters without slots
  std::vector<ClusterMember> members_;  ///< from the last topology
  /// Index of the server to query first for the topology. It advances after a failed search, because a server's view
  /// may be outdated.
  std::size_t first_source_ = 0;
  /// The run IDs of the masters when the node lost its connection, by their node IDs.
  std::map<std::string, std::string> earlier_masters_;
  bool is_first_survey_ = true;    ///< the masters have not been queried since the node was last connected
  bool saw_migration_ = false;     ///< the log's slot was seen migrating since the node was last connected
  Process used_;                   ///< the master to which the node was last connected
  Process found_;                  ///< the master that the last search has chosen
  std::set<std::string> reached_;  ///< the node IDs of the masters that responded in the last search

  // The state of the current search.
  MasterResolver::Done done_;
  std::deque<ClusterMember> pending_;  ///< not queried yet
  std::size_t running_ = 0;
  std::function<void()> survey_done_;
  std::vector<Report> reports_;
  std::optional<Error> topology_error_;
  std::vector<std::unique_ptr<ServerQuery>> queries_;
};

}  // namespace sse::redis
