#include "transport/redis/redis.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/config.h"
#include "sse/host.h"
#include "sse/log_tag.h"
#include "sse/messages.h"
#include "sse/pack.h"
#include "transport/redis/appender.h"
#include "transport/redis/event_texts.h"
#include "transport/redis/pages.h"
#include "transport/redis/scripts.h"
#include "transport/redis/session.h"
#include "transport/redis/terms.h"
#include "transport/redis/value_hash.h"

namespace sse::redis {

/// Carries notices and look-ups between nodes by a short stream of its own, which Feed reads beside the log. Owned by
/// Feed, lives on the control thread.
class Notices {
 public:
  Notices(Host& host, const Terms& terms);
  Notices(const Notices&) = delete;
  Notices& operator=(const Notices&) = delete;

  /// Whether this node wants to read any. [control]
  [[nodiscard]] bool wanted() const { return forPresence() || host_.bus().wanted(LookupArrived::kTopic); }
  /// Whether Feed is to read the stream. Without presence, a login needs no right to it. [control]
  [[nodiscard]] bool isRead() const { return readable_ || forPresence(); }
  /// Sends by `session` from now on. `newest`: the stream's last entry, behind which this node reads. [control]
  void use(const std::shared_ptr<Session>& session, const Result<Reply>& newest);
  /// The id of the newest one that has come.
  [[nodiscard]] const std::string& last() const { return last_; }
  /// Hands over `entries` of the stream, unless they are no `news`. [control]
  void take(const redisReply& entries, bool news = true);

 private:
  [[nodiscard]] bool forPresence() const { return host_.bus().wanted(NoticeArrived::kTopic); }
  void send(std::string_view field, const std::string& text);

  Host& host_;
  const Terms& terms_;
  std::weak_ptr<Session> session_;
  std::string last_;
  Clock::time_point kept_at_{};  ///< when the stream was last given time to live
  bool readable_ = false;
  Registration sending_;
  Registration lookups_;
};

namespace {

constexpr const char* kMost = "1000";  ///< notices that a slow node can still read
constexpr const char* kLife = "60";    ///< seconds for which the stream outlives the last of them
constexpr Duration kKeep{10'000};      ///< between two commands that say so

}  // namespace

Notices::Notices(Host& host, const Terms& terms)
    : host_(host),
      terms_(terms),
      sending_(host.bus().subscribe<NoticeSent>([this](const NoticeSent& notice) { send("notice", notice.text); })),
      lookups_(host.bus().subscribe<LookupSent>([this](const LookupSent& lookup) { send("lookup", lookup.text); })) {}

/// One that does not arrive is missed by the others, who ask.
void Notices::send(std::string_view field, const std::string& text) {
  const auto session = session_.lock();
  if (!session) return;
  const auto ignore = [](const Result<Reply>& /*reply*/) {};
  session->command({"XADD", terms_.notices, "MAXLEN", "~", kMost, "*", field, text}, ignore);
  if (host_.loop().now() < kept_at_ + kKeep) return;
  kept_at_ = host_.loop().now();
  session->command({"EXPIRE", terms_.notices, kLife}, ignore);
}

void Notices::use(const std::shared_ptr<Session>& session, const Result<Reply>& newest) {
  session_ = session;
  last_ = "0";
  readable_ = newest.ok();
  if (newest) take(**newest, false);
}

void Notices::take(const redisReply& entries, bool news) {
  for (const auto* const entry : itemsOf(entries)) {
    const auto parts = itemsOf(*entry);
    const auto texts = parts.size() == 2 ? itemsOf(*parts[1]) : parts;
    if (texts.size() != 2) continue;
    last_ = textOf(*parts[0]);
    if (!news) continue;
    if (textOf(*texts[0]) == "lookup") {
      host_.bus().publish(LookupArrived{std::string(textOf(*texts[1]))});
    } else {
      host_.bus().publish(NoticeArrived{std::string(textOf(*texts[1]))});
    }
  }
}

/// Reads the log as it grows and hands over every event, in the order of numbers; also notices, where they are wanted.
/// Owned by the plugin, lives on the control thread.
class Feed {
 public:
  struct Events {
    std::function<void(std::string_view by, std::uint64_t number)> event;  ///< one more event
    std::function<void(std::uint64_t upto)> delivered;                     ///< those before have been handed over
    std::function<void()> current;  ///< everything that was there at `follow` has been handed over
    std::function<void()> other;    ///< there is another log now: the feed stands still until `follow`
  };

