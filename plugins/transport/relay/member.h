#pragma once

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "sse/messages.h"
#include "sse/standing_warnings.h"
#include "transport/relay/dial.h"
#include "transport/relay/hub.h"
#include "transport/relay/inbound.h"
#include "transport/relay/original/poster.h"

namespace sse::relay {

/// One node that discovery knows. It is dialed for as long as it is a member, with back-off.
///
/// Who answers decides what follows:
/// - a node of ours gets an Inbound link: by sse-relay/2, or by sse-relay/1 if it does not know that
/// - an original node gets a Poster
/// - this node itself, or a process that is linked under another address, gets nothing, and is asked again every 10 s
///
/// It has at most one connection. Owned by Peers, one for each PeerAdded; lives on the control thread.
class Member final : private Inbound::Owner, private PosterOwner {
 public:
  enum class State : std::uint8_t {
    Idle,      ///< waits for the next try
    Dialing,   ///< connecting and greeting
    Up,        ///< has an inbound link
    Alias,     ///< another member leads to the same process
    Self,      ///< leads back to this node
    Original,  ///< an original node; its poster may be without a connection
  };
  /// What the member is known to be, whether it can be reached now or not.
  enum class Kind : std::uint8_t { Unknown, Ours, Original };

  /// Its functions must not destroy the member.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// True if another member has a link to the process `tag`.
    [[nodiscard]] virtual bool isLinked(const Tag& tag) const = 0;
    /// The member has a new inbound link, which waits for its Want.
    virtual void onUp(Member& member) = 0;
    /// As Inbound::Owner::onCaught.
    virtual void onCaught(Scope scope, const std::vector<Identity>& reached) = 0;
    /// A try has failed, or the link has ended.
    virtual void onDown(Member& member) = 0;
    /// A member has another name, address or kind than before.
    virtual void onChanged() = 0;
    /// An original node has taken events.
    virtual void onAcknowledged() = 0;
    /// This node, all members and all peers.
    virtual const NodeNames& names() = 0;
  };

  /// What is known of the peer's link in the other direction. Kept by Progress.
  struct Reading {
    bool now = false;                    ///< it reads this node
    Clock::time_point stopped = {};      ///< when it stopped, or when the inbound link came without it
    std::optional<std::uint64_t> taken;  ///< up to where it had this node's events when it stopped
    bool left = false;                   ///< it has said that it leaves, and is not back

    void set(bool reads, Clock::time_point time) {
      now = reads;
      if (!reads) stopped = time;
    }
  };

  Member(Hub& hub, Owner& owner, PeerAdded peer);

  /// Dials now. [Idle, Alias or Self]
  void dial() { dialFor(Purpose::Ask, kVersion); }
  /// Looks at the clock.
  void tick(Clock::time_point now);
  /// Discovery has another name for the member.
  void rename(const std::string& name);
  /// Tells the cluster that everything has arrived which the peer had.
  void markSynced();
  /// Tells the cluster how far an original node is behind.
  void reportLag();
  /// Stops reading and dialing. With `goodbye` it tells the peer that this node leaves, and goes on posting to an
  /// original node.
  void close(bool goodbye);

  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] Kind kind() const { return kind_; }
  /// Null unless the state is Up.
  [[nodiscard]] Inbound* inbound() const { return state_ == State::Up ? inbound_.get() : nullptr; }
  /// Null unless the member was found to be an original node.
  [[nodiscard]] Poster* poster() const { return poster_.get(); }
  /// As the peer calls itself, or else as discovery does, or else its key.
  [[nodiscard]] std::string name() const;
  /// As canonicalAddress gives it; empty before the name is resolved.
  [[nodiscard]] const std::string& numeric() const { return numeric_; }
  /// What the peer said of itself on the last connection.
  [[nodiscard]] const Hello& peer() const { return theirs_; }
  /// When the connection was made.
  [[nodiscard]] Clock::time_point since() const { return since_; }
  /// Up to where the peer has this node's events, if it has stopped reading them without leaving.
  [[nodiscard]] std::optional<std::uint64_t> taken() const {
    return reading.now || reading.left ? std::nullopt : reading.taken;
  }
  /// True if the peer does not read this node, and is expected to connect soon: for kSilentAfter.
  [[nodiscard]] bool awaited(Clock::time_point now) const {
    return state_ == State::Up && !reading.now && now - reading.stopped < kSilentAfter;
  }

  Reading reading;

 private:
  // Inbound::Owner
  void onGreeted() override;
  void onCaught(Scope scope, const std::vector<Identity>& reached) override;
  void onClosed(Inbound::End end, const std::string& reason) override;
  // PosterOwner
  const NodeNames& names() override { return owner_.names(); }
  void onProgress() override { owner_.onAcknowledged(); }
  void onAnswered() override { backoff_ = kBackoffLeast; }
  void onEnded(End end, const std::string& reason) override;
  void onWork() override;

  void dialFor(Purpose purpose, std::uint64_t version);
  void dialed(Result<Dialed> result, std::uint64_t version);
  void foundOriginal(Dialed dialed);
  void broken(const std::string& reason, bool refused);
  void warnBroken(const std::string& reason, bool refused);
  void checkUnread(Clock::time_point now);
  void retryLater(bool refused);
  void report(LinkChanged::State state, const std::string& reason = {});
  void reportValueCopy();
  [[nodiscard]] bool spare() const { return state_ == State::Alias || state_ == State::Self; }

  Hub& hub_;
  Owner& owner_;
  PeerAdded peer_;
  State state_ = State::Idle;
  Kind kind_ = Kind::Unknown;
  std::string numeric_;
  std::unique_ptr<Dial> dial_;
  std::unique_ptr<Inbound> inbound_;  // a closed one stays until the next dial: it may be the caller
  std::unique_ptr<Poster> poster_;
  std::uint64_t post_after_;  // where a poster begins
  Registration retry_;
  Duration backoff_ = kBackoffLeast;
  Clock::time_point since_;
  bool by_tls_ = false;
  bool was_up_ = false;
  bool synced_ = false;
  bool closed_ = false;
  bool unread_ = false;
  bool copying_values_ = false;       // as published last
  const char* trouble_ = "";          // id of the log line that told why there is no link
  StandingWarnings warnings_;         // of a missing link
  StandingWarnings unread_warnings_;  // of a peer that does not read this node
  Hello theirs_;
  std::optional<Duration> older_by_;
  std::optional<LinkChanged> reported_;
  std::minstd_rand random_;
};

}  // namespace sse::relay
