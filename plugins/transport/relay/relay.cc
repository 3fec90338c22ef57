#include "transport/relay/relay.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <poll.h>
#include <string>
#include <utility>
#include <vector>

#include "sse/config.h"
#include "sse/messages.h"
#include "sse/transport.h"
#include "transport/relay/address.h"
#include "transport/relay/handover.h"
#include "transport/relay/hub.h"
#include "transport/relay/links.h"
#include "transport/relay/member.h"
#include "transport/relay/outbound.h"
#include "transport/relay/progress.h"
#include "transport/relay/proof.h"
#include "transport/relay/syncs.h"

namespace sse::relay {
namespace {

constexpr Duration kTick{250};
constexpr Duration kFlushFor{500};
constexpr int kWaitMs = 20;
constexpr std::ptrdiff_t kMaxOutbound = 1024;
constexpr std::ptrdiff_t kMaxUnproven = 64;  // beside them; the oldest gives way

Result<PeerTls> tlsOf(const Settings& settings, Host& host) {
  auto tls = PeerTls::from(settings, host);
  if (!tls.ok()) return tls;
  if (!tls->client_names.empty() && !host.node().http_tls) {
    return Error{Code::InvalidArgument,
                 "relay.client_names: requires tls.certificate and tls.client_ca, because peers present certificates "
                 "only to a TLS port; set them, or remove relay.client_names"};
  }
  if (tls->only() && !settings.list("relay.original_nodes").empty()) {
    return Error{Code::InvalidArgument,
                 "relay.original_nodes: davidsbond/sse-cluster nodes do not support TLS, but this node connects to "
                 "peers only with TLS; remove the option, or set relay.tls to prefer or off"};
  }
  return tls;
}

}  // namespace

/// Keeps this node linked with its peers. It makes a Member for each node that discovery knows, and an Outbound for
/// each connection that comes.
///
/// What happens on one link says something about the others. Example: a peer connects to this node. Then it is back, so
/// its member is dialed at once, however long earlier tries had failed.
///
/// Holds no events: the journals of both sides are the queues. Owned by the relay; lives on the control thread.
class Peers final : private Member::Owner, private Outbound::Owner {
 public:
  /// Subscribes to the bus, and begins to tick.
  explicit Peers(Hub& hub);

  /// Takes a connection that has asked for the relay.
  void accept(Upgraded upgraded);
  /// Sends each peer what is left, and a checkpoint.
  void drain();
  /// Says goodbye. Blocks for up to half a second, so that peers and original nodes can take what is left.
  void stop();

 private:
  // Member::Owner
  [[nodiscard]] bool isLinked(const Tag& tag) const override;
  void onUp(Member& member) override;
  void onCaught(Scope scope, const std::vector<Identity>& reached) override;
  void onDown(Member& member) override;
  void onChanged() override;
  const NodeNames& names() override;
  // Outbound::Owner
  void onFeeding(Outbound& link) override;
  void onAcknowledged() override { progress_.tellAcknowledged(); }
  void onPresenceTaken() override { progress_.tellPresenceHeld(); }
  void onValuesRequested() override { handover_.update(); }
  void onClosed(Outbound& link) override;

  template <typename Message, typename Handler>
  void on(Handler handler) {
    subscriptions_.push_back(hub_.host.bus().subscribe<Message>(std::move(handler)));
  }
  void added(const PeerAdded& peer);
  void removed(const PeerRemoved& peer);
  void changeState(NodeStateChanged::State state);
  void askPeers(const CheckpointWanted& wanted);
  void followJournal();
  void appended();
  void tick();
  void unlinked(const Tag& tag);
  void doubt(const Tag& peer);
  void dialBack(const Outbound& link);
  void leaveReplaced();
  void countLinks();
  bool flushOnce();
  void waitFor(short what) const;