  Feed(Host& host, const Terms& terms, Events events);
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  /// Another log: its events are wanted from behind number `after` on. [control]
  void enter(const Tag& log, std::uint64_t after);
  /// Reads by `session` from now on, from where it stopped; up to `upto` without waiting for more. [control]
  void follow(std::shared_ptr<Session> session, std::uint64_t upto);

  [[nodiscard]] const Tag& log() const { return log_; }
  /// Nothing is left out up to this number.
  [[nodiscard]] std::uint64_t reached() const { return reached_; }
  /// The newest event of this log that has come; 0: none.
  [[nodiscard]] std::uint64_t newest() const { return newest_; }

 private:
  void read();
  void take(const Result<Reply>& reply, const Result<Reply>& head);
  void goOn(const Reply& reply, std::uint64_t lost);
  void deliver(const redisReply& entries, const Reply& storage, std::uint64_t lost);

  Host& host_;
  const Terms& terms_;
  const Events events_;
  Notices notices_;
  std::shared_ptr<Session> session_;
  Tag log_{};
  std::uint64_t reached_ = 0;
  std::uint64_t newest_ = 0;
  std::uint64_t upto_ = 0;
  bool current_ = false;
  std::size_t count_ = 0;    ///< events to ask for
  std::uint64_t round_ = 0;  ///< grows with each `follow`: answers from before it count no more
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

namespace {

constexpr std::size_t kFirstCount = 16;
constexpr std::size_t kMostCount = 1'000;
constexpr std::size_t kBytes = 1 << 20;  ///< of one answer, about
constexpr const char* kWaitMs = "1000";  ///< for an event; after FLUSHALL nothing else ends the wait
/// Behind the number in an id: whatever time the event has, the next one is wanted.
constexpr const char* kAnyTime = "-18446744073709551615";

std::uint64_t numberOf(std::string_view digits) {
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return number;
}

/// The new entries of a stream, from [[key, entries], …]; null: there are none.
const redisReply* entriesOf(const redisReply& streams, std::string_view key) {
  for (const auto* const stream : itemsOf(streams)) {
    const auto parts = itemsOf(*stream);
    if (parts.size() == 2 && textOf(*parts[0]) == key) return parts[1];
  }
  return nullptr;
}

/// 0 if there is no event.
std::uint64_t firstNumberIn(const redisReply* entries) {
  const auto first = entries != nullptr && entries->elements > 0 ? storedEventOf(*itemsOf(*entries)[0]) : std::nullopt;
  if (!first) return 0;
  std::vector<EventView> events;
  first->appendTo(events, {});
  return events.front().id.number;
}

}  // namespace

Feed::Feed(Host& host, const Terms& terms, Events events)
    : host_(host), terms_(terms), events_(std::move(events)), notices_(host, terms), count_(kFirstCount) {}

void Feed::enter(const Tag& log, std::uint64_t after) {
  log_ = log;
  reached_ = after;
  newest_ = 0;
}

void Feed::follow(std::shared_ptr<Session> session, std::uint64_t upto) {
  session_ = std::move(session);
  upto_ = upto;
  current_ = false;
  const auto round = ++round_;
  if (!notices_.wanted()) return read();
  session_->ask({"XREVRANGE", terms_.notices, "+", "-", "COUNT", "1"},
                [this, round, alive = std::weak_ptr<bool>(alive_)](const Result<Reply>& newest) {
                  if (alive.expired() || round != round_) return;
                  notices_.use(session_, newest);
                  read();
                });
}

/// What is asked behind the events tells whose they are, and explains numbers that are missing among them.
void Feed::read() {
  const auto from = std::to_string(reached_) + kAnyTime;
  const auto count = std::to_string(count_);
  const auto entries = std::make_shared<Result<Reply>>(Reply());
  const auto keep = [entries](const Result<Reply>& reply) { *entries = reply; };
  std::vector<std::string_view> words{"XREAD", "COUNT", count};
  if (current_) words.insert(words.end(), {"BLOCK", kWaitMs});
  if (notices_.isRead()) {
    words.insert(words.end(), {"STREAMS", terms_.log, terms_.notices, from, notices_.last()});
  } else {
    words.insert(words.end(), {"STREAMS", terms_.log, from});
  }
  session_->ask(words, keep, Connection::Leave::WithNext);
  session_->ask({"HMGET", terms_.head, "tag", "lost"},
                [this, entries, round = round_, alive = std::weak_ptr<bool>(alive_)](const Result<Reply>& head) {
                  if (!alive.expired() && round == round_) take(*entries, head);
                });
}

void Feed::take(const Result<Reply>& reply, const Result<Reply>& head) {
  if (!reply || !head) return session_->fail(reply ? head.error() : reply.error());
  const auto about = itemsOf(**head);
  if (about.size() != 2 || !textOf(*about[0]).starts_with(text(log_))) return events_.other();
  const auto lost = numberOf(textOf(*about[1]));
  if (firstNumberIn(entriesOf(**reply, terms_.log)) <= std::max(reached_, lost) + 1) return goOn(*reply, lost);
  // An operator may have trimmed the log since the last poll. A page without events tells that.
  const auto format = std::to_string(kFormat);
  const std::string_view no_events[] = {format, text(log_), "0", "0", "1", "0"};
  session_->call(Script::Page, no_events,
                 [this, events = *reply, round = round_, alive = std::weak_ptr<bool>(alive_)](const auto& page) {
                   if (alive.expired() || round != round_) return;
                   page ? goOn(events, static_cast<std::uint64_t>(numberAt(**page, 1))) : session_->fail(page.error());
                 });
}

void Feed::goOn(const Reply& reply, std::uint64_t lost) {
  // A stream that begins between both gets a join twice rather than never.
  if (const auto* const notices = entriesOf(*reply, terms_.notices)) notices_.take(*notices);
  const auto* const events = entriesOf(*reply, terms_.log);
  const bool any = events != nullptr;
  deliver(any ? *events : redisReply{}, reply, lost);
  if (!current_ && (!any || reached_ >= upto_)) {
    current_ = true;
    const auto round = round_;
    events_.current();
    if (round != round_) return;
  }
  // The journal gets the events first, and publishers their answers.
  host_.loop().post([this, round = round_, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired() && round == round_) read();
  });
}

void Feed::deliver(const redisReply& entries, const Reply& storage, std::uint64_t lost) {
  PeerEvents message;
  message.peer = "redis";
  std::size_t bytes = 0;
  for (const auto* const entry : itemsOf(entries)) {
    auto stored = storedEventOf(*entry);
    if (!stored) continue;
    bytes += stored->event.body.size() + stored->event.idempotency.size();
    events_.event(stored->by, stored->event.id.number);
    stored->appendTo(message.batch.events, log_);
  }
  pack::keepBetween(message.batch.events, reached_, UINT64_MAX);
  const auto& events = message.batch.events;
  const auto dropped = events.empty() ? lost : std::min(lost, events.front().id.number - 1);
  if (dropped > reached_) message.hole = Identity{log_, reached_ = dropped};
  if (!events.empty()) {
    reached_ = newest_ = events.back().id.number;
    count_ =
        std::clamp(kBytes * itemsOf(entries).size() / (bytes + 1), std::size_t{1}, std::min(4 * count_, kMostCount));
  }
  if (events.empty() && !message.hole) return;
  message.batch.storage = storage;
  host_.bus().publish(std::move(message));
  events_.delivered(reached_);
}

namespace {

constexpr const char* kNewest = "200000";  ///< events that are read at start; history.* says what of them stays
constexpr const char* kAll =
    "9007199254740991";  ///< a number that no log reaches: then it lacks events, and is renamed
constexpr const char* kForEver = "9007199254740991";  ///< an age in ms
constexpr Duration kPollInterval{1'000};
constexpr Duration kPause{250};           ///< between two tries to connect
constexpr int kPollsPerRefresh = 30;      ///< polls between two questions for the server's settings
constexpr int kMostSilence = 5;           ///< polls without an answer, then the connection counts as broken
constexpr const char* kSign = "10000";    ///< ms between two proofs that the server writes
constexpr Duration kHealthyAfter{5'000};  ///< without a refusal, then it stores events again
constexpr Duration kStay{30'000};         ///< at a server without replicas, before the others are tried again

}  // namespace

std::optional<Redis::LogStatus> Redis::LogStatus::of(const redisReply& reply) {
  const auto items = itemsOf(reply);
  LogStatus status;
  if (items.size() != 9 || textOf(*items[0]).size() != status.tag.size()) return std::nullopt;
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
  return status;
}

Redis::Redis() = default;
Redis::~Redis() = default;

Result<void> Redis::configure(Host& host, std::string_view settings_json) {
  host_ = &host;
  auto terms = Terms::of(Settings(settings_json), host);
  if (!terms) return terms.error();
  terms_ = std::move(*terms);
  return {};
}

Result<void> Redis::start() {
  up_ = &host_->metrics().gauge("sse_redis_up", "1 while Redis can be used");
  bytes_ = &host_->metrics().gauge("sse_redis_log_bytes", "memory that the events of all nodes take in Redis, about");
  resolver_ = std::make_unique<MasterResolver>(*host_, *terms_);
  appender_ = std::make_unique<Appender>(*host_, *terms_, [this](const Error& error) { refused(error); });
  feed_ = std::make_unique<Feed>(
      *host_, *terms_,
      Feed::Events{.event = [this](std::string_view by, std::uint64_t number) { appender_->arrived(by, number); },
                   .delivered = [this](std::uint64_t upto) { appender_->delivered(upto); },
                   .current = [this] { current(); },
                   .other = [this] { poll(); }});
  pages_ = std::make_unique<Pages>(*host_);
  values_ = std::make_unique<ValueHash>(*host_, *terms_);
  auto& bus = host_->bus();
  subscriptions_.push_back(
      bus.subscribe<EventsOffered>([this](const EventsOffered& message) { appender_->offer(message); }));
  subscriptions_.push_back(
      bus.subscribe<OlderEventsWanted>([this](const OlderEventsWanted& message) { pages_->read(message); }));
  connect();
  return {};
}

void Redis::stop() {
  subscriptions_.clear();
  timer_.cancel();
  warnings_.clear();
  values_.reset();
  pages_.reset();
  appender_.reset();
  feed_.reset();
  resolver_.reset();
  session_.reset();
}

Readiness Redis::ready() const {
  if (started_) return {};
  return {false, problem_.empty() ? "the newest events are being read" : problem_};
}

void Redis::connect() {
  resolver_->find([this](const Result<Place>& place) {
    if (!place) return fail(place.error());
    session_ = std::make_shared<Session>(
        *host_, *terms_, *place,
        Session::Events{.ready = [this] { connected(); }, .broken = [this](const Error& error) { fail(error); }});
    session_->open();
  });
}

void Redis::connected() {
  following_ = false;
  writes_ = false;
  silence_ = polls_in_flight_ = 0;
  resolver_->settle();
  checkServer();
  tick();
}

/// Once a second: asks which log there is, which also deletes what is too old.
void Redis::tick() {
  timer_ = host_->loop().after(kPollInterval, [this] { tick(); });
  if (silence_ >= kMostSilence) return session_->fail({Code::Timeout, "no answer for some seconds"});
  if (++polls_ % kPollsPerRefresh == 0) session_->refresh([this] { checkServer(); });
  checkMaster();
  poll();
}

void Redis::poll() {
  if (!session_) return;
  ++silence_;
  ++polls_in_flight_;
  const bool returned = returned_ != Tag{};
  const std::string words[] = {std::to_string(kFormat),
                               std::string(text(returned ? returned_ : feed_->log())),
                               returned ? kAll : std::to_string(feed_->newest()),
                               session_->info().run,
                               newLogTag(),
                               values_->lags() ? kForEver : std::to_string(terms_->max_age.count()),
                               std::to_string(terms_->max_bytes),
                               kNewest,
                               session_->info().was_replica ? "1" : "0",
                               problem_.empty() ? kSign : "0",
                               session_->predecessors()};
  const std::vector<std::string_view> views(std::begin(words), std::end(words));
  session_->call(Script::Poll, views, [this, session = std::weak_ptr<Session>(session_)](const Result<Reply>& reply) {
    if (session.expired() || session.lock() != session_) return;
    silence_ = 0;
    --polls_in_flight_;
    if (!reply) return session_->fail(reply.error());
    if (const auto found = LogStatus::of(**reply)) return take(*found);
    session_->fail({Code::System, "expected the state of the log, got something else"});
  });
}

void Redis::take(const LogStatus& found) {
  bytes_->set(found.bytes);
  // The script reports a full server, but completes its own writes.
  const bool has_written = found.problem.empty() || found.problem.starts_with("OOM");
  writes_ = writes_ || has_written;
  if (!found.problem.empty()) {
    refused(errorOf(found.problem));
    if (!session_) return;
  }
  // Otherwise each tick would start one more chain of polls, and publishes would wait for all of them.
  if (found.more && polls_in_flight_ == 0) poll();
  const bool same = found.tag == feed_->log();
  // Of a log that was away nobody knows what it lacks.
  returned_ = left_logs_.contains(found.tag) ? found.tag : Tag{};
  if (returned_ != Tag{}) return has_written ? poll() : void();
  if (!same || !following_) host_->bus().publish(LogRangesSkipped{found.tag, found.skipped});
  if (!same) enter(found);
  if (same && following_) {
    if (found.problem.empty()) markHealthy();
    return openAppender();
  }
  following_ = true;
  feed_->follow(session_, found.last);
}

/// Clients are told a gap, and get what came since the log got its new tag.
void Redis::enter(const LogStatus& found) {
  const bool again = feed_->log() != Tag{};
  const auto oldest = std::max(found.first, found.lost);
  const auto after = again ? std::max(std::min(feed_->reached(), found.since), oldest) : oldest;
  if (again) {
    left_logs_.insert(feed_->log());
    host_->log().write(Level::Warning, "redis-other-log", "events were lost, or it is another log: clients get a gap",
                       {{"log", std::string(text(found.tag))}, {"before", std::string(text(feed_->log()))}});
  }
  host_->bus().publish(LogChanged{LogChanged::State::Entered, found.tag, after});
  feed_->enter(found.tag, after);
  openAppender();
  pages_->use(session_, found.tag);
}

void Redis::current() {
  host_->bus().publish(LogChanged{LogChanged::State::Current, feed_->log(), feed_->reached()});
  started_ = true;
  up_->set(1);
  markHealthy();
  appender_->rejectLost();
  openAppender();
  pages_->use(session_, feed_->log());
  values_->use(session_, feed_->log());
}

void Redis::openAppender() { appender_->open(writes_ ? session_ : nullptr, feed_->log()); }

void Redis::fail(const Error& error) {
  const bool found_cluster = session_ && session_->foundCluster();
  // It is on the stack.
  host_->loop().post([old = std::exchange(session_, nullptr)] {});
  if (found_cluster) {
    resolver_->useCluster();
    return connect();
  }
  warn(error.text);
  up_->set(0);
  appender_->close(error.text);
  pages_->use(nullptr, {});
  values_->use(nullptr, {});
  timer_ = host_->loop().after(kPause, [this] { connect(); });
}

/// The server does not store an event, or not what a poll writes.
void Redis::refused(const Error& error) {
  const bool lacks_replicas = error.text.starts_with("NOREPLICAS");
  if (!session_) return;
  if (error.code == Code::Unavailable && !lacks_replicas) return session_->fail(error);
  if (error.code == Code::Conflict || error.code == Code::Unsupported) return poll();
  refused_ = host_->loop().now();
  warn(error.text);
  if (!writes_) appender_->close(error.text);
  // Its replicas may follow another master by now. Sentinels are asked all the time.
  if (!lacks_replicas || refused_ - left_ < kStay || !resolver_->leave()) return;
  left_ = refused_;
  session_->fail(error);
}

void Redis::warn(const std::string& problem) {
  if (std::exchange(problem_, problem) == problem) return;
  host_->log().write(Level::Error, "redis-away", "events cannot be stored in Redis, streams go on",
                     {{"what", problem}});
  warnings_.tell(*host_, {.id = "redis-away", .text = "events cannot be stored in Redis: " + problem, .about = ""});
  host_->bus().publish(LogAvailabilityChanged{false});
}

/// All is well, unless it was not a moment ago: a server at its limit of memory takes an event now and then.
void Redis::markHealthy() {
  if (problem_.empty() || host_->loop().now() - refused_ < kHealthyAfter) return;
  problem_.clear();
  warnings_.withdraw("redis-away", "");
  host_->bus().publish(LogAvailabilityChanged{true});
  host_->log().write(Level::Info, "redis-back", "Redis can be used again", {{"server", session_->endpoint().text()}});
}

/// Who writes to a master that was replaced loses that.
void Redis::checkMaster() {
  resolver_->check([this](const Endpoint& master) {
    if (session_) session_->fail({Code::Unavailable, "the sentinels call another server the master: " + master.text()});
  });
}

/// Looks at what the server says about itself.
void Redis::checkServer() {
  constexpr const char* kId = "redis-evicts";
  if (const auto fit = session_->info().isFit(); !fit) return session_->fail(fit.error());
  const auto policy = session_->info().evicts() ? session_->info().eviction : std::string();
  if (std::exchange(eviction_, policy) == policy) return;
  if (policy.empty()) return warnings_.withdraw(kId, "");
  const auto text =
      "maxmemory-policy is " + policy + ": Redis may delete events, and nobody would be told; set it to noeviction";
  host_->log().write(Level::Warning, kId, text);
  warnings_.tell(*host_, {.id = kId, .text = text, .about = ""});
}

}  // namespace sse::redis
