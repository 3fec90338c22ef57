#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sse/messages.h"
#include "transport/relay/hub.h"
#include "transport/relay/link.h"

namespace sse::relay {

/// An inbound link: this node has connected to a peer, and gets its events.
///
/// It greets the peer and then waits until Syncs says what to ask for. What comes goes to the bus in its order, and is
/// confirmed after each read. Owned by a Member, one for each connection; lives on the control thread.
class Inbound : public LinkOwner {
 public:
  /// Why a link has ended.
  enum class End : std::uint8_t {
    Broken,
    Left,        ///< the peer is about to stop
    Refused,     ///< the peer does not accept this node
    Distrusted,  ///< this node does not accept the peer
  };
  /// Its functions must not destroy the link.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// The peer is accepted.
    virtual void onGreeted() = 0;
    /// The peer has answered the Want for `scope`, and has sent everything up to `reached`.
    virtual void onCaught(Scope scope, const std::vector<Identity>& reached) = 0;
    /// The last call.
    virtual void onClosed(End end, const std::string& reason) = 0;
  };
  /// A pass reads the peer's table of current values from where the last one has ended.
  struct ValuePass {
    bool wanted = false;  ///< both nodes have such a table
    bool running = false;
    bool has_ended = false;  ///< one pass has, on this link
    bool urgent = false;     ///< the peer is stopping, and waits for a pass and its acknowledgment
    std::uint64_t after = 0;
    Clock::time_point asked_at = {};
  };

  Inbound(Hub& hub, Owner& owner, std::unique_ptr<Stream> stream, std::uint64_t version = kVersion);

  /// Greets the peer. `received`: bytes that came behind the upgrade.
  void start(std::string_view received);
  /// Asks for events. Only when the peer is accepted, and not while `asking`.
  void want(const Want& want);
  /// Begins a pass. The first one ends with Owner::onCaught.
  void wantValues();
  /// Notifies the peer that this node is stopping, if the peer understands that.
  void announceStop();
  /// Asks the peer what it counts.
  void count(const PeerCountsWanted& asked);
  /// Looks at the clock.
  void tick(Clock::time_point now);
  /// Ends without telling the owner.
  void close();

  [[nodiscard]] Link& link() { return link_; }
  /// The scope of the Want that is not answered yet.
  [[nodiscard]] std::optional<Scope> asking() const { return asking_; }
  /// A Want has been answered: the peer's own events come as they happen.
  [[nodiscard]] bool caught() const { return caught_; }
  /// False if this link takes only one Want.
  [[nodiscard]] bool takesMoreWants() const { return version_ != kReleasedVersion; }
  [[nodiscard]] const ValuePass& valuePass() const { return values_; }
  [[nodiscard]] const Hello& peer() const { return theirs_; }
  /// How much older than this process the peer is, if it has said so.
  [[nodiscard]] std::optional<Duration> olderBy() const { return older_by_; }
  /// The peer's version vector in its newest checkpoint, sorted by epoch.
  [[nodiscard]] const std::vector<Identity>& held() const { return held_.highest; }
  /// The same as it was when the first Want was answered.
  [[nodiscard]] const std::vector<Identity>& heldFirst() const { return held_first_; }

 protected:
  /// Changes the Hello before it is sent.
  virtual void introduce(Hello& /*ours*/) {}
  virtual void sendWant(const Want& want) { link_.say(want); }
  /// Takes a frame that answers a Want. False if it is none.
  virtual bool takeAnswer(Frame& frame, const std::shared_ptr<const void>& storage);

  /// Gives events and lost ranges to the node.
  void handOver(PeerEvents message);
  /// The next Ack confirms `events` more, and the peer's own events up to `position`.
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
  std::optional<PresenceChange> partial_list_;  // the parts of a whole list, until its last part arrives
  Ack handed_;
  std::uint64_t acked_ = 0;  // events
};

}  // namespace sse::relay