  Hub& hub_;
  Links links_;
  Syncs syncs_;
  Progress progress_;
  Handover handover_;
  std::optional<NodeNames> names_;      // until a member changes
  std::vector<std::string> originals_;  // as published
  std::vector<Registration> subscriptions_;
  Registration appends_;
  Registration ticker_;
  Registration sweep_;
};

Peers::Peers(Hub& hub) : hub_(hub), syncs_(hub, links_), progress_(hub, links_), handover_(hub, links_, progress_) {
  on<PeerAdded>([this](const PeerAdded& peer) { added(peer); });
  on<PeerRemoved>([this](const PeerRemoved& peer) { removed(peer); });
  on<NodeStateChanged>([this](const NodeStateChanged& changed) { changeState(changed.state); });
  on<CheckpointWanted>([this](const CheckpointWanted& wanted) { askPeers(wanted); });
  on<PresenceChanged>([this](const PresenceChanged& message) { progress_.sendPresence(message); });
  on<PeerCountsWanted>([this](const PeerCountsWanted& asked) {
    for (const auto& [key, member] : links_.members) {
      if (member->inbound() != nullptr) member->inbound()->count(asked);
    }
  });
  on<LookupSent>([this](const LookupSent& lookup) {
    for (const auto& link : links_.outbound) link->tell(lookup);
  });
  on<StreamsEnding>([this](const StreamsEnding& ending) {
    for (const auto& link : links_.outbound) link->tell(ending.checkpoint);
  });
  followJournal();
  ticker_ = hub_.host.loop().after(kTick, [this] { tick(); });
}

// The node.

void Peers::changeState(NodeStateChanged::State state) {
  const bool was_draining = hub_.draining();
  hub_.state = state;
  if (!hub_.draining()) return;
  for (const auto& [key, member] : links_.members) {
    if (!was_draining && member->inbound() != nullptr) member->inbound()->announceStop();
  }
  if (state == NodeStateChanged::State::Leaving) {
    drain();
    for (const auto& link : links_.outbound) link->beginHandover();
  }
  handover_.update();
  progress_.tellAcknowledged();
  progress_.tellMissing();
}

/// Asks for EventsAppended only while somebody waits for it. Each one wakes the control thread, which the subscribers
/// of a lone node would pay for.
void Peers::followJournal() {
  const auto posts = [](const auto& entry) { return entry.second->poster() != nullptr; };
  const bool needed = !hub_.stopping && (!links_.outbound.empty() || std::ranges::any_of(links_.members, posts) ||
                                         hub_.host.bus().wanted(PeersAcknowledged::kTopic));
  if (needed == appends_.active()) return;
  appends_.cancel();
  if (!needed) return;
  appends_ = hub_.host.bus().subscribe<EventsAppended>([this](const EventsAppended& message) {
    progress_.published(message.head);
    appended();
  });
  appended();
}

void Peers::appended() {
  for (const auto& link : links_.outbound) link->pump();
  for (const auto& [key, member] : links_.members) {
    if (member->poster() != nullptr) member->poster()->pump();
  }
  progress_.tellAcknowledged();
  progress_.tellFed();
}

void Peers::tick() {
  ticker_ = hub_.host.loop().after(kTick, [this] { tick(); });
  const auto now = hub_.host.loop().now();
  hub_.last_batch = {};  // the ages in it get wrong
  for (const auto& [key, member] : links_.members) member->tick(now);
  if (!links_.outbound.empty()) {
    const auto checkpoint = hub_.host.journal().checkpoint();
    for (const auto& link : links_.outbound) link->tick(now, checkpoint);
  }
  Duration lag{};
  for (const auto* member : links_.up()) lag = std::max(lag, member->inbound()->lag(now));
  hub_.counters.receive_lag_ms.set(lag.count());
  hub_.tick(now);
  syncs_.look();
  countLinks();
  followJournal();
  progress_.tick(now);
  handover_.update();
}

/// Asks on one link to each peer. If there is one to `wanted.node`, only there: no other node knows the exact answer.
void Peers::askPeers(const CheckpointWanted& wanted) {
  std::map<Tag, Link*> links;
  for (const auto* member : links_.up()) links.emplace(member->peer().tag, &member->inbound()->link());
  for (const auto& link : links_.outbound) {
    if (link->feeding()) links.emplace(link->peer().tag, &link->link());
  }
  const bool itself = links.contains(wanted.node);
  std::vector<Link*> asked;
  for (const auto& [tag, link] : links) {
    if (!itself || tag == wanted.node) asked.push_back(link);
  }
  hub_.ask(wanted, asked);
}

void Peers::countLinks() {
  const auto outbound = std::ranges::count_if(links_.outbound, [](const auto& link) { return link->up(); });
  hub_.counters.links.set(std::ssize(links_.up()) + outbound);
}

// Members.

void Peers::added(const PeerAdded& peer) {
  auto& member = links_.members[peer.key];
  const bool fresh = !member;
  if (fresh) {
    member = std::make_unique<Member>(hub_, static_cast<Member::Owner&>(*this), peer);
  } else {
    member->rename(peer.name);
  }
  onChanged();
  if (fresh) member->dial();
}

void Peers::removed(const PeerRemoved& peer) {
  const auto found = links_.members.extract(peer.key);
  if (!found) return;
  Member& member = *found.mapped();
  progress_.removed(member);
  member.close(false);
  onChanged();
  unlinked(member.peer().tag);
}

bool Peers::isLinked(const Tag& tag) const {
  return std::ranges::any_of(links_.up(), [&tag](const Member* member) { return member->peer().tag == tag; });
}

void Peers::onUp(Member& member) {
  member.reading.set(links_.feeds(member.peer().tag), hub_.host.loop().now());
  progress_.tellHeld();
  syncs_.look();
}

void Peers::onCaught(Scope scope, const std::vector<Identity>& reached) {
  syncs_.caught(scope, reached);
  syncs_.look();
}

void Peers::onDown(Member& member) {
  if (member.reading.left) progress_.left(member.peer().tag);
  unlinked(member.peer().tag);
  progress_.tellAcknowledged();
}

/// The inbound link to the process `tag` is gone. Another address of it may still work.
void Peers::unlinked(const Tag& tag) {
  for (const auto& [key, member] : links_.members) {
    if (member->state() == Member::State::Alias && member->peer().tag == tag) member->dial();
  }
  syncs_.look();
  countLinks();
}

const NodeNames& Peers::names() {
  if (names_) return *names_;
  names_.emplace();
  names_->add(hub_.host.node().name);
  for (const auto& [key, member] : links_.members) names_->add(member->name());
  for (const auto& link : links_.outbound) {
    if (link->up()) names_->add(link->peer().name);
  }
  return *names_;
}

/// A member that has not answered yet may be an original node whose first event is on its way.
void Peers::onChanged() {
  names_.reset();
  followJournal();
  std::vector<std::string> originals;
  for (const auto& [key, member] : links_.members) {
    const auto& address = member->numeric();
    if (address.empty() || member->kind() == Member::Kind::Ours || !hub_.allowsOriginal(address)) continue;
    originals.push_back(address);
  }
  std::ranges::sort(originals);
  originals.erase(std::unique(originals.begin(), originals.end()), originals.end());
  if (originals == originals_) return;
  originals_ = originals;
  hub_.host.bus().publish(OriginalNodes{std::move(originals)});
}

// Outbound links.

void Peers::accept(Upgraded upgraded) {
  auto& all = links_.outbound;
  if (hub_.stopping) return;
  if (std::ranges::count_if(all, [](const auto& link) { return link->up(); }) >= kMaxOutbound) {
    return hub_.refused(upgraded.remote_address, "more than " + std::to_string(kMaxOutbound) + " connections");
  }
  const auto unproven = [](const auto& link) { return link->unproven(); };
  if (std::ranges::count_if(all, unproven) >= kMaxUnproven) {
    // Without a word: if it is a member, it is to dial again soon.
    auto& oldest = (*std::ranges::find_if(all, unproven))->link();
    oldest.fail("closed to make room for a newer connection; at most " + std::to_string(kMaxUnproven) +
                " connections may be waiting for a handshake");
  }
  all.push_back(std::make_unique<Outbound>(hub_, static_cast<Outbound::Owner&>(*this), std::move(upgraded)));
  followJournal();
}

void Peers::onFeeding(Outbound& link) {
  hub_.host.bus().publish(link.report());
  onChanged();
  for (const auto& other : links_.outbound) {
    if (other.get() == &link || !other->up() || other->peer().tag != link.peer().tag) continue;
    other->end("the peer connected anew");
    doubt(link.peer().tag);
  }
  countLinks();
  progress_.feeding(link);
  handover_.update();
  dialBack(link);
  leaveReplaced();
}

void Peers::onClosed(Outbound& link) {
  const auto replaces = [&](const auto& other) { return other->up() && other->peer().tag == link.peer().tag; };
  if (link.wasFed() && std::ranges::none_of(links_.outbound, replaces)) hub_.host.bus().publish(link.report());
  if (link.wasFed()) progress_.lost(link);
  progress_.tellPresenceHeld();
  onChanged();
  countLinks();
  progress_.tellAcknowledged();
  leaveReplaced();
  // It is freed when nothing of it is on the stack.
  sweep_ = hub_.host.loop().after(Duration::zero(), [this] {
    std::erase_if(links_.outbound, [](const auto& each) { return each->closed(); });
    followJournal();
  });
}

/// The peer has lost a connection that seemed to be up here, as when one side gets another address. This node's own
/// connection to it may be dead, too. One that was made a moment ago is the answer to such a doubt.
void Peers::doubt(const Tag& peer) {
  for (const auto& [key, member] : links_.members) {
    const bool old = member->inbound() != nullptr && hub_.host.loop().now() - member->since() >= kPingAfter;
    if (old && member->peer().tag == peer)
      member->inbound()->link().fail("the peer's connection to this node broke, so this one is reopened too");
  }
}

/// The peer is back. Its member may not be dialed for long, as the last tries failed or led to another process.
void Peers::dialBack(const Outbound& link) {
  if (hub_.stopping) return;
  const auto address = canonicalAddress(link.remote());
  for (const auto& [key, member] : links_.members) {
    const bool same = member->numeric() == address || member->name() == link.peer().name;
    const bool other = member->state() == Member::State::Alias && member->peer().tag != link.peer().tag;
    if (same && (other || member->state() == Member::State::Idle)) member->dial();
  }
}

/// The link to a process that died without a word seems to be up for a while. If that process reads this node no
/// longer, and one of its name and address does, it has been replaced. As long as both read, they only share a name.
void Peers::leaveReplaced() {
  for (const auto& entry : links_.members) {
    const Member& member = *entry.second;
    const auto is_it = [&](const auto& link) { return link->up() && link->peer().tag == member.peer().tag; };
    const auto is_heir = [&](const auto& link) {
      return link->feeding() && link->peer().name == member.name() &&
             canonicalAddress(link->remote()) == member.numeric();
    };
    if (hub_.stopping || member.inbound() == nullptr || std::ranges::any_of(links_.outbound, is_it)) continue;
    if (std::ranges::any_of(links_.outbound, is_heir)) {
      member.inbound()->link().fail("the peer was replaced by a new process");
    }
  }
}

// The end.

void Peers::drain() {
  for (const auto& link : links_.outbound) {
    link->pump();
    link->tell(hub_.host.journal().checkpoint());
  }
  for (const auto& [key, member] : links_.members) {
    if (member->poster() != nullptr) member->poster()->pump();
  }
}

/// Writes what can be written now. True once every peer has everything.
bool Peers::flushOnce() {
  bool done = true;
  for (const auto& link : links_.outbound) {
    link->link().flush();
    link->pump();
    done = done && link->written();
  }
  for (const auto& [key, member] : links_.members) {
    auto* poster = member->poster();
    if (poster == nullptr) continue;
    poster->onReady(kReadable | kWritable);
    poster->pump();
    done = done && poster->settled();
  }
  return done;
}

void Peers::waitFor(short what) const {
  std::vector<pollfd> waits;
  for (const auto& link : links_.outbound) {
    if (link->link().open()) waits.push_back({link->link().fd(), what, 0});
  }
  for (const auto& [key, member] : links_.members) {
    const auto* poster = member->poster();
    if (poster == nullptr || !poster->connected()) continue;
    waits.push_back({poster->fd(), static_cast<short>(poster->writing() ? POLLIN | POLLOUT : POLLIN), 0});
  }
  ::poll(waits.data(), waits.size(), kWaitMs);
}

void Peers::stop() {
  handover_.logOutcome();
  hub_.stopping = true;
  ticker_.cancel();
  subscriptions_.clear();
  appends_.cancel();
  for (const auto& [key, member] : links_.members) member->close(true);
  const auto deadline = Clock::now() + kFlushFor;
  while (!flushOnce() && Clock::now() < deadline) waitFor(POLLOUT);
  for (const auto& link : links_.outbound) link->leave();
  // Closing with unread bytes would reset the connection, and lose what the peer has not read. So the peer closes
  // first.
  const auto open = [](const auto& link) { return link->link().open(); };
  while (std::ranges::any_of(links_.outbound, open) && Clock::now() < deadline) {
    waitFor(POLLIN);
    for (const auto& link : links_.outbound) link->link().discardInput();
  }
}

// The plugin.

Relay::Relay() = default;
Relay::~Relay() = default;

Result<void> Relay::configure(Host& host, std::string_view settings_json) {
  host_ = &host;
  const Settings settings(settings_json);
  timeout_ = settings.duration("relay.timeout");
  if (settings.has("relay.port")) port_ = static_cast<std::uint16_t>(settings.integer("relay.port"));
  if (auto good = checkSecrets(host.node().cluster_secret); !good) return good;
  if (auto taken = reload(settings_json); !taken) return taken;
  originals_ = *AllowedOriginals::from(settings, host.node());
  return {};
}

Result<void> Relay::reload(std::string_view settings_json) {
  const Settings settings(settings_json);
  if (const auto good = AllowedOriginals::from(settings, host_->node()); !good.ok()) return good.error();
  auto tls = tlsOf(settings, *host_);
  if (!tls.ok()) return tls.error();
  (hub_ ? hub_->tls : tls_) = std::move(*tls);
  return {};
}

Result<void> Relay::start() {
  hub_ = std::make_unique<Hub>(*host_, timeout_, std::move(tls_), std::move(originals_));
  hub_->relay_port = port_;
  peers_ = std::make_unique<Peers>(*hub_);
  return {};
}

void Relay::accept(Upgraded upgraded) {
  if (peers_) peers_->accept(std::move(upgraded));
}

void Relay::drain() {
  if (peers_) peers_->drain();
}

void Relay::stop() {
  if (peers_) peers_->stop();
  peers_.reset();
}

}  // namespace sse::relay
