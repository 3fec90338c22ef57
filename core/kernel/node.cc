#include "kernel/node.h"

#include <algorithm>
#include <array>
#include <optional>
#include <unistd.h>
#include <utility>

#include "api/node.h"
#include "api/present_clients.h"
#include "api/publish_event.h"
#include "base/clock.h"
#include "base/joined.h"
#include "base/tag.h"
#include "channel/journal.h"
#include "channel/position.h"
#include "kernel/advice.h"
#include "kernel/bus_wiring.h"
#include "kernel/channel_groups.h"
#include "kernel/exposure.h"
#include "kernel/host.h"
#include "kernel/input_events.h"
#include "kernel/log_appends.h"
#include "kernel/log_pages.h"
#include "kernel/public_access.h"
#include "kernel/setup.h"
#include "sse/bus.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/messages.h"
#include "sse/metrics.h"

namespace sse::kernel {

/// Lets requests wait until the journal has all that the log had when they came. All that come during one question to
/// the log share the next one. Owned by OrderedLog. [control]
class CatchUps {
 public:
  using Done = std::function<void(bool told)>;
  CatchUps(const channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control)
      : journal_(journal),
        pages_(pages),
        control_(control),
        on_events_(bus.subscribe<PeerEvents>([this](const PeerEvents& /*message*/) { look(); })) {}

  void add(Done done) {
    next_.push_back(std::move(done));
    if (round_.empty()) begin();
  }

 private:
  void begin() {
    round_ = std::exchange(next_, {});
    if (round_.empty()) return;
    const auto until = control_.now() + LogPages::kCatchUpPatience;
    pages_.newest(journal_.head(), [this, until](std::optional<std::uint64_t> position) {
      if (!position) return end(false);
      awaited_ = position;
      timer_ = control_.after(std::chrono::ceil<Duration>(until - control_.now()), [this] { end(false); });
      look();
    });
  }

  void look() {
    if (awaited_ && journal_.head() >= *awaited_) end(true);
  }

  void end(bool told) {
    awaited_.reset();
    timer_.cancel();
    for (const auto& done : round_) done(told);
    begin();
  }

  const channel::Journal& journal_;
  LogPages& pages_;
  Loop& control_;
  std::vector<Done> round_;  ///< came before the question that is on its way
  std::vector<Done> next_;
  std::optional<std::uint64_t> awaited_;  ///< a position
  Registration timer_;
  const Registration on_events_;
};

/// The node's side of a transport that keeps one log for all nodes (Guarantees::log). Publishes go into that log, the
/// journal follows it, and streams read from it what has left the journal. Owned by the node, which has one only with
/// such a transport. What EventLog has may be called on any thread; the rest happens on the control thread.
class OrderedLog final : public api::EventLog {
 public:
  struct Parts {
    channel::Journal& journal;
    Bus& bus;
    Loop& control;  ///< the control thread's
    Logger& log;
    Metrics& metrics;
    std::function<void()> current;  ///< the newest events are here, so the node may serve. Called once. [control]
  };

  explicit OrderedLog(Parts parts)
      : parts_(std::move(parts)),
        appends_(parts_.bus, parts_.control, parts_.metrics),
        pages_(parts_.journal.names(), parts_.bus, parts_.control, parts_.metrics),
        catch_ups_(parts_.journal, pages_, parts_.bus, parts_.control),
        subscription_(parts_.bus.subscribe<LogChanged>([this](const LogChanged& message) { take(message); })) {}

  void append(std::vector<channel::Submission> submissions, Done done) override {
    appends_.append(std::move(submissions), std::move(done));
  }
  void beforeLast(std::vector<std::string> channels, std::size_t count,
                  std::function<void(std::uint64_t position)> done) override {
    pages_.beforeLast(std::move(channels), count, parts_.journal.head(), std::move(done));
  }
  void reaches(std::uint64_t position, std::function<void(bool reaches)> done) override {
    pages_.reaches(position, std::move(done));
  }
  void recall(std::string channel, bool hurried, std::function<void(bool told)> done) override {
    pages_.recall(channel, parts_.journal.head(), hurried, [this, channel, done](const LogPages::Recalled* found) {
      if (found != nullptr) parts_.journal.recall(channel, *found, base::microseconds(parts_.control.now()));
      done(found != nullptr);
    });
  }
  void catchUp(std::function<void(bool told)> done) override {
    parts_.control.post([this, done = std::move(done)] { catch_ups_.add(done); });
  }

