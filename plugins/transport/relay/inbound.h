#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sse/messages.h"
#include "transport/relay/hub.h"
#include "transport/relay/link.h"
#include "transport/relay/receive_lag.h"

namespace sse::relay {

/// An inbound link: this node has connected to a peer, and receives its events.
///
/// After the handshake, the link waits until Syncs decides what to request. A request for events is a *Want* frame;
/// WIRE.md describes all frames. Received events are published on the bus in order, and acknowledged after each read.
/// Owned by a Member, one for each connection; lives on the control thread.
class Inbound : public LinkOwner {
 public:
  /// Why a link has ended.
  enum class End : std::uint8_t {
    Broken,
    Left,        ///< the peer is about to stop
    Refused,     ///< the peer does not accept this node
    Distrusted,  ///< this node does not accept the peer
  };
  /// These callbacks must not destroy the link.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// The handshake has succeeded.
    virtual void onGreeted() = 0;
    /// The peer has completed its response to the Want for `scope`, and has sent everything up to `reached`.
    virtual void onCaught(Scope scope, const std::vector<Identity>& reached) = 0;
    /// The link has closed. No callback follows this one.
    virtual void onClosed(End end, const std::string& reason) = 0;
  };
  /// A *pass* reads the peer's table of current values, starting where the previous pass ended.
  struct ValuePass {
    bool wanted = false;  ///< both nodes have such a table
    bool running = false;
    bool has_ended = false;  ///< at least one pass has completed on this link
    bool urgent = false;     ///< the peer is stopping, and waits for a pass and its acknowledgment
    std::uint64_t after = 0;
    Clock::time_point asked_at = {};
  };

  Inbound(Hub& hub, Owner& owner, std::unique_ptr<Stream> stream, std::uint64_t version = kVersion);

  /// Starts the handshake. `received` holds the bytes that were already read after the HTTP upgrade.
  void start(std::string_view received);
  /// Requests events. The handshake must have succeeded, and no other Want may be outstanding (see `asking`).
  void want(const Want& want);
  /// Starts a ValuePass. When the first pass completes, Owner::onCaught is called.
  void wantValues();
  /// Notifies the peer that this node is stopping, if the peer understands that.
  void announceStop();
  /// Requests the peer's statistics, including some channels' subscriber counts. The result is published as
  /// PeerCounted.
  void count(const PeerCountsWanted& asked);
  /// Checks the timeouts, measures the lag, and sends a ping if the link is idle.
  void tick(Clock::time_point now);
  /// Closes the link without notifying the owner.
  void close();

  [[nodiscard]] Link& link() { return link_; }
  /// How late the peer's events reach this node.
  [[nodiscard]] Duration lag(Clock::time_point now) const;
  /// The scope of the outstanding Want, if there is one.
  [[nodiscard]] std::optional<Scope> asking() const { return asking_; }
  /// Whether a Want has completed, after which the peer sends its own events as they are published.
  [[nodiscard]] bool caught() const { return caught_; }
  /// Returns false for sse-relay/1, which allows only one Want per connection.
  [[nodiscard]] bool takesMoreWants() const { return version_ != kReleasedVersion; }
  [[nodiscard]] const ValuePass& valuePass() const { return values_; }
  [[nodiscard]] const Hello& peer() const { return theirs_; }
  /// How much longer the peer's process has been running than this one, if the peer has reported its uptime.
  [[nodiscard]] std::optional<Duration> olderBy() const { return older_by_; }
  /// The peer's version vector in its newest checkpoint, sorted by epoch.
  [[nodiscard]] const std::vector<Identity>& held() const { return held_.highest; }
  /// The value of `held` when the first Want completed.
  [[nodiscard]] const std::vector<Identity>& heldFirst() const { return held_first_; }

 protected:
  /// Lets a subclass change this node's handshake frame before it is sent.
  virtual void introduce(Hello& /*ours*/) {}
  virtual void sendWant(const Want& want) { link_.say(want); }
  /// Handles a frame of the response to a Want. Returns false for any other frame.
  virtual bool takeAnswer(Frame& frame, const std::shared_ptr<const void>& storage);

  /// Publishes events and lost ranges on the node's bus.
  void handOver(PeerEvents message);
  /// Makes the next Ack cover `events` more events, and the peer's own events up to `position`.
  void confirm(std::uint64_t position, std::uint64_t events);
  void takeCheckpoint(Checkpoint checkpoint);
  void takeCaught(const Caught& caught);

  Hub& hub_;

 private:
  void onFrame(Frame frame, const std::shared_ptr<const void>& storage) override;
  void onReadTurn() override;
  void onClosed(const std::string& reason) override;

  bool take(Frame& frame, const std::shared_ptr<const void>& storage);
  void takePresence(Present present);
  void mergeValues(const ValuePage& page);
  void onPeerStopping();
  void extendStartup();
  void takeCounts(Counts counts);
  void warnOfLag(Clock::time_point now);
  void endLagWarning();
  void greeted(Hello hello);
  void refuse(const std::string& reason);

  Owner& owner_;
  const std::uint64_t version_;
  const Clock::time_point since_;
  Link link_;
  End end_ = End::Broken;
  bool accepted_ = false;
  bool caught_ = false;
  std::optional<Scope> asking_;
  Hello ours_;
  Hello theirs_;
  std::optional<Duration> older_by_;
  Checkpoint held_;
  std::vector<Identity> held_first_;
  ValuePass values_;
  ReceiveLag lag_;
  std::optional<Clock::time_point> next_lag_warning_;  // set while the link lags
  bool has_warned_of_lag_ = false;
  std::optional<PresenceChange> partial_list_;  // collects a full presence list until its last frame arrives
  Ack handed_;
  std::uint64_t acked_ = 0;  // the event count in the last Ack
};

}  // namespace sse::relay
