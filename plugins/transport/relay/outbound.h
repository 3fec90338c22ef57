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

/// An outbound link: a peer has connected to this node, and is sent its events.
///
/// It checks the peer's greeting, then writes what its Feed gives, a batch at a time, and checkpoints in between. A
/// slow peer only has an old cursor. Owned by Peers; lives on the control thread.
class Outbound final : private LinkOwner {
 public:
  /// Its functions must not destroy the link.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// The peer has asked for events.
    virtual void onFeeding(Outbound& link) = 0;
    /// The peer has confirmed events, or has everything.
    virtual void onAcknowledged() = 0;
    /// The peer has confirmed which clients this node has.
    virtual void onPresenceTaken() = 0;
    /// The peer has requested current values.
    virtual void onValuesRequested() = 0;
    /// The last call.
    virtual void onClosed(Outbound& link) = 0;
  };

  Outbound(Hub& hub, Owner& owner, Upgraded upgraded);

  /// Writes what the peer lacks, as far as there is room.
  void pump();
  /// Looks at the clock. Sends `checkpoint` if the journal has grown, or a sign of life.
  void tick(Clock::time_point now, const Checkpoint& checkpoint);
  /// Sends a checkpoint of this node, behind what is queued.
  void tell(const Checkpoint& checkpoint);
  /// Sends which clients of this node came or went.
  void tell(std::uint64_t ticket, const PresenceChange& change);
  /// Sends the text if it is for this peer, unless the peer cannot read it or is far behind.
  void tell(const LookupSent& lookup);
  /// Asks the peer to copy the current values now, because this node accepts no more publishes.
  void beginHandover();
  /// Sends a checkpoint, and that the node leaves. The peer closes then.
  void leave();
  /// Says why, and closes.
  void end(const std::string& reason);

  /// The peer has not proved yet that it is a node.
  [[nodiscard]] bool unproven() const { return state_ == State::Greeting || state_ == State::Proving; }
  [[nodiscard]] bool up() const { return state_ == State::Linked || feeding(); }
  [[nodiscard]] bool feeding() const { return state_ == State::Feeding; }
  [[nodiscard]] bool closed() const { return state_ == State::Closed; }
  /// The peer had asked for events, whatever became of the link.
  [[nodiscard]] bool wasFed() const { return was_fed_; }
  /// The peer has said that it leaves.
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
  /// The state of this link, for the cluster.
  [[nodiscard]] LinkChanged report() const;

  /// Up to here the journal was read for the peer.
  [[nodiscard]] std::uint64_t cursor() const { return feed_->cursor(); }
  /// The peer has this node's own events up to here.
  [[nodiscard]] std::uint64_t acknowledged() const { return sent_ == acked_ ? cursor() : acked_position_; }
  /// Entries that the peer does not have yet. Exact for those on their way, an upper bound for the others.
  [[nodiscard]] std::uint64_t lag() const;
  /// Everything that this node has is written.
  [[nodiscard]] bool written() const;
  /// True once: when the peer has everything for the first time.
  [[nodiscard]] bool hasCaughtUp() { return !caught_up_ && (caught_up_ = !feed_->answering() && lag() == 0); }
  /// Up to which ticket the peer knows the clients of this node; none: it has nothing to learn.
  [[nodiscard]] std::optional<std::uint64_t> knownPresence() const {
    return up() && presence_taken_ < presence_told_ ? std::optional(presence_taken_) : std::nullopt;
  }

 private:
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

  std::uint64_t sent_ = 0;            // events
  std::uint64_t acked_ = 0;           // of them
  std::uint64_t acked_position_ = 0;  // where the last of those stands
  std::uint64_t checkpoint_at_ = 0;   // position of the last checkpoint that `tick` has sent
  std::uint64_t presence_told_ = 0;   // tickets
  std::uint64_t presence_taken_ = 0;
};

}  // namespace sse::relay
