#include "transport/redis/session.h"

#include <charconv>
#include <chrono>
#include <utility>

#include "transport/redis/handover.h"

namespace sse::redis {
namespace {

constexpr int kOldest = 7;  ///< oldest supported major version of Redis

int majorOf(std::string_view version) {
  int major = 0;
  std::from_chars(version.data(), version.data() + version.size(), major);
  return major;
}

std::int64_t integerOf(std::string_view digits) {
  std::int64_t integer = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), integer);
  return integer;
}

}  // namespace

ServerInfo ServerInfo::of(std::string_view text) {
  ServerInfo info;
  while (!text.empty()) {
    const auto end = text.find('\n');
    auto line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    const auto colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const auto name = line.substr(0, colon);
    const auto value = line.substr(colon + 1);
    if (name == "redis_version") info.version = value;
    if (name == "redis_mode" || name == "server_mode") info.mode = value;  // Valkey uses server_mode
    if (name == "role") info.role = value;
    if (name == "run_id") info.run = value;
    if (name == "total_net_repl_input_bytes") info.was_replica = value != "0";
    if (name == "connected_slaves") info.has_replicas = value != "0";
    if (name == "loading") info.loading = value != "0";
    if (name == "maxmemory") std::from_chars(value.data(), value.data() + value.size(), info.max_memory);
    if (name == "maxmemory_policy") info.eviction = value;
    if (name == "master_replid") info.history.id = value;
    if (name == "master_repl_offset") info.history.length = integerOf(value);
    if (name == "master_replid2") info.previous_history.id = value;
    if (name == "second_repl_offset") info.previous_history.length = integerOf(value) - 1;  // Redis reports length + 1
  }
  return info;
}

Result<void> ServerInfo::isFit() const {
  if (mode == "sentinel")
    return Error{Code::Unsupported, "expected a server, got a sentinel; list it in redis.sentinels"};
  if (majorOf(version) < kOldest)
    return Error{Code::Unsupported, "expected Redis " + std::to_string(kOldest) + " or newer, got " + version};
  if (loading) return Error{Code::Unavailable, "it is loading its data"};
  if (role != "master") return Error{Code::Unavailable, "expected a master, got a replica"};
  return {};
}

namespace {

/// Does nothing if there is no password.
void sendAuth(Connection& connection, Credentials& source, Connection::Done done) {
  const auto login = source.login();
  auto redacted = [done = std::move(done)](const Result<Reply>& reply) {
    if (reply) return done(reply);
    // A server on which AUTH is disabled quotes the command's arguments in its error.
    const auto& text = reply.error().text;
    done(Error{reply.error().code, text.substr(0, text.find(", with args"))});
  };
  if (!login.user.empty()) {
    connection.send({"AUTH", login.user, login.password}, std::move(redacted));
  } else if (!login.password.empty()) {
    connection.send({"AUTH", login.password}, std::move(redacted));
  }
}

/// Sends nothing for database 0, because some services and ACLs do not allow SELECT.
void selectDatabase(Connection& connection, std::uint32_t database) {
  if (database == 0) return;
  const auto number = std::to_string(database);
  connection.send({"SELECT", number}, [&connection, number](const Result<Reply>& reply) {
    if (reply) return;
    connection.fail({reply.error().code, "cannot select database " + number + " of redis.url: " + reply.error().text});
  });
}

}  // namespace

void logIn(Connection& connection, const RedisConfig& config, std::function<void(const ServerInfo& info)> done) {
  sendAuth(connection, *config.credentials, [&connection](const Result<Reply>& reply) {
    if (!reply) connection.fail(reply.error());
  });
  selectDatabase(connection, config.database);
  connection.send({"INFO"}, [&connection, &config, done = std::move(done)](const Result<Reply>& reply) {
    if (!reply) return connection.fail(reply.error());
    const auto info = ServerInfo::of(textOf(**reply));
    // Valkey 9 can allow SELECT in a cluster, but the checks for slot migrations assume a single database.
    if (info.mode == "cluster" && config.database != 0) {
      return connection.fail({Code::Unsupported, "a cluster requires database 0; remove the number from redis.url"});
    }
    done(info);
  });
}

