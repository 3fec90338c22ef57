#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "sse/messages.h"
#include "sse/transport.h"
#include "transport/relay/feed.h"
#include "transport/relay/hub.h"
#include "transport/relay/link.h"
#include "transport/relay/value_feed.h"

namespace sse::relay {

/// An outbound link: a peer has connected to this node, and receives this node's events.
///
/// After the handshake, the link writes the frames from its Feed one batch at a time, with checkpoints in between.
/// Events do not queue up for a slow peer; its cursor just falls behind. Owned by Peers; lives on the control thread.
class Outbound final : private LinkOwner {
 public:
  /// These callbacks must not destroy the link.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// The peer has requested events for the first time on this link.
    virtual void onFeeding(Outbound& link) = 0;
    /// The result of `acknowledged` may have advanced.
    virtual void onAcknowledged() = 0;
    /// The peer has acknowledged a presence update.
    virtual void onPresenceTaken() = 0;
    /// The peer has requested current values.
    virtual void onValuesRequested() = 0;
    /// The link has closed. No callback follows this one.
    virtual void onClosed(Outbound& link) = 0;
  };

  Outbound(Hub& hub, Owner& owner, Upgraded upgraded);

  /// Writes the events that the peer lacks, until the socket is full.
  void pump();
  /// Checks the timeouts. Sends `checkpoint` if the journal has grown, or a keepalive if the link is idle.
  void tick(Clock::time_point now, const Checkpoint& checkpoint);
  /// Sends a checkpoint of this node, after the frames that are already queued.
  void tell(const Checkpoint& checkpoint);
  /// Sends a presence update, which lists the clients that have joined or left this node. `ticket` is the update's
  /// sequence number, which the peer acknowledges.
  void tell(std::uint64_t ticket, const PresenceChange& change);
  /// Sends a lookup (an operator's query to all nodes, or a response to one) if it is addressed to this peer, unless
  /// the peer does not support lookups or is far behind.
  void tell(const LookupSent& lookup);
  /// Asks the peer to copy the current values now, because this node accepts no more publishes.
  void beginHandover();
  /// Sends a checkpoint and announces that this node is leaving. The peer then closes the link.
  void leave();
  /// Sends `reason` to the peer and closes the link.
  void end(const std::string& reason);

  /// Whether the peer has yet to complete the handshake.
  [[nodiscard]] bool unproven() const { return state_ == State::Greeting || state_ == State::Proving; }
  [[nodiscard]] bool up() const { return state_ == State::Linked || feeding(); }
  [[nodiscard]] bool feeding() const { return state_ == State::Feeding; }
  /// Whether the peer has just connected and has not requested events yet. A new node first copies the history from
  /// another peer, and would receive events that are published here in the meantime after newer ones.
  [[nodiscard]] bool isJoining(Clock::time_point now) const {
    return state_ == State::Linked && now - since_ < kMaxJoinWait;
  }
  [[nodiscard]] bool closed() const { return state_ == State::Closed; }
  /// Whether the peer has ever requested events on this link, even if it is closed now.
  [[nodiscard]] bool wasFed() const { return was_fed_; }
  /// Whether the peer has announced that it is leaving.
  [[nodiscard]] bool left() const { return left_; }
  /// The peer has announced that it is stopping, although it still reads.
  [[nodiscard]] bool isPeerStopping() const { return peer_stopping_; }
  /// Null unless both nodes keep current values.
  [[nodiscard]] const ValueFeed* valueFeed() const { return theirs_.values && value_feed_ ? &*value_feed_ : nullptr; }
  /// A number that grows whenever the peer acknowledges events or requests values.
  [[nodiscard]] std::uint64_t steps() const { return acked_ + (value_feed_ ? value_feed_->requests() : 0); }
  [[nodiscard]] const Hello& peer() const { return theirs_; }
  [[nodiscard]] const std::string& remote() const { return remote_; }
  [[nodiscard]] Link& link() { return link_; }
  /// Returns the bus message that describes this link's state.
  [[nodiscard]] LinkChanged report() const;

  /// The position up to which the journal has been read for the peer.
  [[nodiscard]] std::uint64_t cursor() const { return feed_->cursor(); }
  /// The position up to which the peer has this node's own events.
  [[nodiscard]] std::uint64_t acknowledged() const { return sent_ == acked_ ? cursor() : acked_position_; }
  /// The number of entries that the peer lacks. It is exact for entries in flight, and an upper bound for unsent ones.
  [[nodiscard]] std::uint64_t lag() const;
  /// Whether everything that this node has for the peer has been written to the socket.
  [[nodiscard]] bool written() const;
  /// Returns true only once, when the peer has caught up for the first time.
  [[nodiscard]] bool hasCaughtUp() { return !caught_up_ && (caught_up_ = !feed_->answering() && lag() == 0); }
  /// The ticket of the last presence update that the peer has acknowledged, or nothing if no update is outstanding.
  [[nodiscard]] std::optional<std::uint64_t> knownPresence() const {
    return up() && presence_taken_ < presence_sent_ ? std::optional(presence_taken_) : std::nullopt;
  }

 private:
  static constexpr Duration kMaxJoinWait{1000};

  enum class State : std::uint8_t { Greeting, Proving, Linked, Feeding, Closed };

  void onFrame(Frame frame, const std::shared_ptr<const void>& storage) override;
  void onDrained() override { pump(); }
  void onClosed(const std::string& reason) override;

  bool take(const Frame& frame);
  void greeted(Hello hello);
  void accept();
  void wanted();

  Hub& hub_;
  Owner& owner_;
  const std::uint64_t version_;
  const std::string remote_;
  const std::optional<ClientCertificate> certificate_;
  const Clock::time_point since_;
  Link link_;
  std::unique_ptr<Feed> feed_;
  std::optional<ValueFeed> value_feed_;
  State state_ = State::Greeting;
  bool was_fed_ = false;
  bool left_ = false;
  bool peer_stopping_ = false;
  bool caught_up_ = false;
  Hello ours_;
  Hello theirs_;
  std::optional<Duration> older_by_;

  std::uint64_t sent_ = 0;            // number of events sent
  std::uint64_t acked_ = 0;           // number of events acknowledged
  std::uint64_t acked_position_ = 0;  // position of the last acknowledged event
  std::uint64_t checkpoint_at_ = 0;   // position of the last checkpoint that `tick` has sent
  std::uint64_t presence_sent_ = 0;   // ticket of the last presence update sent
  std::uint64_t presence_taken_ = 0;
};

}  // namespace sse::relay
