// Links between all nodes, as the relay has them: each sends its own events, and those of processes that are gone.
#include <algorithm>
#include <deque>

#include "channel/position.h"
#include "simulator/transport.h"

namespace sse::simulator {
namespace {

class Relay final : public Transport {
 public:
  explicit Relay(const Parts& parts) : parts_(parts) {}

  void join(std::size_t index) override {
    Node& node = *parts_.nodes[index];
    peers_[index] = {};
    for (auto& peer : peers_) peer.links[index] = {};
    node.registrations.push_back(node.bus.subscribe<CheckpointWanted>(
        [this, index](const CheckpointWanted& message) { peers_[index].questions.push_back(message); }));
    const auto source = (index + 1 + parts_.rng.below(2)) % peers_.size();
    if (parts_.nodes[source] && linked(index, source)) sync(source, index);
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (i == index || !parts_.nodes[i] || !linked(index, i)) continue;
      while (send(i, index, SIZE_MAX)) {
      }
      send(index, i, 1);
    }
    report();
  }

  bool deliver() override {
    Rng& rng = parts_.rng;
    const auto to = rng.below(peers_.size());
    const auto from = (to + 1 + rng.below(2)) % peers_.size();
    const auto what = rng.below(10);
    if (what == 0) return answer(to);
    if (!linked(from, to)) return false;
    if (what == 1) {
      const auto checkpoint = parts_.nodes[from]->journal.checkpoint();
      parts_.nodes[to]->receive(CheckpointReceived{checkpoint, checkpoint.position});
      report();
      return true;
    }
    const bool sent = send(from, to, 1 + rng.below(2));
    if (sent) report();
    return sent;
  }

  void onAppended(std::size_t index) override {
    auto& journal = parts_.nodes[index]->journal;
    const auto read = journal.read(peers_[index].noted, Scope::Own, SIZE_MAX / 16, SIZE_MAX);
    peers_[index].noted = read.next;
    for (const auto& event : read.batch.events) parts_.checker.noteMade(*channel::Entry::make(event), event.id);
  }

  void heal() override {
    for (bool moved = true; moved;) {
      moved = false;
      for (std::size_t to = 0; to < peers_.size(); ++to) {
        for (std::size_t from = 0; from < peers_.size(); ++from) moved = (from != to && send(from, to, 4)) || moved;
        moved = answer(to) || moved;
      }
      report();
    }
  }

 private:
  struct Link {
    std::uint64_t losses_after = 0;
    bool caught = false;
  };
  struct Peer {
    channel::VersionVector handed = {};  ///< to the node; its journal may still hold some of it back
    std::array<Link, std::tuple_size_v<Nodes>> links = {};
    std::deque<CheckpointWanted> questions = {};
    std::uint64_t noted = 0;  ///< the checker knows its own events up to here
    std::optional<std::uint64_t> acknowledged = {};
    std::vector<Identity> held = {};
  };

  [[nodiscard]] bool linked(std::size_t a, std::size_t b) const {
    return !parts_.nodes[a]->cut && !parts_.nodes[b]->cut;
  }
  [[nodiscard]] Tag tagOf(std::size_t index) const { return parts_.nodes[index]->journal.tag(); }

  /// Of a living third node, `to` wants nothing from `from`, unless it copies `everything`.
  [[nodiscard]] Lacking lackingOf(std::size_t from, std::size_t to, bool everything) const {
    channel::VersionVector have = peers_[to].handed;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (i != from && parts_.nodes[i] && (i == to || !everything)) have.raise({tagOf(i), UINT64_MAX});
    }
    Lacking lacking{Scope::All, 0, peers_[to].links[from].losses_after, have.list()};
    std::ranges::sort(lacking.have);
    return lacking;
  }