namespace {

constexpr Duration kConnectTimeout{2'000};
constexpr Duration kSetupStepTimeout{5'000};
constexpr Duration kHistoryInterval{1'000};
constexpr Duration kDrainTimeout{2'000};
constexpr Duration kLease{5'000};
constexpr Duration kLeaseRenewalInterval{1'000};
constexpr const char* kUnlimitedLease = "9007199254740991";

/// `time` is a reply to TIME, which has seconds and microseconds.
std::string leaseEndAfter(const redisReply& time) {
  return std::to_string(integerOf(textAt(time, 0)) * 1000 + integerOf(textAt(time, 1)) / 1000 + kLease.count());
}

}  // namespace

Session::Session(Host& host, const RedisConfig& config, Place place, Events events)
    : host_(host), config_(config), place_(std::move(place)), events_(std::move(events)) {
  const auto broken = [this](const Error& error) { fail(error); };
  const Endpoint certified{place_.tls_name.empty() ? place_.endpoint.host : place_.tls_name, place_.endpoint.port};
  const auto tls = config_.credentials->tls();
  commands_ = std::make_unique<Connection>(host_, certified, place_.address, tls, broken);
  feed_ = std::make_unique<Connection>(host_, certified, place_.address, tls, broken);
}

void Session::failAfter(Duration timeout) {
  timer_ = host_.loop().after(timeout, [this] { fail({Code::Timeout, "no response in time"}); });
}

void Session::open() {
  failAfter(kConnectTimeout);
  commands_->open();
  logIn(*commands_, config_, [this](const ServerInfo& info) {
    info_ = info;
    if (const auto fit = checkServer(); !fit) return commands_->fail(fit.error());
    failAfter(kSetupStepTimeout);
    for (std::size_t i = 0; i < kScripts; ++i) load(static_cast<Script>(i));
  });
}

Result<void> Session::checkServer() const {
  if (foundCluster()) return Error{Code::Unavailable, "the server is a member of a Redis Cluster"};
  if (isInCluster() && info_.run != place_.cluster_run) return Error{Code::Unavailable, "the server has restarted"};
  return info_.isFit();
}

void Session::load(Script script) {
  const auto text = textOf(script);
  commands_->send({"SCRIPT", "LOAD", text}, [this, script](const Result<Reply>& reply) {
    if (!reply) return commands_->fail(reply.error());
    failAfter(kSetupStepTimeout);
    const auto index = static_cast<std::size_t>(script);
    scripts_[index] = textOf(**reply);
    if (index + 1 == kScripts) openFeed();
  });
}

/// Compares the run IDs, because a load balancer may route the second connection to a different server.
void Session::openFeed() {
  feed_->open();
  logIn(*feed_, config_, [this](const ServerInfo& info) {
    if (info.run != info_.run) return feed_->fail({Code::Unavailable, "two connections reached two servers"});
    isInCluster() ? renewLease() : verifyHandover();
  });
}

void Session::verifyHandover() {
  place_.handover->verify(info_, [this, alive = alive_.watch()](const std::string& predecessor) {
    if (alive.expired() || !commands_->isOpen()) return;
    place_.predecessors = predecessor;
    becomeReady();
    watchHistory();
  });
}

/// Records the master's replication ID once a second, which Handover needs to prove that a failover lost no write.
/// Reading it once is not enough: a master changes the ID when it gets its first replica, which may be shortly before a
/// failover.
void Session::watchHistory() {
  command({"INFO", "replication"}, [this](const Result<Reply>& reply) {
    if (!reply) return;
    const auto current = ServerInfo::of(textOf(**reply));
    if (current.role == "master") place_.handover->remember(place_, info_.run, current.history.id);
    history_timer_ = host_.loop().after(kHistoryInterval, [this] { watchHistory(); });
  });
}

void Session::becomeReady() {
  timer_.cancel();
  events_.ready();
}

/// The server rejects a renewal during a slot migration, or if the previous lease has expired. A migration that was
/// cancelled before the session's first lease goes unnoticed here, so SlotLocator::confirm checks for that case.
void Session::renewLease() {
  const std::string_view time[] = {"TIME"};
  call(Script::Command, time, [this, sent_at = host_.loop().now()](const Result<Reply>& reply) {
    if (!commands_->isOpen() || ending_) return;
    if (!reply) return fail(reply.error());
    const auto now = host_.loop().now();
    if (now - sent_at >= kLease) return expireLease();
    const bool is_first = lease_end_.empty();
    lease_end_ = leaseEndAfter(**reply);
    lease_renewal_ = host_.loop().after(kLeaseRenewalInterval, [this] { renewLease(); });
    lease_expiry_ = host_.loop().after(std::chrono::ceil<Duration>(sent_at + kLease - now), [this] { expireLease(); });
    if (is_first) becomeReady();
  });
}

/// Closes the feed's connection at once. The feed reads with plain commands, which do not check the lease, so it could
/// mistake a batch that has moved to another shard for a lost one. The session then waits for outstanding replies, as
/// after a redirect, so publishes that the server rejects are retried.
void Session::expireLease() {
  feed_->fail({Code::Timeout, "no response for several seconds, so the node checks the cluster again"});
}

void Session::call(Script script, std::span<const std::string_view> words, Connection::Done done) {
  std::vector<std::string_view> all{"EVALSHA", scripts_[static_cast<std::size_t>(script)], "2", config_.log,
                                    config_.head};
  if (isInCluster()) {
    // Declare the guard key, which never exists. During a slot migration, Redis redirects a command only if one of its
    // declared keys is missing.
    all[2] = "3";
    all.push_back(config_.guard);
  }
  all.insert(all.end(), words.begin(), words.end());
  if (isInCluster()) all.emplace_back(lease_end_.empty() ? kUnlimitedLease : lease_end_.c_str());
  commands_->send(all, tracked(std::move(done)));
}

void Session::write(std::initializer_list<std::string_view> words, Connection::Done done) {
  if (!isInCluster()) return command(words, std::move(done));
  call(Script::Command, {words.begin(), words.size()}, std::move(done));
}

/// Wraps a callback so that the last outstanding reply ends a session that is waiting for it.
Connection::Done Session::tracked(Connection::Done done) {
  return [this, done = std::move(done)](const Result<Reply>& reply) {
    done(reply);
    if (ending_ && !commands_->isBusy()) end(*ending_);
  };
}

void Session::refresh(std::function<void()> done) {
  command({"INFO"}, [this, done = std::move(done)](const Result<Reply>& reply) {
    if (!reply) return;
    info_ = ServerInfo::of(textOf(**reply));
    done();
  });
}

void Session::reauthenticate(Connection::Done done) {
  sendAuth(*commands_, *config_.credentials, tracked([this, done = std::move(done)](const Result<Reply>& reply) {
    if (!reply) return done(reply);
    sendAuth(*feed_, *config_.credentials, done);
  }));
}

bool Session::takeActivity() { return commands_->takeActivity() || (feed_responds_ && commands_->mayBeUploading()); }

bool Session::takeFeedSilence() {
  feed_responds_ = feed_->takeActivity();
  return !feed_responds_ && feed_->isBusy();
}

void Session::fail(const Error& error) {
  if (!events_.broken) return;
  const bool is_redirected = isInCluster() ? error.code == Code::Unavailable : error.text.starts_with("READONLY");
  // A closed feed may also indicate a failover: a master that becomes a replica closes the connections that are blocked
  // in a read.
  const bool may_have_moved = is_redirected || !feed_->isOpen();
  if (!may_have_moved || !commands_->isBusy()) return end(error);
  if (ending_) return;
  ending_ = error;
  timer_ = host_.loop().after(kDrainTimeout, [this] { end(*ending_); });
}

/// Outstanding commands of both connections fail before the owner is notified.
void Session::end(const Error& error) {
  if (!events_.broken) return;
  const auto broken = std::exchange(events_.broken, nullptr);
  commands_->fail(error);
  feed_->fail(error);
  const auto where = place_.endpoint.host == place_.address ? "" : " (" + place_.address + ")";
  broken({error.code, place_.endpoint.text() + where + ": " + error.text});
}

}  // namespace sse::redis