  [[nodiscard]] LogAppends& appends() { return appends_; }
  [[nodiscard]] stream::OlderEvents& pages() { return pages_; }
  /// False while the journal is filled for the first time. [control]
  [[nodiscard]] bool isCurrent() const { return current_; }

 private:
  void take(const LogChanged& message) {
    if (message.state == LogChanged::State::Entered) {
      parts_.log.write(Level::Info, "log-entered", "events are numbered by the transport's log",
                       {{"log", std::string(text(message.log))}, {"after", std::to_string(message.after)}});
      return parts_.journal.follow(message.log, message.after, base::microseconds(parts_.control.now()));
    }
    if (!std::exchange(current_, true)) parts_.current();
  }

  const Parts parts_;
  LogAppends appends_;
  LogPages pages_;
  CatchUps catch_ups_;
  bool current_ = false;
  Registration subscription_;
};

namespace {

channel::EntryRef ownEvent(const presence::Move& move) {
  const auto channel = std::string(kPresenceOf) + move.client.channel;
  const auto data = api::moveText(move.client);
  // A kind that nodes of older versions are not sent: they would list its channel.
  channel::Draft draft;
  draft.kind = EventKind::Several;
  draft.channel = channel;
  draft.event = move.here ? "client-joined" : "client-left";
  draft.data = data;
  return channel::Entry::make(draft);
}

channel::EntryRef eventOf(const presence::Move& move, const api::Node& node) {
  if (move.client.about.empty()) return ownEvent(move);
  const auto* protocol = node.protocols.find(move.client.channel);
  const auto told = protocol == nullptr ? std::nullopt : protocol->plugin->told(move.client, move.here);
  if (!told || told->channels.empty()) return {};
  return api::makeEntry(
      {.channels = told->channels, .event = told->event, .data = told->data, .restricted = told->restricted});
}

/// Publishes joins and leaves as events of this node. `node` has the journal and the protocols. [control]
void publishMoves(const std::vector<presence::Move>& moves, const api::Node& node, const Loop& control) {
  std::vector<channel::Submission> events;
  std::vector<presence::Move> told;
  for (const auto& move : moves) {
    auto entry = eventOf(move, node);
    if (!entry) continue;
    events.push_back({.entry = std::move(entry)});
    told.push_back(move);
  }
  if (events.empty()) return;
  if (node.log_outside == nullptr) return void(node.journal->append(events, base::microseconds(control.now())));
  node.log_outside->append(std::move(events), [told = std::move(told), &node](const auto& outcomes) {
    std::vector<presence::Move> lost;
    for (std::size_t i = 0; i < told.size(); ++i) {
      const auto& problem = outcomes[i].problem;
      if (problem && problem->code != Code::TooLarge) lost.push_back(told[i]);
    }
    if (!lost.empty()) node.presence->tellAgain(std::move(lost));
  });
}

// How a node is put together: what each part gets of the others. A callback may reach a part that is built later, as it
// is called only once the node has been started.

bool keepChannels(const std::vector<Protocol*>& protocols) {
  return std::ranges::any_of(protocols, [](Protocol* each) { return each->withChannels() != nullptr; });
}

std::string hostName() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

NodeInfo infoOf(const config::Values& values, const std::string& version) {
  NodeInfo info;
  info.name = values.has("node.name") ? values.string("node.name") : hostName();
  info.tag = base::randomTag();
  info.version = version;
  info.cluster_secret = values.string("cluster.secret");
  info.guarded = !PublicAccess::of(values).everywhere();
  info.http_tls = values.has("tls.certificate");
  return info;
}

}  // namespace

Node::Node(Parts parts)
    : parts_(std::move(parts)),
      log_(parts_.logs.logger("kernel")),
      bus_log_(parts_.logs.logger("bus")),
      warnings_(std::make_shared<WarningBoard>()),
      info_(infoOf(parts_.values, parts_.version)),
      bus_(control_.loop(), parts_.metrics, *bus_log_,
           [this](std::string_view owner, std::string_view what) { onBusFailure(owner, what); }),
      ports_(parts_.values, parts_.metrics),
      replica_(replicaParts()),
      presence_(presenceParts()),
      api_(apiParts()),
      workers_(control_.loop(), api_.shared().pages.limit() + api_.shared().admin_pages.limit(), parts_.metrics),
      loops_({parts_.values, control_.loop(), replica_.journal(), api_.clients(), api_.shared(), api_.log(),
              parts_.metrics, [this] { replica_.appends().notify(); }}),
      readiness_(readinessParts()),
      status_(statusParts()),
      drain_(drainParts(), Drain::Settings::from(parts_.values)),
      reload_(reloadParts()) {
  parts_.logs.watch(
      [board = warnings_](std::string_view id, std::string_view text) { board->note(id, text, Clock::now()); });
  parts_.metrics.gauge("sse_node_build_info", "1, with the version", {{"version", info_.version}}).set(1);
}

Replica::Parts Node::replicaParts() {
  return {.values = parts_.values,
          .node = info_,
          .bus = bus_,
          .control = control_.loop(),
          .logs = parts_.logs,
          .metrics = parts_.metrics,
          .wake = [this](unsigned loop) { loops_.wake(loop); },
          .count = [this](NodeCounts& counts) { count(counts); },
          .starting = [this] { return api_.shared().state.load() == api::NodeState::Starting; },
          .settled = [this] { becomeReady(); }};
}

void Node::count(NodeCounts& counts) {
  counts.subscribers = static_cast<std::uint64_t>(std::max<std::int64_t>(loops_.streams().subscribers.value(), 0));
  counts.published = api_.counters().published.value();
  counts.delivered = loops_.streams().delivered.value();
}

presence::Presence::Parts Node::presenceParts() {
  const auto groups = std::make_shared<const ChannelGroups>(parts_.values);
  return {.own = info_.tag,
          .bus = bus_,
          .control = control_.loop(),
          .metrics = parts_.metrics,
          .channels = parts_.values.list("presence.channels"),
          .most_told = static_cast<std::size_t>(parts_.values.integer("presence.events")),
          .tell = [this](const auto& moves) { publishMoves(moves, api_.shared(), control_.loop()); },
          .groups = groups->withPresence(),
          .in_groups = [groups](std::string_view channel) { return groups->tellsPresence(channel); }};
}

NodeApi::Parts Node::apiParts() {
  return {.values = parts_.values,
          .node = info_,
          .journal = replica_.journal(),
          .others = replica_.others(),
          .peer_counts = replica_.cluster().peerCounts(),
          .presence = presence_,
          .plugins = parts_.plugins,
          .control = control_.loop(),
          .logs = parts_.logs,
          .metrics = parts_.metrics,
          .offload = [this](std::function<void()> work) { workers_.runForPage(std::move(work)); },
          .status = [this] { return status_.json(); },
          .not_ready = [this] { return readiness_.reason(); }};
}

ReadinessCheck::Parts Node::readinessParts() {
  const auto ask = [this] {
    auto readiness = parts_.plugins.readiness();
    return readiness.ready ? replica_.cluster().readiness() : readiness;
  };
  return {.ask = ask,
          .state = api_.shared().state,
          .node = info_,
          .loop = control_.loop(),
          .log = *log_,
          .warnings = *warnings_,
          .metrics = parts_.metrics,
          .patience = parts_.values.duration("cluster.start_timeout")};
}

StatusReport::Parts Node::statusParts() {
  return {.node = info_,
          .warnings = *warnings_,
          .cluster = [this] { return replica_.cluster().view(); },
          .not_ready = [this] { return api_.shared().notReady(); },
          .published = api_.counters().published,
          .delivered = loops_.streams().delivered,
          .metrics = parts_.metrics,
          .log = [this]() -> std::optional<Identity> {
            const auto& journal = replica_.journal();
            if (journal.names().base() == 0) return std::nullopt;
            return journal.names().nameOf(journal.head());
          }};
}

Drain::Parts Node::drainParts() {
  return {.bus = bus_,
          .loop = control_.loop(),
          .log = *log_,
          .plugins = parts_.plugins,
          .readiness = readiness_,
          .appends = replica_.appends(),
          .state = api_.shared().state,
          .acknowledged = api_.shared().acknowledged,
          .cluster = [this] { return replica_.cluster().view(); },
          .streams = loops_.streams().subscribers,
          .http = drainOfHttp()};
}

Drain::Http Node::drainOfHttp() {
  const auto reopen = [this] {
    if (!ports_.openHttp(loops_.size())) return false;
    ports_.listen(loops_);
    return true;
  };
  const auto end_streams = [this](std::function<void()> done) {
    const auto ended = [this, done = std::move(done)] {
      presence_.flush();  // so that the peers get the last leaves before this node is gone
      done();
    };
    loops_.drain([this](std::uint64_t position) { replica_.announceEnding(position); }, ended);
  };
  // Publishes that the log of a transport has yet to take are answered in a later turn.
  const auto end_turns = [this](std::function<void()> done) {
    if (!ordered_log_) return loops_.afterTurns(std::move(done));
    loops_.afterTurns([this, done = std::move(done)] {
      ordered_log_->appends().whenSettled(parts_.values.duration("drain.flush"),
                                          [this, done] { loops_.afterTurns(done); });
    });
  };
  return {.close_port = [this] { loops_.onEach([](NodeLoop& each) { each.server.closeListeners(); }); },
          .reopen_port = reopen,
          .end_streams = end_streams,
          .end_turns = end_turns};
}

Reload::Parts Node::reloadParts() {
  return {.started = parts_.values,
          .plugins = parts_.plugins,
          .make_host = [this](const std::string& owner) { return makeHost(owner); },
          .ports = ports_,
          .apply = [this](const auto& values, const auto& tls) { apply(values, tls); },
          .loop = control_.loop(),
          .log = *log_,
          .warnings = *warnings_,
          .metrics = parts_.metrics};
}

std::unique_ptr<Host> Node::makeHost(const std::string& owner) {
  const auto offload = [this](std::function<void()> work, std::function<void()> done) {
    return workers_.runForPlugin(std::move(work), std::move(done));
  };
  const auto present = [this](std::string_view beginning, std::size_t most) {
    const auto& journal = replica_.journal();
    auto last = channel::identityText(journal.names().nameOf(journal.head()));
    return PresentClients{presence_.roster().below(beginning, most), std::move(last)};
  };
  const auto failed = [this, owner](std::string_view what) { parts_.plugins.fail(owner, what); };
  PluginHost::Parts parts{bus_.forOwner(owner),
                          parts_.logs.logger(owner),
                          control_.loop(),
                          parts_.metrics,
                          replica_.journal(),
                          info_,
                          present,
                          offload,
                          failed};
  if (owner.starts_with(ownerOf(Kind::Input, ""))) {
    parts.publish = [this, owner](const Publication& event, std::string_view key, Host::Published done) {
      inputs_->publish(owner, event, key, std::move(done));
    };
  }
  return std::make_unique<PluginHost>(std::move(parts));
}

void Node::onBusFailure(std::string_view owner, std::string_view what) {
  if (owner != "bus") return parts_.plugins.fail(owner, what);
  replica_.reportDropped();
}

namespace {

constexpr Duration kTick{250};

Result<void> outcomeOf(const PluginSet::Problems& problems) {
  if (problems.empty()) return {};
  return invalid(base::joined(problems, "\n"));
}

}  // namespace

Node::~Node() {
  stop();
  parts_.logs.watch(nullptr);
}

Result<void> Node::start() {
  if (auto differ = ports_.differ(); !differ) return differ;
  auto tls = ports_.readTls(parts_.values);
  if (!tls) return tls.error();
  if (*tls) loops_.setTls(*tls);
  if (auto opened = ports_.open(loops_.size()); !opened) return opened;
  info_.http_port = ports_.http();
  claimName();
  control_.start();
  loops_.start();
  if (auto started = startPlugins(); !started) {
    stop();
    return started;
  }
  ports_.listen(loops_);
  log_->write(
      Level::Info, "listening", "listening",
      {{"http_port", std::to_string(info_.http_port)}, {"node", info_.name}, {"tag", std::string(text(info_.tag))}});
  warnIfOpen();
  tellAdvice(parts_.values, *log_);
  warnings_->started();
  control_.run([this] {
    bus_.publish(NodeStateChanged{NodeStateChanged::State::Starting});
    replica_.cluster().start(ordered_log_ == nullptr);
    tick();
  });
  return {};
}

void Node::stop() {
  if (!control_.running()) return;
  control_.run([this] {
    presence_.end();
    presence_.watch(nullptr);
    hook_.reset();
    exchange_.reset();
    parts_.plugins.stop();
    subscriptions_.clear();
    drain_.cancel();
    ticker_.cancel();
  });
  loops_.stop();
  api_.shared().refusals.tell(api_.log(), Clock::now(), true);
  control_.stop();
  left_behind_ = !workers_.stop();
  if (left_behind_) {
    log_->write(Level::Warning, "workers-left",
                "calls of plugins block, of names of hosts as a rule; ending without them");
  }
}

Result<void> Node::check() {
  auto problems = configurePlugins();
  parts_.plugins.stop();
  for (auto& problem : ports_.problems()) problems.push_back(std::move(problem));
  tellAdvice(parts_.values, *log_, problems.empty());
  return outcomeOf(problems);
}

/// A name that is configured stays. The host's name goes to the first node on the host, and others add their ports.
void Node::claimName() {
  if (name_claim_.take(info_.name) || parts_.values.has("node.name")) return;
  info_.name += "-" + std::to_string(info_.http_port);
  name_claim_.take(info_.name);
  replica_.cluster().rename(info_.name);
}

PluginSet::Problems Node::configurePlugins() {
  auto problems = parts_.plugins.configure([this](const std::string& owner) { return makeHost(owner); },
                                           pluginSettings(parts_.values));
  if (const auto made = makeHook(); !made) problems.push_back(made.error().text);
  if (!problems.empty()) return problems;
  for (const auto& each : adviceOnTransport(parts_.values, parts_.plugins.guarantees())) {
    log_->write(each.level, each.id, each.text);
  }
  const auto protocols = parts_.plugins.protocols();
  const bool needed = std::ranges::any_of(protocols, [](const Protocol* each) { return each->claim().presence; });
  asking_for_presence_ = askingForPresence(parts_.values, needed);
  if (auto problem = whyNoPresence(parts_.values, parts_.plugins.guarantees(), asking_for_presence_);
      !problem.empty()) {
    problems.push_back(std::move(problem));
  }
  if (keepChannels(protocols)) {
    if (auto problem = whyNoEdits(parts_.values, parts_.plugins.guarantees()); !problem.empty())
      problems.push_back(std::move(problem));
    const auto limit = adviceOnKeeping(parts_.values, parts_.plugins.guarantees());
    log_->write(limit.level, limit.id, limit.text);
  }
  if (!parts_.plugins.guarantees().one_node) return problems;
  if (auto problem = whyNotAlone(parts_.values); !problem.empty()) problems.push_back(std::move(problem));
  return problems;
}

Result<void> Node::makeHook() {
  const auto& values = parts_.values;
  if (!values.has("presence.hook.url")) return {};
  hook_host_ = makeHost("presence");
  auto hook = presence::Hook::create(
      *hook_host_, presence_,
      {values.string("presence.hook.url"), values.string("presence.hook.key"), values.string("presence.hook.secret"),
       values.string("presence.hook.ca_file"), values.duration("presence.hook.timeout"),
       static_cast<std::size_t>(values.integer("presence.events"))});
  if (!hook) return hook.error();
  hook_ = std::move(*hook);
  presence_.watch(hook_.get());
  return {};
}

Result<void> Node::startPlugins() {
  Result<void> outcome;
  control_.run([&] {
    subscriptions_ = wireBus(bus_, {control_.loop(), *warnings_, api_.shared(), loops_});
    outcome = outcomeOf(configurePlugins());
    if (!outcome) return;
    api_.usePlugins();
    if (parts_.plugins.guarantees().log) useLog();
    if (!parts_.values.list("input").empty()) {
      inputs_ = std::make_unique<InputEvents>(InputEvents::Parts{api_.shared(), replica_.appends(), bus_,
                                                                 control_.loop(), parts_.values.size("limits.body")});
    }
    outcome = parts_.plugins.start();
    if (!asking_for_presence_.empty() && bus_.wanted(NoticeSent::kTopic)) {
      exchange_ = std::make_unique<presence::Exchange>(
          presence::Exchange::Parts{info_.tag, bus_, control_.loop(), presence_, *log_, [this] { becomeReady(); }});
    }
  });
  return outcome;
}

void Node::useLog() {
  ordered_log_ = std::make_unique<OrderedLog>(
      OrderedLog::Parts{replica_.journal(), bus_, control_.loop(), *log_, parts_.metrics, [this] { becomeReady(); }});
  api_.shared().log_outside = ordered_log_.get();
  loops_.onEach([this](NodeLoop& each) { each.streamer.useOlderEvents(ordered_log_->pages()); });
}

/// Without a secret every host that reaches the port may take part as a node. Transports refuse that where clients need
/// credentials.
void Node::warnIfOpen() {
  if (!info_.cluster_secret.empty() || info_.guarded) return;
  const auto address = publicAddress(parts_.values.string("http.address"));
  if (!address) return;
  log_->write(Level::Warning, "cluster-open",
              "reachable at a public address without a cluster.secret: any host may take part as a node",
              {{"address", *address}});
  warnings_->tell({"cluster-open", "at a public address without cluster.secret", *address, true}, Clock::now());
}

void Node::tick() {
  ticker_ = control_.loop().after(kTick, [this] { tick(); });
  replica_.sweep();
  replica_.endLost(ordered_log_.get());
  if (!ordered_log_ && keepChannels(parts_.plugins.protocols())) notePeers();
  ports_.countConnections();
  api_.shared().refusals.tell(api_.log(), control_.loop().now());
  readiness_.run();
  status_.setPlugins(parts_.plugins.status());
}

/// Without a log, two nodes would each take an Edit behind the same one.
void Node::notePeers() {
  const auto view = replica_.cluster().view();
  const auto peer = std::ranges::find_if(view->nodes, [](const cluster::NodeView& node) {
    return node.link != LinkChanged::State::Self && node.state != Member::State::Left &&
           node.state != Member::State::Dead;
  });
  const bool alone = peer == view->nodes.end();
  if (!api_.shared().alone.exchange(alone) || alone) return;
  log_->write(Level::Error, "protocol-needs-order",
              "another node has appeared, so the channels of protocol plugins take no changes; for a cluster use "
              "transport nats or redis",
              {{"peer", peer->name}, {"address", peer->address}});
}

void Node::becomeReady() {
  if (!replica_.cluster().isSettled() || (ordered_log_ && !ordered_log_->isCurrent())) return;
  if (exchange_ && !exchange_->isSettled()) return;
  auto expected = api::NodeState::Starting;
  if (!api_.shared().state.compare_exchange_strong(expected, api::NodeState::Ready)) return;
  bus_.publish(NodeStateChanged{NodeStateChanged::State::Ready});
  readiness_.run();
}

void Node::drain(std::function<void()> gone) {
  control_.loop().post([this, gone = std::move(gone)]() mutable { drain_.begin(std::move(gone)); });
}

void Node::reload(config::Values values) {
  const auto next = std::make_shared<const config::Values>(std::move(values));
  control_.loop().post([this, next] { reload_.take(next); });
}

void Node::refuseReload(std::vector<std::string> problems) {
  control_.loop().post([this, problems = std::move(problems)] { reload_.refuse(problems); });
}

void Node::apply(const config::Values& values, const std::shared_ptr<const net::TlsContext>& tls) {
  drain_.setSettings(Drain::Settings::from(values));
  parts_.logs.setLevel(observe::levelOf(values.string("log.level")));
  replica_.setLimits(values);
  api_.setPublishRate(values);
  loops_.setStreams(values);
  if (tls) loops_.setTls(tls);
  status_.noteReload();
}

}  // namespace sse::kernel
