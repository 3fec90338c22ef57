#include <algorithm>
#include <cctype>
#include <cstdint>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/lifetime.h"
#include "sse/config.h"
#include "sse/descriptor.h"
#include "sse/host.h"
#include "sse/log_outbox.h"
#include "sse/log_status.h"
#include "sse/messages.h"
#include "sse/standing_warnings.h"
#include "sse/transport.h"
#include "transport/nats/connection.h"
#include "transport/nats/feed.h"
#include "transport/nats/health.h"
#include "transport/nats/jetstream.h"
#include "transport/nats/login.h"
#include "transport/nats/notices.h"
#include "transport/nats/pages.h"
#include "transport/nats/running_clock.h"
#include "transport/nats/stall_detector.h"
#include "transport/nats/stored_event.h"
#include "transport/nats/value_stream.h"
#include "transport/nats/versions.h"

namespace sse::nats {

namespace {

Result<void> checkStreamName(const std::string& name) {
  const auto fits = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= 64 && std::ranges::all_of(name, fits)) return {};
  return invalid("nats.stream: expected 1 to 64 letters, digits, - and _, got \"" + name + "\"");
}

constexpr Duration kTick{250};
static_assert(kTick < RunningClock::kMaxStep);
constexpr Duration kPause{100};             ///< reconnect delay; jitter adds up to the same amount
constexpr Duration kHealthyAfter{5'000};    ///< time without a rejected write before a test write is sent
constexpr std::uint64_t kTrial = 0;         ///< ticket of that test write; no event uses it
constexpr Duration kSettled{500};           ///< time for the server to process what an earlier connection sent
constexpr Duration kResend{250};            ///< delay before sending again after the server has rejected an event
constexpr std::size_t kMaxSent = 4096;      ///< limit of unacknowledged messages; servers allow 10,000 in total
constexpr std::uint64_t kNewest = 200'000;  ///< events read at startup; `history.*` limits how many are kept
constexpr std::size_t kMaxJumps = 8;        ///< checking more skipped ranges than this is slower than reconnecting
constexpr Duration kAskAgain{500};
constexpr Duration kElection{1'500};  ///< how long a stream may have no leader before another server is tried
constexpr Duration kFresh{1'000};     ///< how long a new stream's epoch must stay unchanged before it is used
constexpr Duration kDoubt{4'000};     ///< a former epoch that persists for this long indicates a restored stream

/// Returns how many messages to read at startup to get about kNewest events.
std::uint64_t readAtStart(const StreamState& stream, Layout layout) {
  constexpr std::uint64_t kUsualPiece = 256;  // typical size of one chunk of a run, in bytes
  return layout.packs ? kNewest * kUsualPiece / std::max(stream.mean_bytes, kUsualPiece) : kNewest;
}

/// Returns advice for the operator if creating the stream has failed with the error `why`.
const char* adviceOn(const std::string& why) {
  if (why.find("storage") != std::string::npos) return ". See nats.max_bytes";
  if (why.find("overlap") == std::string::npos) return "";
  return ". If the existing stream was created with a different nats.pack, use the same value here, or choose a new "
         "nats.stream";
}

Duration pauseBeforeConnecting() {
  thread_local std::minstd_rand random{std::random_device{}()};
  return kPause + Duration(random() % static_cast<unsigned>(kPause.count()));
}

}  // namespace

/// Stores the events of all nodes in a NATS JetStream stream, which numbers them. Each node follows the whole stream,
/// and keeps the newest part in its journal. Lives on the control thread.
///
/// The *feed* (feed.h) delivers the stream's messages to this node through a JetStream consumer. A *ticket* is the
/// number that identifies one of this node's publishes.
///
/// There is one way to recover from any failure: the plugin closes the connection, opens a new one, and requests the
/// stream's epoch and last number.
class Nats final : public Transport {
 public:
  Result<void> configure(Host& host, std::string_view settings_json) override;
  Result<void> start() override;
  void stop() override;
  Result<void> reload(std::string_view settings_json) override { return login_->reload(Settings(settings_json)); }
  [[nodiscard]] Guarantees guarantees() const override {
    return {.ordered = true,
            .durable = true,
            .log = true,
            .several = true,
            .restricted = true,
            .presence = true,
            .marks = true,
            .max_age = config_.max_age,
            .max_bytes = config_.max_bytes,
            .values = true};
  }
  /// The node is ready once the newest events are in the journal. A later outage must not remove all nodes from their
  /// load balancer, because client streams stay open.
  [[nodiscard]] Readiness ready() const override;

 private:
  struct Forbidden {
    std::string text;
    Clock::time_point at;
  };
  static constexpr auto kNever = Clock::time_point::max();
  static constexpr const char* kNoQuorum = "the NATS server has lost contact with the stream's other replicas";

  void connect();
  void opened(std::shared_ptr<Connection> connection);
  void ask(const std::string& what, const std::string& body, Connection::Answer answer);
  void follow(const StreamState& stream);

  // These functions determine the stream's epoch.
  void askStream();
  void makeStream(unsigned replicas);
  void found(const StreamState& stream);
  void prove(const StreamState& stream);
  void rename(const StreamState& stream);
  void describe(const StreamState& stream);
  void compare(const StreamState& stream);

  void arrived(Connection::Arrived arrived);
  void forbidden(std::string_view text);
  void acknowledged(std::uint64_t ticket, const Message& answer);
  void confirm(std::uint64_t ticket, std::uint64_t number);
  void confirmDeleted(std::uint64_t ticket, std::uint64_t number);
  void recognise(std::uint64_t ticket, std::uint64_t number);
  void fed(const Result<void>& outcome);
  void deliver();
  void checkStream();
  void checked(const Result<StreamState>& stream, Clock::time_point requested_at);
  void findMissing(std::uint64_t overdue);
  void checkJump(std::uint64_t target);
  void becomeCurrent();

  /// The id of the last event of a message.
  [[nodiscard]] Identity idOf(std::uint64_t sequence) const {
    return {feed_->last().origin, config_.layout.numberOf(sequence)};
  }
  /// Returns the time for `health_`, `stalls_` and `forbidden_`. It excludes periods in which this thread did not run.
  Clock::time_point runningTime() { return clock_.read(host_->loop().now()); }
  void send();
  void answer();
  void tick();
  [[nodiscard]] bool needsNewConnection() const {
    return needs_new_consumer_ || (current_ && login_->needsReconnect());
  }
  void reconnectIfIdle();
  void reconnect(Duration pause);
  void fail(const std::string& reason);
  void refused(const std::string& reason);
  void warn(const std::string& what);
  void markHealthy();

  Host* host_ = nullptr;
  std::unique_ptr<Login> login_;
  StreamConfig config_;
  Duration timeout_{};
  std::unique_ptr<Feed> feed_;
  std::unique_ptr<LogOutbox> outbox_;
  std::unique_ptr<Pages> pages_;
  std::unique_ptr<Notices> notices_;
  std::unique_ptr<ValueStream> values_;
  std::unique_ptr<Versions> versions_;
  RunningClock clock_;
  Health health_;
  StallDetector stalls_;
  StandingWarnings warnings_;
  std::optional<Lifetime> alive_;  ///< exists while the plugin runs
  std::vector<Registration> subscriptions_;
  Registration ticker_;
  Registration retry_;
  std::shared_ptr<Connection> connection_;
  std::uint64_t head_ = 0;                   ///< the stream's newest number when the connection began
  std::uint64_t oldest_ = 0;                 ///< the stream's first sequence number when it was last checked
  bool current_ = false;                     ///< the journal has reached `head_`, and events may be sent
  Tag fresh_{};                              ///< the epoch last seen on an empty, replicated stream
  bool started_ = false;                     ///< `current_` has been true at least once
  bool differs_ = false;                     ///< the log has reused numbers that this node has already received
  bool needs_new_consumer_ = false;          ///< reconnect when idle, as the consumer may have skipped messages
  std::set<Tag> former_;                     ///< epochs of the stream that are no longer valid
  Clock::time_point ask_again_at_ = kNever;  ///< when to repeat `askStream`
  Clock::time_point doubt_until_ = kNever;   ///< deadline for the servers to stop reporting a former epoch
  Clock::time_point settle_at_ = kNever;     ///< when unconfirmed publishes of earlier connections count as lost
  Clock::time_point try_at_ = kNever;        ///< when to test whether the server accepts writes again
  Forbidden forbidden_;                      ///< the last permission error that no specific operation accounts for
  std::string problem_;                      ///< why events cannot be stored, or empty
};

Result<void> Nats::configure(Host& host, std::string_view settings_json) {
  host_ = &host;
  const Settings settings(settings_json);
  auto login = Login::create(host, settings);
  if (!login) return login.error();
  login_ = std::move(*login);
  config_ = {settings.string("nats.stream"), settings.duration("nats.max_age"), settings.size("nats.max_bytes")};
  config_.layout.packs = settings.boolean("nats.pack");
  if (const auto name = checkStreamName(config_.name); !name) return name.error();
  timeout_ = settings.duration("nats.timeout");
  outbox_ = std::make_unique<LogOutbox>(LogOutbox::Terms{"nats", timeout_, kMaxSent, kResend, config_.layout.packs});
  return {};
}

Result<void> Nats::start() {
  alive_.emplace();
  feed_ = std::make_unique<Feed>(config_.name, config_.layout);
  const auto done = [this](OlderEventsRead page) { host_->bus().publish(std::move(page)); };
  pages_ = std::make_unique<Pages>(Asking::by(connection_, config_.name, host_->loop(), config_.layout), done);
  values_ = std::make_unique<ValueStream>(*host_, config_.name);
  auto& bus = host_->bus();
  subscriptions_.push_back(bus.subscribe<EventsOffered>([this](const EventsOffered& message) {
    outbox_->offer(message, host_->loop().now());
    send();
    answer();
  }));
  subscriptions_.push_back(bus.subscribe<OlderEventsWanted>(
      [this](const OlderEventsWanted& message) { pages_->read(message, feed_->last().number); }));
  notices_ = std::make_unique<Notices>(*host_, config_.name);
  versions_ = std::make_unique<Versions>(*host_, login_->servers(), values_->isWanted(),
                                         [this](bool safe) { values_->allowPurges(safe); });
  tick();
  connect();
  return {};
}

void Nats::stop() {
  alive_.reset();
  subscriptions_.clear();
  ticker_.cancel();
  retry_.cancel();
  warnings_.clear();
  versions_.reset();
  values_.reset();
  notices_.reset();
  connection_.reset();
  login_.reset();
}

Readiness Nats::ready() const {
  if (started_) return {};
  return {false, problem_.empty() ? "reading the newest events" : problem_};
}

void Nats::connect() {
  using Opened = Result<std::shared_ptr<Connection>>;
  const auto outcome =
      std::make_shared<Opened>(Error{Code::Unavailable, "too many calls are waiting for a worker thread"});
  host_->offload([access = login_->forNewConnection(), outcome] { *outcome = Connection::open(access); },
                 [this, alive = watchOf(alive_), outcome] {
                   if (alive.expired()) return;
                   *outcome ? opened(std::move(**outcome)) : fail(outcome->error().text);
                 });
}

void Nats::opened(std::shared_ptr<Connection> connection) {
  connection_ = std::move(connection);
  login_->onConnected();
  health_.begin(runningTime());
  connection_->start(host_->loop(), {[this](Connection::Arrived arrived) { this->arrived(std::move(arrived)); },
                                     [this](const std::string& reason) { fail(reason); }});
  notices_->use(connection_);
  askStream();
}

void Nats::ask(const std::string& what, const std::string& body, Connection::Answer answer) {
  if (connection_) connection_->request("$JS.API." + what + "." + config_.nameAtServer(), body, std::move(answer));
}

void Nats::follow(const StreamState& stream) {
  head_ = stream.last;
  stalls_ = {};
  health_.follow(runningTime(), stream.replicated);
  ask("CONSUMER.CREATE", newConsumer(config_.nameAtServer(), connection_->feedSubject(), feed_->restart(head_)),
      [this](const Message& answer) {
        health_.followed(runningTime());
        const auto pending = readPending(answer);
        if (!pending) return fail("cannot consume the stream: " + pending.error().text);
        if (*pending == 0) becomeCurrent();
      });
}

void Nats::arrived(Connection::Arrived arrived) {
  for (const auto& [ticket, answer] : arrived.acknowledgements) acknowledged(ticket, answer);
  for (const auto& each : arrived.forbidden) forbidden(each.data());
  if (!arrived.feed.empty()) {
    health_.hear(runningTime());
    fed(feed_->take(std::move(arrived.feed)));
  }
  if (needs_new_consumer_ && !arrived.acknowledgements.empty()) reconnectIfIdle();
  send();
  answer();
}

/// Handles a permission error. The server sends one for each rejected event, instead of an acknowledgement.
void Nats::forbidden(std::string_view text) {
  if (notices_->forbidden(text) || values_->forbidden(text)) return;
  const auto ticket =
      outbox_->findSent([&](const EventView& event) { return forbids(text, subjectOf(config_.name, event)); });
  const Error problem{Code::LimitReached, std::string(text)};
  if (outbox_->refused(ticket, problem, host_->loop().now())) refused(problem.text);
  if (ticket != 0) return;
  forbidden_ = {std::string(text), runningTime()};
}

void Nats::acknowledged(std::uint64_t ticket, const Message& answer) {
  // Usually the feed has already delivered the event, which completed its publish.
  if (ticket != kTrial && !outbox_->isOpen(ticket)) return;
  const auto said = readAcknowledgement(answer);
  if (ticket == kTrial) return said.number == 0 ? refused(said.problem.text) : markHealthy();
  if (said.number == 0) {
    if (outbox_->refused(ticket, said.problem, host_->loop().now())) refused(said.problem.text);
    return checkStream();
  }
  if (said.repeated) return recognise(ticket, said.number);
  if (said.number <= feed_->last().number) return confirm(ticket, said.number);
  outbox_->stored(ticket, idOf(said.number), false);
}

/// Handles an acknowledgement for a number that the feed has already passed without delivering the event. Either the
/// event was deleted at once, or the stream was replaced and is reusing numbers. The epoch cannot distinguish these
/// cases, because a stream that was restored, or recreated from its saved configuration, keeps its epoch. So the
/// message is requested: if it exists, the stream was replaced.
void Nats::confirm(std::uint64_t ticket, std::uint64_t number) {
  ask("STREAM.MSG.GET", messageAt(number), [this, ticket, number](const Message& response) {
    const auto stored = readFound(response);
    if (!stored) return stored.error().code == Code::NotFound ? confirmDeleted(ticket, number) : checkStream();
    differs_ = true;
    reconnect(Duration(0));
  });
}

/// Completes a publish whose event was acknowledged but is no longer in the stream. The publisher receives the event's
/// ID only if the stream has not been replaced.
void Nats::confirmDeleted(std::uint64_t ticket, std::uint64_t number) {
  ask("STREAM.INFO", "", [this, ticket, number, read = feed_->last().number](const Message& answer) {
    const auto stream = readStream(answer);
    if (!stream || stream->log != feed_->last().origin) return checkStream();
    if (stream->last < read) return reconnect(Duration(0));
    outbox_->stored(ticket, idOf(number), false);
    this->answer();
  });
}

/// Handles a duplicate idempotency key by checking whether the original event at `number` has the same content.
void Nats::recognise(std::uint64_t ticket, std::uint64_t number) {
  ask("STREAM.MSG.GET", messageAt(number), [this, ticket, number](const Message& answer) {
    const auto first = readFound(answer);
    if (first && !hasContent(first->message, outbox_->idempotency(ticket))) {
      outbox_->refused(ticket, {Code::Conflict, "the idempotency key was already used for a different event"},
                       host_->loop().now());
    } else if (!first && first.error().code != Code::NotFound) {
      // The original event cannot be read now and may have different content, so retry the publish until the two can be
      // compared.
      outbox_->refused(ticket, {Code::Unavailable, first.error().text}, host_->loop().now());
      checkStream();
    } else {
      outbox_->stored(ticket, idOf(number), true);
    }
    this->answer();
  });
}

void Nats::fed(const Result<void>& outcome) {
  deliver();
  if (!outcome) {
    differs_ = outcome.error().code == Code::Conflict;
    return differs_ ? reconnect(Duration(0)) : fail(outcome.error().text);
  }
  if (!current_ && (feed_->atEnd() || feed_->last().number >= head_)) becomeCurrent();
}

/// Passes the feed's new events to the journal. This happens before their publishers receive a response.
void Nats::deliver() {
  auto news = feed_->news();
  for (const auto& subject : news.replies) connection_->send(Message(subject, "", ""));
  for (const auto& event : news.events.events) {
    if (event.kind == EventKind::DeleteChannel) pages_->forget(event.channel, event.id.number);
  }
  if (!news.events.events.empty()) {
    PeerEvents message;
    message.peer = "nats";
    message.batch = std::move(news.events);
    // Report events that were evicted before this node read them in `message.hole`, because other nodes may have read
    // them. An EventKind::Hole would mean that the log has lost them for all nodes.
    auto& events = message.batch.events;
    if (started_ && events.front().kind == EventKind::Hole && events.front().id.number < idOf(oldest_).number) {
      message.hole = events.front().id;
      events.erase(events.begin());
    }
    host_->bus().publish(std::move(message));
  }
  for (const auto& [publish, id] : news.publishes) {
    if (publish.node == host_->node().tag) outbox_->stored(publish.ticket, idOf(id.number), false);
  }
  outbox_->delivered(idOf(feed_->last().number).number);
  if (news.marked || feed_->wantsFirst()) checkStream();
  if (const auto target = feed_->takeJump()) checkJump(*target);
}

/// Polls the state of the followed stream, to detect a new epoch and evicted messages.
void Nats::checkStream() {
  const auto now = runningTime();
  if (health_.ask(now))
    ask("STREAM.INFO", "", [this, now](const Message& answer) { checked(readStream(answer), now); });
}

void Nats::checked(const Result<StreamState>& stream, Clock::time_point requested_at) {
  const bool well = health_.answered(runningTime(), !stream || stream->led);
  const bool gone = stream ? stream->log != feed_->last().origin : stream.error().code == Code::NotFound;
  if (gone) return reconnect(Duration(0));
  if (!stream) return fail(stream.error().text);
  if (!well) return fail(kNoQuorum);
  if (!stream->led) return;
  const auto overdue = stalls_.check({feed_->last().number, stream->last, requested_at, runningTime()});
  if (overdue) findMissing(*overdue);
  oldest_ = stream->first;
  if (feed_->wantsFirst()) {
    fed(feed_->setFirst(stream->first));
  } else if (outbox_->isOverdue(host_->loop().now())) {
    feed_->passOver(stream->first);
    deliver();
  }
  answer();
}

/// Reconnects if an undelivered message up to `overdue` still exists. The stream's leader knows which were deleted.
void Nats::findMissing(std::uint64_t overdue) {
  const auto delivered = feed_->last().number;
  ask("STREAM.MSG.GET", nextOf(config_.name + ".>", delivered + 1), [this, delivered, overdue](const Message& answer) {
    if (feed_->last().number != delivered) return;
    const auto found = readFound(answer);
    if (found && found->number <= overdue) fail("the NATS server is not delivering the newest events");
  });
}

/// Checks a *jump*: a range of sequence numbers before `target` that the consumer did not deliver (see Feed::takeJump).
/// If any of those messages still exist, a new consumer is created to deliver them. A new consumer is also used if many
/// jumps are waiting, because it needs no check for messages that were deleted before its creation.
void Nats::checkJump(std::uint64_t target) {
  const auto request = nextOf(config_.name + ".>", feed_->last().number + 1);
  ask("STREAM.MSG.GET", request, [this, target](const Message& response) {
    const auto next = readFound(response);
    needs_new_consumer_ = !next || next->number < target || feed_->countJumps() > kMaxJumps;
    if (needs_new_consumer_) return reconnectIfIdle();
    fed(feed_->confirmJump());
    answer();
  });
}

void Nats::becomeCurrent() {
  if (std::exchange(current_, true)) return;
  started_ = true;
  health_.settle();
  doubt_until_ = kNever;
  markHealthy();
  const auto last = idOf(feed_->last().number);
  host_->bus().publish(LogChanged{LogChanged::State::Current, last.origin, last.number});
  settle_at_ = host_->loop().now() + kSettled;
  pages_->begin(feed_->last().origin);
  values_->use(connection_);
  send();
}

void Nats::send() {
  if (!current_ || needsNewConnection()) return;
  const auto now = host_->loop().now();
  const auto most = connection_->maxPayload() - (values_->isWanted() ? ValueStream::kRowExtra : 0);
  std::vector<Message> messages;
  while (const auto next = outbox_->next(now)) {
    const auto encode = outbox_->countOf(next->ticket) > 1 ? storedPack : stored;
    auto message =
        encode(config_.name, next->event, {host_->node().tag, next->ticket}, connection_->replyTo(next->ticket));
    if (message.size() <= most) {
      messages.push_back(std::move(message));
    } else {
      outbox_->refused(
          next->ticket,
          {Code::TooLarge, "expected at most " + std::to_string(most) + " bytes including headers, got " +
                               std::to_string(message.size()) + "; the limit is the NATS server's max_payload"},
          now);
    }
  }
  if (!messages.empty()) connection_->send(std::move(messages));
}

void Nats::answer() {
  if (auto taken = outbox_->outcomes()) host_->bus().publish(std::move(*taken));
}

void Nats::tick() {
  ticker_ = host_->loop().after(kTick, [this] { tick(); });
  const auto now = host_->loop().now();
  if (connection_ && connection_->takeActivity()) health_.onData(runningTime());
  if (connection_ && health_.isOverdue(runningTime())) {
    // A permission error explains the timeout only if there has been no progress since.
    const bool forbidden = forbidden_.at >= health_.heard();
    fail("the NATS server is not responding" + (forbidden ? ": " + forbidden_.text : ""));
  }
  if (needsNewConnection()) reconnectIfIdle();
  if (now > ask_again_at_) askStream();
  if (health_.isTimeToAsk(runningTime()) || (current_ && outbox_->isOverdue(now))) checkStream();
  if (current_ && now > settle_at_) {
    outbox_->rejectLost();
    settle_at_ = kNever;
  }
  if (current_ && now > try_at_) {
    try_at_ = now + kHealthyAfter;
    connection_->send(Message(marksOf(config_.name), connection_->replyTo(kTrial), ""));
  }
  outbox_->expire(now, problem_);
  send();
  answer();
}

/// Reconnects once all sent events have been acknowledged, so that no publish fails. New publishes wait meanwhile.
void Nats::reconnectIfIdle() {
  if (outbox_->findSent([](const EventView&) { return true; }) == 0) return reconnect(Duration(0));
  // Acknowledgements do not wake this thread, so send a request whose response does. The acknowledgements that have
  // arrived by then are processed with it.
  ask("STREAM.INFO", "", [](const Message&) {});
}

/// Closes the connection, and opens a new one after `pause`. Events that were sent on the old connection and were
/// stored will arrive through the new connection's feed.
void Nats::reconnect(Duration pause) {
  notices_->use(nullptr);
  values_->use(nullptr);
  if (connection_) connection_->silence();
  connection_.reset();
  current_ = needs_new_consumer_ = false;
  ask_again_at_ = settle_at_ = kNever;
  health_.begin(runningTime());
  outbox_->loseAll();
  pages_->pause();
  retry_ = host_->loop().after(pause, [this] { connect(); });
}

void Nats::fail(const std::string& reason) {
  warn(reason);
  if (connection_ && !health_.isFollowing()) login_->avoid(connection_->server());
  reconnect(pauseBeforeConnecting());
}

/// Reports that the server rejects writes although the connection works, and schedules a test write.
void Nats::refused(const std::string& reason) {
  try_at_ = host_->loop().now() + kHealthyAfter;
  warn(reason);
}

void Nats::warn(const std::string& what) {
  const auto reason = connection_ ? connection_->address() + ": " + what : what;
  if (problem_.empty()) {
    host_->log().write(Level::Error, "nats-lost",
                       "events cannot be stored; publishes are waiting, and streams stay open", {{"what", reason}});
    host_->bus().publish(LogAvailabilityChanged{false});
  }
  if (std::exchange(problem_, reason) != reason)
    warnings_.tell(*host_, {"nats-lost", "events cannot be stored: " + reason, config_.name});
}

void Nats::markHealthy() {
  try_at_ = kNever;
  if (!std::exchange(problem_, {}).empty()) {
    host_->log().write(Level::Info, "nats-back", "events can be stored again");
    host_->bus().publish(LogAvailabilityChanged{true});
  }
  warnings_.withdraw("nats-lost", config_.name);
}

// Before the node follows the stream, it determines the epoch and checks that none of the events it knows were lost.

/// Requests the stream's state. No server responds during a leader election, so the request is repeated and the first
/// response is used.
void Nats::askStream() {
  ask_again_at_ = host_->loop().now() + kAskAgain;
  ask("STREAM.INFO", "", [this](const Message& answer) {
    if (std::exchange(ask_again_at_, kNever) == kNever) return;
    const auto stream = readStream(answer);
    if (stream && stream->led) return found(*stream);
    const auto now = host_->loop().now();
    // This response came from a server without a leader. Retry for a while, because the next response may come from a
    // server that has one.
    if (stream && runningTime() < health_.heard() + kElection) return void(ask_again_at_ = now);
    if (stream) return fail(kNoQuorum);
    stream.error().code == Code::NotFound ? makeStream(kReplicas) : fail(stream.error().text);
  });
}

/// Creates the stream. All nodes may call this concurrently, because the server creates the stream only once.
void Nats::makeStream(unsigned replicas) {
  ask("STREAM.CREATE", newStream(config_, replicas), [this, replicas](const Message& answer) {
    const auto outcome = readOutcome(answer);
    if (outcome || outcome.error().code == Code::Conflict) return askStream();
    if (outcome.error().code == Code::Unsupported && replicas > 1) return makeStream(1);
    const auto& why = outcome.error().text;
    fail("the stream " + config_.nameAtServer() + " cannot be created: " + why + adviceOn(why));
  });
}

/// Switches to the stream's epoch if it is new. If it is unchanged, the stream must still extend to the last event that
/// this node has received.
void Nats::found(const StreamState& stream) {
  health_.hear(runningTime());
  compare(stream);
  if (!stream.named) return describe(stream);
  const bool same = feed_->last().origin == stream.log;
  if (same && stream.last >= feed_->last().number && !differs_) return follow(stream);
  if (same || former_.contains(stream.log)) return prove(stream);
  // Nodes that create a replicated stream concurrently may change its creation time, so wait for a stable epoch.
  if (stream.replicated && stream.last == 0 && std::exchange(fresh_, stream.log) != stream.log) {
    ask_again_at_ = host_->loop().now() + kFresh;
    return;
  }
  const auto gone = stream.first > 0 ? stream.first - 1 : 0;
  const auto after = std::max(gone, stream.last - std::min(stream.last, readAtStart(stream, config_.layout)));
  differs_ = false;
  former_.insert(feed_->last().origin);
  feed_->enter(stream.log, after);
  outbox_->changeLog();
  pages_->enterLog(idOf(after).number);
  host_->bus().publish(LogChanged{LogChanged::State::Entered, stream.log, idOf(after).number});
  follow(stream);
}

/// Verifies that the stream has lost events, because the responding server may merely lag behind. Storing an empty
/// marker message requires a majority of the replicas, so its sequence number shows where the stream really ends.
void Nats::prove(const StreamState& stream) {
  if (doubt_until_ == kNever) doubt_until_ = host_->loop().now() + kDoubt;
  connection_->request(marksOf(config_.name), "", [this, stream](const Message& answer) {
    const auto mark = readAcknowledgement(answer);
    if (mark.number == 0) return fail("the stream rejects writes: " + mark.problem.text);
    const bool restored = stream.log != feed_->last().origin && host_->loop().now() >= doubt_until_;
    if (mark.number <= feed_->last().number || differs_ || restored) return rename(stream);
    reconnect(kAskAgain);
  });
}

/// Gives the log a new epoch, because it has reused or will reuse numbers that this node has received. A marker message
/// notifies the other nodes.
void Nats::rename(const StreamState& stream) {
  host_->log().write(
      Level::Error, "nats-events-lost", "the stream has lost events; clients that resume will receive a gap",
      {{"stream", config_.name}, {"had", std::to_string(feed_->last().number)}, {"has", std::to_string(stream.last)}});
  describe(stream);
}

/// Writes the log's first or next epoch into the stream's description. The creation time cannot serve as the epoch,
/// because each replica may report a different one.
void Nats::describe(const StreamState& stream) {
  ask("STREAM.UPDATE", renamed(stream, feed_->last().origin), [this](const Message& answer) {
    if (const auto outcome = readOutcome(answer); !outcome)
      return fail("cannot update the stream's description: " + outcome.error().text);
    connection_->request(marksOf(config_.name), "", [this](const Message&) { reconnect(Duration(0)); });
  });
}

void Nats::compare(const StreamState& stream) {
  std::string text;
  for (const auto& each : differences(stream, config_)) text += (text.empty() ? "" : "; ") + each;
  const std::string id = "nats-stream-differs";
  if (text.empty()) return warnings_.withdraw(id, config_.name);
  if (!started_)
    host_->log().write(Level::Warning, id, "the existing stream has different settings, and is used unchanged",
                       {{"what", text}});
  warnings_.tell(*host_, {id, "the stream " + config_.name + " has different settings, and is used unchanged: " + text,
                          config_.name});
}

}  // namespace sse::nats

namespace {

using sse::OptionType;

constexpr sse::Option kOptions[] = {
    {.key = "nats.servers",
     .type = OptionType::List,
     .default_text = "127.0.0.1:4222",
     .help = "NATS servers to connect to, as host:port, or tls://host:port for TLS"},
    {.key = "nats.stream",
     .type = OptionType::String,
     .default_text = "sse",
     .help = "name of the JetStream stream that stores the events; nodes that use the same stream form a cluster"},
    {.key = "nats.timeout",
     .type = OptionType::Duration,
     .default_text = "10s",
     .help = "how long a publish request waits for NATS before it is rejected",
     .min = 100,
     .max = 25'000},
    {.key = "nats.max_age",
     .type = OptionType::Duration,
     .default_text = "1d",
     .help = "how long events are kept; applies only if this node creates the stream",
     .min = 1'000},
    {.key = "nats.max_bytes",
     .type = OptionType::Size,
     .default_text = "1GiB",
     .help = "stream size above which the oldest events are deleted; applies only if this node creates the stream",
     .min = 1 << 20},
    {.key = "nats.pack",
     .type = OptionType::Boolean,
     .default_text = "false",
     .help = "store pending chunks of a run together as one message; requires a new nats.stream and must be the same "
             "on every node"},
    {.key = "nats.user",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "user name for NATS authentication",
     .reload = true},
    {.key = "nats.password",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "password for nats.user",
     .secret = true,
     .reload = true},
    {.key = "nats.token",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "token for NATS authentication",
     .secret = true,
     .reload = true},
    {.key = "nats.credentials",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "user JWT and seed for NATS authentication, in the format of a .creds file",
     .secret = true,
     .reload = true},
    {.key = "nats.ca_file",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "PEM file of CA certificates used to verify the servers; defaults to the system trust store",
     .reload = true,
     .path = true},
    {.key = "nats.client_certificate",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "PEM file containing the client certificate and chain to present to the servers",
     .reload = true,
     .path = true},
    {.key = "nats.client_key",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "PEM file containing the private key for nats.client_certificate",
     .reload = true,
     .path = true},
};

}  // namespace

SSE_DEFINE_PLUGIN(sse::nats::Nats, sse::Kind::Transport, "nats", "0.4.0",
                  "stores the events of all nodes in a NATS JetStream stream", kOptions);