  bool send(std::size_t from, std::size_t to, std::size_t most, bool everything = false) {
    auto& journal = parts_.nodes[from]->journal;
    Peer& peer = peers_[to];
    Link& link = peer.links[from];
    const Lacking lacking = lackingOf(from, to, everything);
    auto read = journal.readFor(lacking, SIZE_MAX / 16, SIZE_MAX);
    link.losses_after = read.losses_next;
    auto& events = read.batch.events;
    const bool all = events.size() <= most;
    if (!all) events.resize(most);
    for (const auto& event : events) peer.handed.raise(event.id);
    bool moved = !events.empty() || !read.losses.empty();
    for (const auto& loss : read.losses) {
      parts_.rng.trace("  node ", to, " lacks ", loss.channel, " up to ", channel::identityText(loss.upto));
    }
    for (const auto& event : events) parts_.rng.trace("  node ", to, " gets ", channel::identityText(event.id));
    // Events of other processes come only in answer to a Want, and that ends with Caught.
    const auto is_handed_on = [&](const EventView& event) { return event.id.origin != tagOf(from); };
    if (!read.losses.empty() || std::ranges::any_of(events, is_handed_on)) link.caught = false;
    if (moved) parts_.nodes[to]->receive(PeerEvents{"", read.batch, {}, false, read.losses});
    // A posted event that overtakes the Begin is missing from the run on this node, so a gap is correct.
    const auto state = parts_.nodes[to]->journal.runs().state(kRun);
    if (state.plain && !state.run.begun()) parts_.checker.expects_no_gap = false;
    if (!all) return true;
    PeerCaught caught;
    bool raised = false;
    for (const auto& id : journal.versions()) {
      if (highestOf(lacking.have, id.origin) == UINT64_MAX) continue;
      caught.reached.push_back(id);
      raised = peer.handed.raise(id) || raised;
    }
    if (std::exchange(link.caught, true) && !raised) return moved;
    parts_.nodes[to]->receive(std::move(caught));
    return true;
  }

  void sync(std::size_t source, std::size_t index) {
    parts_.rng.trace("  node ", index, " copies from ", source);
    send(source, index, SIZE_MAX, true);
    parts_.nodes[source]->journal.eachCheckpoint(
        [&](const Checkpoint& each) { parts_.nodes[index]->bus.publish(CheckpointReceived{each, each.position}); });
    parts_.nodes[index]->loop.run();
  }

  bool answer(std::size_t index) {
    auto& questions = peers_[index].questions;
    if (questions.empty()) return false;
    const auto [process, position] = questions.front();
    questions.pop_front();
    std::optional<Checkpoint> best;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      const auto found =
          i != index && linked(i, index) ? parts_.nodes[i]->journal.checkpointOf(process, position) : best;
      if (found && (!best || found->position > best->position)) best = found;
    }
    if (best) {
      parts_.nodes[index]->receive(CheckpointReceived{*best, position});
    } else {
      parts_.nodes[index]->receive(CheckpointUnknown{process, position});
    }
    return true;
  }

  /// Tells each node what all its linked peers have.
  void report() {
    for (std::size_t index = 0; index < peers_.size() && parts_.nodes[index]; ++index) {
      Node& node = *parts_.nodes[index];
      auto held = node.journal.versions();
      for (std::size_t i = 0; i < peers_.size(); ++i) {
        if (i == index || !parts_.nodes[i] || !linked(i, index)) continue;
        for (auto& id : held) {
          if (id.origin != tagOf(i)) id.number = std::min(id.number, peers_[i].handed.numberOf(id.origin));
        }
      }
      const auto acknowledged = highestOf(held, tagOf(index));
      node.journal.fed(acknowledged, acknowledged);
      Peer& peer = peers_[index];
      if (!peer.acknowledged || acknowledged > *peer.acknowledged) {
        peer.acknowledged = acknowledged;
        node.receive(PeersAcknowledged{acknowledged});
      }
      if (held != peer.held) node.receive(PeersHold{peer.held = held});
    }
  }

  const Parts parts_;
  std::array<Peer, std::tuple_size_v<Nodes>> peers_;
};

}  // namespace

std::unique_ptr<Transport> makeRelay(const Transport::Parts& parts) { return std::make_unique<Relay>(parts); }

}  // namespace sse::simulator
