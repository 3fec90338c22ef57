#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "sse/result.h"
#include "transport/redis/config.h"
#include "transport/redis/connection.h"
#include "transport/redis/master_resolver.h"
#include "transport/redis/scripts.h"

namespace sse::redis {

/// A sequence of writes that a master sends to its replicas. A promoted replica starts a new one.
struct ReplicationHistory {
  std::string id;
  std::int64_t length = 0;  ///< how many of its bytes the server has
};

/// The parsed reply to INFO.
struct ServerInfo {
  std::string version;
  std::string mode;          ///< standalone, cluster or sentinel
  std::string role;          ///< master or slave
  std::string run;           ///< the run ID, which changes when the server restarts
  bool was_replica = false;  ///< the server has been a replica since it started
  bool has_replicas = false;
  bool loading = false;
  std::uint64_t max_memory = 0;  ///< 0: no limit
  std::string eviction;          ///< its maxmemory-policy
  ReplicationHistory history;
  ReplicationHistory previous_history;  ///< the history before the last failover

  static ServerInfo of(std::string_view text);

  /// Checks whether the server can store events. Code::Unsupported is permanent, and Code::Unavailable temporary. [any]
  [[nodiscard]] Result<void> isFit() const;
  /// Whether the server may evict keys, which would lose events silently. [any]
  [[nodiscard]] bool evicts() const { return max_memory > 0 && !eviction.empty() && eviction != "noeviction"; }
};

/// Authenticates, selects the database and reads INFO. If a step fails, it ends the connection instead of calling
/// `done`, so callers must wait for `done` before they send commands. [control]
void logIn(Connection& connection, const RedisConfig& config, std::function<void(const ServerInfo& info)> done);

/// This node's two connections to one server process: one for commands, and one for the feed, which blocks waiting for
/// events. They open and close together, so the feed never reads anything newer than what commands see. Owned by the
/// plugin; lives on the control thread.
///
/// In a Redis Cluster, a redirect is an error like any other, after which the plugin looks for the slot's master again.
/// The session never sends ASKING, so the target of a migration serves it only when it has all keys.
///
/// A cancelled migration leaves keys on its target and causes no more redirects, so a session must detect a migration
/// while that migration is still in progress. The session therefore holds a lease, which it renews every second unless
/// the slot is being migrated. When the lease expires, the session ends and the server rejects its scripts, including
/// those delayed by the network.
class Session {
 public:
  struct Events {
    std::function<void()> ready;                     ///< both connections accept commands
    std::function<void(const Error& error)> broken;  ///< called once; must not destroy the session synchronously
  };

  Session(Host& host, const RedisConfig& config, Place place, Events events);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Starts connecting. The session fails if the server does not respond within two seconds, so that another address
  /// is tried. Each later step has its own timeout, because the scripts take a while on a slow link. [control]
  void open();
  /// Runs a script. `words` are its arguments. While the hash slot is being migrated, Redis rejects the call with
  /// Code::Unavailable before the script starts, so a script sees either all keys or none. [control]
  void call(Script script, std::span<const std::string_view> words, Connection::Done done);
  /// Sends a command that may create a key. In a Redis Cluster, it is rejected whenever a script would be. [control]
  void write(std::initializer_list<std::string_view> words, Connection::Done done);
  /// Sends any other command on the command connection. [control]
  void command(std::initializer_list<std::string_view> words, Connection::Done done) {
    commands_->send(words, tracked(std::move(done)));
  }
  /// Sends a command on the feed's connection. [control]
  void ask(std::span<const std::string_view> words, Connection::Done done,
           Connection::Leave leave = Connection::Leave::Now) {
    feed_->send(words, std::move(done), leave);
  }
  void ask(std::initializer_list<std::string_view> words, Connection::Done done) {
    feed_->send(words, std::move(done));
  }
  /// Updates `info` from the server, and calls `done` only if that succeeds. [control]
  void refresh(std::function<void()> done);
  /// Logs in again on both connections with the current credentials, so that the previous user can be deleted without
  /// breaking them. If the server rejects the credentials, the connections keep their previous user. Without a
  /// password, it does nothing and does not call `done`. [control] [ready]
  void reauthenticate(Connection::Done done);
  /// Ends the session as if it had broken. If the server may have handed the log over to another one, it first waits
  /// up to two seconds for the outstanding replies, so that rejected publishes are known not to be stored and can be
  /// retried. [control]
  void fail(const Error& error);

  [[nodiscard]] const ServerInfo& info() const { return info_; }
  [[nodiscard]] const Endpoint& endpoint() const { return place_.endpoint; }
  /// Whether a slot migration may have lost keys of the log.
  [[nodiscard]] bool mayLackKeys() const { return place_.may_lack_keys; }
  /// The space-separated run IDs of the servers whose writes this master has all received.
  [[nodiscard]] const std::string& predecessors() const { return place_.predecessors; }
  /// Whether the session has ended because a configured server turned out to be a member of a Redis Cluster.
  [[nodiscard]] bool foundCluster() const { return info_.mode == "cluster" && !isInCluster(); }
  /// Whether any part of a reply to a command or script has arrived since the last call. Also true while a large
  /// command may still be uploading, provided that the server responds on the feed's connection. [control]
  [[nodiscard]] bool takeActivity();
  /// Whether the feed is waiting for a reply, and has received no data since the last call. [control]
  [[nodiscard]] bool takeFeedSilence();

 private:
  [[nodiscard]] bool isInCluster() const { return !place_.cluster_run.empty(); }
  [[nodiscard]] Result<void> checkServer() const;
  [[nodiscard]] Connection::Done tracked(Connection::Done done);
  void end(const Error& error);
  void failAfter(Duration timeout);
  void load(Script script);
  void openFeed();
  void verifyHandover();
  void watchHistory();
  void renewLease();
  void expireLease();
  void becomeReady();

  Host& host_;
  const RedisConfig& config_;
  Place place_;
  Events events_;
  ServerInfo info_;
  std::array<std::string, kScripts> scripts_;  ///< SHA-1 digests for EVALSHA, indexed by Script
  std::unique_ptr<Connection> commands_;
  std::unique_ptr<Connection> feed_;
  std::optional<Error> ending_;  ///< the error with which the session will end once `commands_` is idle
  Registration timer_;
  std::string lease_end_;  ///< in ms by the server's clock; empty until the session has its first lease
  Registration lease_renewal_;
  Registration lease_expiry_;
  Registration history_timer_;
  bool feed_responds_ = false;  ///< the last `takeFeedSilence` found that the feed had received data
  Lifetime alive_;
};

}  // namespace sse::redis
