#include "transport/redis/redis.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/cache_budget.h"
#include "sse/config.h"
#include "sse/host.h"
#include "sse/log_tag.h"
#include "sse/messages.h"
#include "transport/redis/appender.h"
#include "transport/redis/batch_log.h"
#include "transport/redis/config.h"
#include "transport/redis/feed.h"
#include "transport/redis/pages.h"
#include "transport/redis/scripts.h"
#include "transport/redis/session.h"
#include "transport/redis/value_hash.h"

namespace sse::redis {

namespace {

/// How many events a starting node reads. The `history.*` options decide which of them it keeps.
constexpr const char* kStartupEvents = "200000";
/// A number that no log reaches. The node reports it as its newest event to force a new epoch, because the poll script
/// then concludes that the log has lost events.
constexpr const char* kUnreachedNumber = "9007199254740991";
constexpr const char* kUnlimitedAge = "9007199254740991";  ///< in ms
constexpr const char* kCredentialRejected = "credential-rejected";
constexpr const char* kUrlChanged = "redis-url-changed";
constexpr Duration kPollInterval{1'000};
constexpr Duration kReconnectDelay{250};
constexpr int kPollsPerRefresh = 30;  ///< polls between two requests for the server's settings
constexpr int kPollsPerLoginRetry = 5;
constexpr int kMaxUnansweredPolls = 5;            ///< the connection counts as broken after this many
constexpr int kMaxSilentFeedTicks = 10;           ///< the feed counts as broken after this many
constexpr const char* kSignIntervalMs = "10000";  ///< interval between checks that the server accepts writes
constexpr Duration kHealthyAfter{5'000};          ///< time without a rejected write before recovery is reported
constexpr Duration kMinTimeAtServer{30'000};      ///< minimum interval between server changes for lack of replicas
/// Before a node switches a log to batches, older nodes get this long to reconnect and to be detected. Detecting them
/// requires a server that accepts writes.
constexpr Duration kSwitchDelay{10'000};

/// Returns the format in which lua/poll.lua creates the log if it is missing.
const char* formatOfNewLog(const RedisConfig& config, const Feed& feed) {
  if (!config.batches.value_or(true)) return "entries";
  // If the previous log had no batches, older nodes may still be running, so its replacement must start without them.
  if (feed.log() != Tag{}) return feed.layout().hasBatches() ? "batches" : "entries";
  if (config.batches.has_value()) return "batches";
  return config.packs ? "entries" : "default";
}

}  // namespace

std::optional<Redis::LogStatus> Redis::LogStatus::of(const redisReply& reply) {
  const auto items = itemsOf(reply);
  LogStatus status;
  if (items.size() < 9 || textOf(*items[0]).size() != status.tag.size()) return std::nullopt;
  std::ranges::copy(textOf(*items[0]), status.tag.begin());
  const auto number = [&reply](std::size_t index) { return static_cast<std::uint64_t>(numberAt(reply, index)); };
  status.last = number(1);
  status.lost = number(2);
  status.since = number(3);
  status.first = number(4);
  status.more = number(5) != 0;
  status.bytes = numberAt(reply, 6);
  status.problem = textOf(*items[7]);
  const auto bounds = itemsOf(*items[8]);
  for (std::size_t i = 0; i + 1 < bounds.size(); i += 2) {
    status.skipped.push_back(
        {static_cast<std::uint64_t>(bounds[i]->integer), static_cast<std::uint64_t>(bounds[i + 1]->integer)});
  }
  if (!textAt(reply, 10).empty()) status.layout = {std::string(textAt(reply, 9)), std::string(textAt(reply, 10))};
  status.has_older_node = number(11) != 0;
  status.pending_deletions = numberAt(reply, 12);
  status.oldest_age = Duration(numberAt(reply, 13));
  return status;
}

Redis::Redis() = default;
Redis::~Redis() = default;

Result<void> Redis::configure(Host& host, std::string_view settings_json) {
  host_ = &host;
  auto config = RedisConfig::of(Settings(settings_json), host);
  if (!config) return config.error();
  config_ = std::move(*config);
  return {};
}

Result<void> Redis::start() {
  gauges_.up = &host_->metrics().gauge("sse_redis_up", "1 while Redis is available.");
  gauges_.bytes = &host_->metrics().gauge("sse_redis_log_bytes", "Approximate memory used by the event log in Redis.");
  gauges_.oldest_age =
      &host_->metrics().gauge("sse_redis_oldest_event_age_seconds", "Age of the oldest event in Redis.");
  gauges_.has_batches = &host_->metrics().gauge("sse_redis_batches", "1 if the event log stores batches.");
  gauges_.pending_deletions = &host_->metrics().gauge(
      "sse_redis_pending_deletions", "Deleted channels whose events are still to be erased from batches.");
  resolver_ = std::make_unique<MasterResolver>(*host_, *config_);
  const auto may_contain = [this](std::string_view name) { return !batches_ || batches_->index().mayContain(name); };
  appender_ = std::make_unique<Appender>(
      *host_, *config_,
      Appender::Callbacks{.rejected = [this](const Error& error) { onRejected(error); }, .may_contain = may_contain});
  const auto index = [this](const PeerEvents& events, std::uint64_t upto) {
    if (batches_ && events.hole) batches_->index().trim(events.hole->number);
    if (batches_) batches_->index().add(events.batch.events, upto);
  };
  feed_ = std::make_unique<Feed>(*host_, *config_,
                                 Feed::Callbacks{.entry = [this](const auto& entry) { appender_->arrived(entry); },
                                                 .read = index,
                                                 .delivered = [this](auto upto) { appender_->delivered(upto); },
                                                 .current = [this] { onCurrent(); },
                                                 .changed = [this] { poll(); }});
  pages_ = std::make_unique<Pages>(*host_);
  values_ = std::make_unique<ValueHash>(*host_, *config_);
  auto& bus = host_->bus();
  subscriptions_.push_back(
      bus.subscribe<EventsOffered>([this](const EventsOffered& message) { appender_->offer(message); }));
  subscriptions_.push_back(
      bus.subscribe<OlderEventsWanted>([this](const OlderEventsWanted& message) { pages_->read(message); }));
  subscriptions_.push_back(bus.subscribe<TableBudgetChanged>([this](const TableBudgetChanged& message) {
    index_budget_ = message.bytes;
    if (batches_) batches_->index().limitMemory(index_budget_);
  }));
  connect();
  return {};
}

void Redis::stop() {
  subscriptions_.clear();
  timer_.cancel();
  warnings_.clear();
  values_.reset();
  pages_.reset();
  batches_.reset();
  appender_.reset();
  feed_.reset();
  resolver_.reset();
  session_.reset();
  config_->credentials = std::make_unique<Credentials>();
}

Result<void> Redis::reload(std::string_view settings_json) {
  auto next = RedisConfig::of(Settings(settings_json), *host_);
  if (!next) return next.error();
  const bool changes_tls = next->credentials->usesTls() != config_->credentials->usesTls();
  const bool changes_server =
      next->servers != config_->servers || next->sentinels != config_->sentinels || next->database != config_->database;
  // The password in a URL belongs to that URL's server, and must not be sent to another one.
  if ((next->credentials->url() || config_->credentials->url()) && (changes_tls || changes_server)) {
    const std::string text =
        "redis.url: the scheme, host, port or database has changed; the node uses the previous URL until it restarts";
    host_->log().write(Level::Warning, kUrlChanged, text);
    warnings_.tell(*host_, {.id = kUrlChanged, .text = text, .about = "redis"});
    return {};
  }
  warnings_.withdraw(kUrlChanged, "redis");
  // Turning TLS on or off needs a restart, and the other credentials may depend on it.
  if (changes_tls) return {};
  config_->credentials = std::move(next->credentials);
  warnings_.withdraw(kCredentialRejected, "redis");
  login_ = Login::Outdated;
  return {};
}

Readiness Redis::ready() const {
  if (incompatible_) return {false, "the event log has a newer format than this version supports; upgrade this node"};
  if (started_) return {};
  return {false, problem_.empty() ? "the newest events are being read" : problem_};
}

void Redis::connect() {
  resolver_->find([this](const Result<Place>& place) {
    if (!place) return fail(place.error());
    session_ = std::make_shared<Session>(
        *host_, *config_, *place,
        Session::Events{.ready = [this] { confirm(); }, .broken = [this](const Error& error) { fail(error); }});
    session_->open();
  });
}

void Redis::confirm() {
  resolver_->confirm([this, session = std::weak_ptr<Session>(session_)](const Result<Place>& place) {
    if (!session_ || session.lock() != session_) return;
    place ? connected() : session_->fail(place.error());
  });
}

void Redis::connected() {
  following_ = false;
  has_written_ = false;
  unanswered_polls_ = silent_feed_ticks_ = polls_in_flight_ = 0;
  connected_at_ = host_->loop().now();
  if (session_->mayLackKeys()) gap_after_ = feed_->reached();
  resolver_->settle();
  checkServer();
  tick();
}

/// Polls the log's status once a second, which also evicts old events.
void Redis::tick() {
  timer_ = host_->loop().after(kPollInterval, [this] { tick(); });
  // Replies arrive in order. While earlier replies are still arriving, an unanswered poll is only queued after them,
  // and does not indicate a broken connection.
  if (session_->takeActivity()) unanswered_polls_ = 0;
  if (unanswered_polls_ >= kMaxUnansweredPolls)
    return session_->fail({Code::Timeout, "no response for several seconds"});
  // The feed has its own connection, which a firewall or proxy can drop while commands still work.
  silent_feed_ticks_ = session_->takeFeedSilence() ? silent_feed_ticks_ + 1 : 0;
  if (silent_feed_ticks_ >= kMaxSilentFeedTicks)
    return session_->fail({Code::Timeout, "no response on the connection that reads events"});
  if (++polls_ % kPollsPerRefresh == 0) session_->refresh([this] { checkServer(); });
  if (login_ == Login::Outdated || (login_ == Login::Rejected && polls_ % kPollsPerLoginRetry == 0)) reauthenticate();
  checkMaster();
  poll();
}

/// Logs in with the reloaded credentials on the open connections. A wrong password is thus reported while the old one
/// still works, instead of at the next reconnect.
void Redis::reauthenticate() {
  const bool has_warned = std::exchange(login_, Login::Current) == Login::Rejected;
  session_->reauthenticate([this, has_warned](const Result<Reply>& reply) {
    if (reply) {
      warnings_.withdraw(kCredentialRejected, "redis");
      return host_->log().write(Level::Info, "credential-accepted", "Redis has accepted the reloaded credentials");
    }
    if (login_ == Login::Outdated) return;  // another reload has happened since
    const bool interrupted = reply.error().code == Code::Timeout || reply.error().code == Code::Unavailable;
    login_ = interrupted ? Login::Outdated : Login::Rejected;
    if (interrupted || has_warned) return;
    const auto text =
        "Redis rejects the new credentials, so the node depends on its existing connections: " + reply.error().text;
    host_->log().write(Level::Warning, kCredentialRejected, text);
    warnings_.tell(*host_, {.id = kCredentialRejected, .text = text, .about = "redis"});
  });
}

void Redis::poll() {
  if (!session_) return;
  ++unanswered_polls_;
  ++polls_in_flight_;
  const bool returned = returned_epoch_ != Tag{};
  const bool switches =
      config_->batches.value_or(false) && host_->loop().now() - std::max(connected_at_, rejected_at_) >= kSwitchDelay;
  // `predecessors` lists the servers whose writes this master has all received, which proves that a failover lost
  // nothing. Send it only until a poll has written. If this process is paused, its session can outlast further
  // failovers, which the proof does not cover.
  const auto predecessors = has_written_ ? std::string() : session_->predecessors();
  const std::string words[] = {std::to_string(kFormat),
                               std::string(text(returned ? returned_epoch_ : feed_->log())),
                               returned ? kUnreachedNumber : std::to_string(feed_->newest()),
                               session_->info().run,
                               newLogTag(),
                               values_->lags() ? kUnlimitedAge : std::to_string(config_->max_age.count()),
                               std::to_string(config_->max_bytes),
                               kStartupEvents,
                               session_->info().was_replica ? "1" : "0",
                               problem_.empty() ? kSignIntervalMs : "0",
                               predecessors,
                               switches ? "1" : "0",
                               formatOfNewLog(*config_, *feed_),
                               gap_after_ ? std::to_string(*gap_after_) : ""};
  const std::vector<std::string_view> views(std::begin(words), std::end(words));
  session_->call(Script::Poll, views, [this, session = std::weak_ptr<Session>(session_)](const Result<Reply>& reply) {
    if (session.expired() || session.lock() != session_) return;
    --polls_in_flight_;
    if (!reply && reply.error().code == Code::Unsupported) setIncompatible(true);
    if (!reply) return session_->fail(reply.error());
    if (const auto found = LogStatus::of(**reply)) return onStatus(*found);
    session_->fail({Code::System, "expected the status of the event log, got a different reply"});
  });
}

void Redis::onStatus(const LogStatus& found) {
  report(found);
  // If the server is out of memory, the poll script reports OOM but still completes its own writes.
  const bool has_written = found.problem.empty() || found.problem.starts_with("OOM");
  has_written_ = has_written_ || has_written;
  if (has_written) gap_after_.reset();
  if (!found.problem.empty()) {
    onRejected(errorOf(found.problem));
    if (!session_) return;
  }
  // Continue evicting at once, unless another poll is in flight. Without that condition, each tick would start one more
  // chain of polls, and publishes would wait for all of them.
  if (found.more && polls_in_flight_ == 0) poll();
  const bool same = found.tag == feed_->log();
  // If an epoch that this node has left reappears, its log may lack any of its events. The next poll gives it a new
  // epoch.
  returned_epoch_ = former_epochs_.contains(found.tag) ? found.tag : Tag{};
  if (returned_epoch_ != Tag{}) return has_written ? poll() : void();
  if (!same || !following_) host_->bus().publish(LogRangesSkipped{found.tag, found.skipped});
  if (!same) enter(found);
  if (!same || !following_ || found.layout != feed_->layout()) {
    follow(found, !same);
  } else {
    if (found.problem.empty()) markHealthy();
    openAppender();
  }
  if (batches_) batches_->maintain(found.lost, found.pending_deletions > 0);
}

void Redis::report(const LogStatus& found) {
  gauges_.bytes->set(found.bytes);
  gauges_.oldest_age->set(std::chrono::duration_cast<std::chrono::seconds>(found.oldest_age).count());
  gauges_.has_batches->set(found.layout.hasBatches() ? 1 : 0);
  gauges_.pending_deletions->set(found.pending_deletions);

  // Do not warn soon after connecting: during an upgrade, the last older node may have stopped only seconds ago.
  constexpr const char* kId = "redis-batch-waits";
  const bool waits = config_->batches.value_or(false) && found.has_older_node &&
                     host_->loop().now() - connected_at_ > 2 * kSwitchDelay;
  if (std::exchange(waits_for_upgrade_, waits) == waits) return;
  if (!waits) return warnings_.withdraw(kId, "");
  const std::string text =
      "redis.batch has no effect yet, because a node of version 0.2.0 or earlier uses this event log; upgrade that "
      "node";
  host_->log().write(Level::Warning, kId, text);
  warnings_.tell(*host_, {.id = kId, .text = text, .about = ""});
}

/// Starts reading the log on the current session. After a reconnect, history reads and publishes wait until the feed
/// has caught up. A new log can be used at once.
void Redis::follow(const LogStatus& found, bool is_new_log) {
  const bool is_usable = is_new_log || following_;
  if (found.layout.hasBatches() && !feed_->layout().hasBatches()) {
    host_->log().write(Level::Info, "redis-batches", "the event log stores batches",
                       {{"after", std::to_string(found.layout.boundary())}});
  }
  following_ = true;
  batches_.reset();
  if (found.layout.hasBatches()) {
    batches_ = std::make_unique<BatchLog>(*host_, *config_, session_, found.tag, found.layout, feed_->reached());
    batches_->index().limitMemory(index_budget_);
  }
  pages_->use(is_usable ? session_ : nullptr, found.tag, batches_.get());
  feed_->follow(session_, found.layout, found.last);
  if (is_usable) openAppender();
}

/// Switches the feed to the epoch in `found`. If the node followed another epoch before, clients receive a gap, and
/// then the events since the new epoch began.
void Redis::enter(const LogStatus& found) {
  const bool again = feed_->log() != Tag{};
  const auto oldest = std::max(found.first, found.lost);
  const auto after = again ? std::max(std::min(feed_->reached(), found.since), oldest) : oldest;
  if (again) {
    former_epochs_.insert(feed_->log());
    host_->log().write(Level::Warning, "redis-other-log",
                       "the event log has lost events or was replaced, so clients receive a gap",
                       {{"log", std::string(text(found.tag))}, {"before", std::string(text(feed_->log()))}});
  }
  host_->bus().publish(LogChanged{LogChanged::State::Entered, found.tag, after});
  feed_->enter(found.tag, after);
}

void Redis::onCurrent() {
  host_->bus().publish(LogChanged{LogChanged::State::Current, feed_->log(), feed_->reached()});
  started_ = true;
  setIncompatible(false);
  gauges_.up->set(1);
  markHealthy();
  appender_->rejectLost();
  openAppender();
  pages_->use(session_, feed_->log(), batches_.get());
  values_->use(session_, feed_->log());
}

void Redis::openAppender() {
  appender_->open(has_written_ ? session_ : nullptr, feed_->log(), feed_->layout().hasBatches());
}

void Redis::setIncompatible(bool incompatible) {
  if (std::exchange(incompatible_, incompatible) == incompatible) return;
  host_->bus().publish(LogCompatibilityChanged{!incompatible});
}

void Redis::fail(const Error& error) {
  const bool found_cluster = session_ && session_->foundCluster();
  // Defer destroying the session, because it may be the caller.
  host_->loop().post([old = std::exchange(session_, nullptr)] {});
  if (found_cluster) {
    resolver_->useCluster();
    return connect();
  }
  warn(error.text);
  gauges_.up->set(0);
  appender_->close(error.text);
  pages_->use(nullptr, {}, nullptr);
  batches_.reset();
  values_->use(nullptr, {});
  timer_ = host_->loop().after(kReconnectDelay, [this] { connect(); });
}

/// The server has rejected an event, or a write of the poll script.
void Redis::onRejected(const Error& error) {
  const bool lacks_replicas = error.text.starts_with("NOREPLICAS");
  if (!session_) return;
  if (error.code == Code::Unavailable && !lacks_replicas) return session_->fail(error);
  if (error.code == Code::Conflict || error.code == Code::Unsupported) return poll();
  rejected_at_ = host_->loop().now();
  warn(error.text);
  if (!has_written_) appender_->close(error.text);
  // A master without replicas may have been replaced, so try another configured server. That is unnecessary with
  // sentinels, which are queried on every tick.
  if (!lacks_replicas || rejected_at_ - left_server_at_ < kMinTimeAtServer || !resolver_->leave()) return;
  left_server_at_ = rejected_at_;
  session_->fail(error);
}

void Redis::warn(const std::string& problem) {
  if (std::exchange(problem_, problem) == problem) return;
  host_->log().write(Level::Error, "redis-away", "events cannot be stored in Redis; streams stay open",
                     {{"what", problem}});
  warnings_.tell(*host_, {.id = "redis-away", .text = "events cannot be stored in Redis: " + problem, .about = ""});
  host_->bus().publish(LogAvailabilityChanged{false});
}

/// Recovery is reported with a delay, because a server at its memory limit accepts an event now and then.
void Redis::markHealthy() {
  if (problem_.empty() || host_->loop().now() - rejected_at_ < kHealthyAfter) return;
  problem_.clear();
  warnings_.withdraw("redis-away", "");
  host_->bus().publish(LogAvailabilityChanged{true});
  host_->log().write(Level::Info, "redis-back", "Redis is available again", {{"server", session_->endpoint().text()}});
}

/// Ends the session if the sentinels report another master, because writes to a replaced master are lost.
void Redis::checkMaster() {
  resolver_->check([this](const Endpoint& master) {
    if (session_) session_->fail({Code::Unavailable, "the sentinels report a different master: " + master.text()});
  });
}

/// Checks the server's version, role and eviction policy.
void Redis::checkServer() {
  constexpr const char* kId = "redis-evicts";
  if (const auto fit = session_->info().isFit(); !fit) return session_->fail(fit.error());
  const auto policy = session_->info().evicts() ? session_->info().eviction : std::string();
  if (std::exchange(eviction_, policy) == policy) return;
  if (policy.empty()) return warnings_.withdraw(kId, "");
  const auto text = "maxmemory-policy is " + policy + ": Redis may silently evict events; set it to noeviction";
  host_->log().write(Level::Warning, kId, text);
  warnings_.tell(*host_, {.id = kId, .text = text, .about = ""});
}

}  // namespace sse::redis
