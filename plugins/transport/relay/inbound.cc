#include "transport/relay/inbound.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sse/presence_part.h"
#include "transport/relay/proof.h"

namespace sse::relay {
namespace {

constexpr Duration kKeepaliveTolerance{1'000};  ///< an idle peer's keepalive may be this late without counting as lag
constexpr Duration kWarningLag{1'000};
constexpr Duration kLagWarningDelay{15'000};  ///< the lag must last this long to cause a warning
constexpr const char* kLagWarning = "node-lags";

}  // namespace

Inbound::Inbound(Hub& hub, Owner& owner, std::unique_ptr<Stream> stream, std::uint64_t version)
    : hub_(hub),
      owner_(owner),
      version_(version),
      since_(hub.host.loop().now()),
      link_(hub.host.loop(), hub.counters, *this, std::move(stream)) {}

void Inbound::start(std::string_view received) {
  ours_ = hub_.hello(version_);
  introduce(ours_);
  link_.start(received);
  link_.say(ours_);
}

void Inbound::onFrame(Frame frame, const std::shared_ptr<const void>& storage) {
  if (const auto* refusal = std::get_if<Refuse>(&frame)) {
    if (!accepted_) end_ = End::Refused;
    if (accepted_ && refusal->reason == kLeaving) end_ = End::Left;
    return link_.fail((accepted_ ? "the peer closed the link: " : "the peer rejected the link: ") + refusal->reason);
  }
  if (auto* hello = std::get_if<Hello>(&frame); hello != nullptr && !accepted_) return greeted(std::move(*hello));
  if (!accepted_ || !take(frame, storage)) link_.failUnexpected();
}

void Inbound::greeted(Hello hello) {
  if (const auto refusal = hub_.refusalOf(hello, version_); !refusal.empty()) return refuse(refusal);
  if (ours_.secret) {
    const auto& secret = hub_.host.node().cluster_secret;
    if (!hello.proof || !proves(*hello.proof, Side::Acceptor, secret, ours_, hello)) {
      return refuse(hello.secret ? kOtherSecret : kOneSecret);
    }
    link_.say(Proof{proofOf(Side::Dialer, secret, ours_, hello)});
    if (!link_.open()) return;
  }
  theirs_ = std::move(hello);
  link_.peer_reads_runs = theirs_.runs;
  older_by_ = hub_.olderBy(theirs_.age);
  accepted_ = true;
  values_.wanted = ours_.values && theirs_.values;
  link_.trust(kOfSender);
  if (hub_.draining()) announceStop();
  if (!link_.open()) return;
  if (values_.wanted) extendStartup();
  owner_.onGreeted();
}

void Inbound::refuse(const std::string& reason) {
  end_ = End::Distrusted;
  link_.say(Refuse{reason});
  link_.fail("rejected: " + reason);
}

void Inbound::want(const Want& want) {
  asking_ = want.scope;
  sendWant(want);
}

void Inbound::wantValues() {
  values_.running = true;
  values_.asked_at = hub_.host.loop().now();
  link_.say(hub_.host.journal().values()->query(values_.after));
}

void Inbound::mergeValues(const ValuePage& page) {
  if (!hub_.host.journal().values()->merge(page)) {
    const std::string text =
        "this node was disconnected for longer than removals are retained, so it may still have values that were "
        "removed; restart it";
    hub_.host.log().write(Level::Error, "values-differ", text, {{"peer", theirs_.name}});
    hub_.host.bus().publish(Warned{"values-differ", text, "", true});
  }
  extendStartup();
  values_.after = page.next;
  if (page.more) return wantValues();
  values_.running = false;
  // A stopping peer waits for this last page to be acknowledged. Only the next request does that, so send one now.
  if (std::exchange(values_.urgent, false)) wantValues();
  if (!std::exchange(values_.has_ended, true)) owner_.onCaught(Scope::Own, {});
}

/// Publishes an empty PeerEvents to signal that the sync is making progress. A starting node delays its readiness for
/// as long as such messages arrive.
void Inbound::extendStartup() {
  if (hub_.starting()) hub_.host.bus().publish(PeerEvents{theirs_.name, {}, {}, true});
}

void Inbound::announceStop() {
  if (values_.wanted && theirs_.handover) link_.say(Stopping{});
}

void Inbound::onPeerStopping() {
  values_.urgent = true;
  if (caught_ && !values_.running) wantValues();
}

/// Handles a frame after the handshake. Returns false if the frame is unexpected.
bool Inbound::take(Frame& frame, const std::shared_ptr<const void>& storage) {
  if (auto* checkpoint = std::get_if<CheckpointFrame>(&frame)) {
    lag_.onCheckpoint();
    takeCheckpoint(std::move(checkpoint->checkpoint));
  } else if (auto* told = std::get_if<Counts>(&frame)) {
    takeCounts(std::move(*told));
  } else if (auto* lookup = std::get_if<Lookup>(&frame)) {
    hub_.host.bus().publish(LookupArrived{std::move(lookup->text)});
  } else if (auto* present = std::get_if<Present>(&frame)) {
    takePresence(std::move(*present));
  } else if (const auto* page = std::get_if<ValuePage>(&frame); page != nullptr && values_.running) {
    mergeValues(*page);
  } else if (std::holds_alternative<Stopping>(frame) && values_.wanted) {
    onPeerStopping();
  } else {
    return ((asking_ || caught_) && takeAnswer(frame, storage)) || hub_.take(link_, frame);
  }
  return true;
}

void Inbound::takeCounts(Counts counts) {
  if (counts.ticket == ReceiveLag::kProbeTicket) return lag_.endProbe(hub_.host.loop().now());
  hub_.host.bus().publish(PeerCounted{counts.ticket, theirs_.tag, std::move(counts.counts)});
}

void Inbound::takePresence(Present present) {
  auto& change = present.change;
  // A full presence list (`whole`) replaces all of the peer's clients, but may span several frames. Collect them until
  // the last frame, the only one with a nonzero `ticket`, so that the node never sees a partial list.
  if (present.ticket == 0 && (change.whole || partial_list_)) {
    hub_.host.bus().publish(PeerPresencePart{theirs_.tag, change.whole, change.here});
    // The node may be shutting down because the list does not fit into its memory.
    if (hub_.draining()) {
      partial_list_.emplace();
      return;
    }
  }
  if (partial_list_ && !change.whole) {
    std::ranges::move(change.here, std::back_inserter(partial_list_->here));
    std::ranges::move(change.gone, std::back_inserter(partial_list_->gone));
    change = std::move(*partial_list_);
  }
  partial_list_.reset();
  if (change.whole && present.ticket == 0) {
    partial_list_ = std::move(change);
    return;
  }
  hub_.host.bus().publish(PeerPresence{theirs_.tag, std::move(change)});
  // Acknowledge only after the bus has delivered the change, because the peer then resumes clients that expect to be
  // listed on this node.
  if (present.ticket != 0) link_.sendBehindBus(Taken{present.ticket});
}

bool Inbound::takeAnswer(Frame& frame, const std::shared_ptr<const void>& storage) {
  if (auto* events = std::get_if<Events>(&frame)) {
    hub_.counters.events_received.add(events->events.size());
    // The response to a Want contains history, whose age says nothing about the link.
    if (!asking_ && !events->events.empty()) lag_.onEvent(events->events.back().age_ms);
    confirm(events->next, events->events.size());
    handOver({.peer = {}, .batch = {std::move(events->events), storage}, .hole = {}});
  } else if (auto* lost = std::get_if<Lost>(&frame)) {
    handOver({.peer = {}, .batch = {}, .hole = {}, .losses = std::move(lost->losses)});
  } else if (const auto* caught = std::get_if<Caught>(&frame); caught != nullptr && (asking_ || !caught->answers)) {
    takeCaught(*caught);
  } else {
    return false;
  }
  return true;
}

void Inbound::handOver(PeerEvents message) {
  if (!hub_.first_sync) hub_.counters.holes.add(message.losses.size() + (message.hole ? 1 : 0));
  message.peer = theirs_.name;
  message.fill = asking_.has_value();
  hub_.host.bus().publish(std::move(message));
}

void Inbound::confirm(std::uint64_t position, std::uint64_t events) { handed_ = {position, handed_.count + events}; }

void Inbound::takeCheckpoint(Checkpoint checkpoint) {
  if (checkpoint.node == theirs_.tag && checkpoint.position >= held_.position) {
    held_ = checkpoint;
    std::ranges::sort(held_.highest);
  }
  const auto position = checkpoint.position;
  hub_.host.bus().publish(CheckpointReceived{std::move(checkpoint), position});
}

void Inbound::takeCaught(const Caught& caught) {
  hub_.host.bus().publish(PeerCaught{caught.reached});
  if (!caught.answers) return;
  if (!std::exchange(caught_, true)) held_first_ = held_.highest;
  owner_.onCaught(*std::exchange(asking_, std::nullopt), caught.reached);
}

void Inbound::onReadTurn() {
  // Acknowledge only after the bus has delivered the events, because a publisher that waits for this Ack may send its
  // next request to this node.
  if (std::exchange(acked_, handed_.count) != handed_.count) link_.sendBehindBus(handed_);
}

void Inbound::count(const PeerCountsWanted& asked) {
  if (!theirs_.released.counts) return hub_.host.bus().publish(PeerCounted{asked.ticket, theirs_.tag, std::nullopt});
  link_.say(Count{asked.ticket, asked.channels});
}

void Inbound::tick(Clock::time_point now) {
  if (!link_.open()) return;
  if (!accepted_) {
    if (now - since_ > hub_.timeout) link_.fail("the handshake timed out");
  } else if (now - link_.heard() > kSilentAfter) {
    link_.fail(kSilent);
  } else if (caught_ && theirs_.released.counts && lag_.beginProbe(now)) {
    link_.say(Count{ReceiveLag::kProbeTicket, {}});
  } else if (now - link_.said() >= kPingAfter && link_.pending() == 0) {
    link_.say(Ping{});
  }
  if (accepted_ && link_.open()) warnOfLag(now);
}

Duration Inbound::lag(Clock::time_point now) const {
  return lag_.at(now, link_.heard() + kPingAfter + kKeepaliveTolerance);
}

void Inbound::warnOfLag(Clock::time_point now) {
  if (lag(now) < kWarningLag) return endLagWarning();
  if (next_lag_warning_ && now < *next_lag_warning_) return;
  if (next_lag_warning_) {
    has_warned_of_lag_ = true;
    hub_.host.bus().publish(Warned{kLagWarning,
                                   "this node is more than a second behind a peer, so its subscribers receive events "
                                   "late; check the network and the CPU of both nodes",
                                   theirs_.name});
  }
  next_lag_warning_ = now + kLagWarningDelay;
}

void Inbound::endLagWarning() {
  if (std::exchange(has_warned_of_lag_, false)) hub_.host.bus().publish(WarningEnded{kLagWarning, theirs_.name});
  next_lag_warning_.reset();
}

void Inbound::close() {
  link_.close();
  hub_.forget(link_);
  endLagWarning();
  if (std::exchange(asking_, std::nullopt)) hub_.host.bus().publish(PeerCaught{});
}

void Inbound::onClosed(const std::string& reason) {
  close();
  const bool certificate = reason.find("certificate is not accepted") != std::string::npos;
  owner_.onClosed(end_, certificate ? reason + "; see relay.ca_file and relay.server_name" : reason);
}

}  // namespace sse::relay
