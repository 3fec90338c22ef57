#include "transport/relay/outbound.h"

#include <algorithm>
#include <span>
#include <utility>

#include "transport/relay/address.h"
#include "transport/relay/proof.h"
#include "transport/relay/v1/feed.h"

namespace sse::relay {

Outbound::Outbound(Hub& hub, Owner& owner, Upgraded upgraded)
    : hub_(hub),
      owner_(owner),
      version_(upgraded.protocol == protocolOf(kReleasedVersion) ? kReleasedVersion : kVersion),
      remote_(std::move(upgraded.remote_address)),
      certificate_(std::move(upgraded.certificate)),
      since_(hub.host.loop().now()),
      link_(hub.host.loop(), hub.counters, *this, std::move(upgraded.stream)) {
  if (version_ == kReleasedVersion) {
    feed_ = std::make_unique<released::Feed>(hub.host.journal(), hub.counters);
  } else {
    feed_ = std::make_unique<VectorFeed>(hub.host.journal(), hub.counters, hub.last_batch);
  }
  link_.start(upgraded.received);
}

void Outbound::onFrame(Frame frame, const std::shared_ptr<const void>& /*storage*/) {
  if (const auto* refusal = std::get_if<Refuse>(&frame)) {
    left_ = refusal->reason == kLeaving;
    return link_.fail((left_ ? "the peer closed the link: " : "the peer rejected the link: ") + refusal->reason);
  }
  if (auto* hello = std::get_if<Hello>(&frame); hello != nullptr && state_ == State::Greeting) {
    return greeted(std::move(*hello));
  }
  if (const auto* proof = std::get_if<Proof>(&frame); proof != nullptr && state_ == State::Proving) {
    const auto& secret = hub_.host.node().cluster_secret;
    return proves(proof->bytes, Side::Dialer, secret, theirs_, ours_) ? accept() : end(kOtherSecret);
  }
  if (!up() || !take(frame)) link_.failUnexpected();
}

/// Handles a frame after the handshake. Returns false if the frame is unexpected.
bool Outbound::take(const Frame& frame) {
  if (const auto* ack = std::get_if<Ack>(&frame)) {
    acked_ = std::min(ack->count, sent_);
    acked_position_ = ack->position;
    owner_.onAcknowledged();
  } else if (const auto* count = std::get_if<Count>(&frame)) {
    link_.say(Counts{count->ticket, hub_.host.journal().counts(count->channels)});
  } else if (const auto* taken = std::get_if<Taken>(&frame)) {
    presence_taken_ = taken->ticket;
    owner_.onPresenceTaken();
  } else if (const auto* query = std::get_if<ValueQuery>(&frame); query != nullptr && value_feed_) {
    link_.say(value_feed_->respond(*query));
    owner_.onValuesRequested();
  } else if (std::holds_alternative<Stopping>(frame) && value_feed_) {
    peer_stopping_ = true;
  } else if (feed_->want(frame, theirs_)) {
    wanted();
  } else {
    return hub_.take(link_, frame);
  }
  return true;
}

void Outbound::greeted(Hello hello) {
  theirs_ = std::move(hello);
  link_.peer_reads_runs = theirs_.runs;
  auto refusal = hub_.tls.refusalOf(certificate_ ? &*certificate_ : nullptr);
  if (refusal.empty()) refusal = hub_.refusalOf(theirs_, version_);
  if (!refusal.empty()) return end(refusal);
  ours_ = hub_.hello(version_);
  if (version_ == kReleasedVersion) released::answerHello(theirs_, ours_);
  if (ours_.values) value_feed_.emplace(*hub_.host.journal().values());
  older_by_ = hub_.olderBy(theirs_.age);
  if (ours_.secret) {
    if (!theirs_.secret) return end(kOneSecret);
    ours_.proof = proofOf(Side::Acceptor, hub_.host.node().cluster_secret, theirs_, ours_);
  }
  state_ = State::Proving;
  if (!ours_.secret) accept();
  link_.say(ours_);
}

void Outbound::accept() {
  state_ = State::Linked;
  link_.trust(kOfReceiver);
}

void Outbound::wanted() {
  if (was_fed_) return pump();
  state_ = State::Feeding;
  was_fed_ = true;
  acked_position_ = cursor();
  if (!older_by_) older_by_ = hub_.olderBy(theirs_.age);
  hub_.host.log().write(Level::Info, "relay-feed-begun", "a peer has started reading this node's events",
                        {{"peer", theirs_.name}, {"address", remote_}});
  owner_.onFeeding(*this);
  if (hub_.state == NodeStateChanged::State::Leaving) beginHandover();
  pump();
  if (theirs_.released.presence) hub_.host.bus().publish(PresenceWanted{theirs_.tag});
}

void Outbound::pump() {
  if (!feeding()) return;
  acked_position_ = acknowledged();  // keeps that position from falling when the next events are sent
  while (link_.open() && link_.pending() == 0) {
    const auto batch = feed_->next();
    if (!batch) break;
    sent_ += batch->events;
    hub_.counters.events_sent.add(batch->events);
    link_.send(batch->frames);
    link_.flush();
  }
  if (link_.open()) owner_.onAcknowledged();
}

bool Outbound::written() const {
  return !feeding() || (!feed_->answering() && cursor() >= hub_.host.journal().head() && link_.pending() == 0);
}

std::uint64_t Outbound::lag() const {
  if (!feeding()) return 0;
  const auto head = hub_.host.journal().head();
  return (sent_ - acked_) + (head > cursor() ? head - cursor() : 0);
}

LinkChanged Outbound::report() const {
  LinkChanged changed;
  changed.name = theirs_.name;
  changed.address = canonicalAddress(remote_);
  changed.tag = theirs_.tag;
  changed.state = closed() ? LinkChanged::State::Broken : LinkChanged::State::Connected;
  if (closed()) changed.reason = "the peer no longer reads this node's events";
  changed.lag_events = lag();
  changed.older_by = older_by_;
  return changed;
}

void Outbound::tell(const Checkpoint& checkpoint) {
  if (feeding()) link_.say(CheckpointFrame{checkpoint});
}

void Outbound::tell(const LookupSent& lookup) {
  if (!feeding() || !theirs_.lookups || lookup.only.value_or(theirs_.tag) != theirs_.tag) return;
  if (link_.pending() < 16 * LookupSent::kMostBytes) link_.say(Lookup{lookup.text});
}

void Outbound::tell(std::uint64_t ticket, const PresenceChange& change) {
  if (!feeding() || !link_.open() || !theirs_.released.presence) return;
  presence_sent_ = ticket;
  bool whole = change.whole;
  auto here = std::span(change.here);
  auto gone = std::span(change.gone);
  do {
    const auto first = here.first(std::min(here.size(), kMaxPresent));
    const auto last = gone.first(std::min(gone.size(), kMaxPresent));
    here = here.subspan(first.size());
    gone = gone.subspan(last.size());
    link_.send(Present{here.empty() && gone.empty() ? ticket : 0,
                       {std::exchange(whole, false), {first.begin(), first.end()}, {last.begin(), last.end()}}});
  } while (!here.empty() || !gone.empty());
  link_.flush();
}

void Outbound::tick(Clock::time_point now, const Checkpoint& checkpoint) {
  if (!link_.open()) return;
  if (!up()) {
    if (now - since_ > hub_.timeout) link_.fail("the handshake timed out");
    return;
  }
  if (now - link_.heard() > kSilentAfter) return link_.fail(kSilent);
  if (link_.pending() > 0) return;
  // Events of other nodes advance the journal's head without notifying transports, so move the cursor past them here.
  pump();
  if (!link_.open() || link_.pending() > 0) return;
  const bool quiet = now - link_.said() >= kPingAfter;
  if (feeding() && (quiet || checkpoint_at_ != checkpoint.position)) {
    checkpoint_at_ = checkpoint.position;
    tell(checkpoint);
  } else if (quiet) {
    link_.say(Ping{});
  }
}

void Outbound::end(const std::string& reason) {
  link_.say(Refuse{reason});
  link_.fail(reason);
}

void Outbound::beginHandover() {
  if (!feeding() || valueFeed() == nullptr) return;
  value_feed_->beginHandover();
  if (theirs_.handover) link_.say(Stopping{});
}

void Outbound::leave() {
  if (!up()) return link_.close();
  tell(hub_.host.journal().checkpoint());
  link_.say(Refuse{std::string(kLeaving)});
}

void Outbound::onClosed(const std::string& reason) {
  const bool was_up = up();
  state_ = State::Closed;
  if (was_fed_) {
    hub_.host.log().write(Level::Info, "relay-feed-ended", "a peer no longer reads this node's events",
                          {{"peer", theirs_.name}, {"address", remote_}, {"reason", reason}});
  } else if (!was_up) {
    hub_.refused(remote_, reason);
  }
  hub_.forget(link_);
  owner_.onClosed(*this);
}

}  // namespace sse::relay
