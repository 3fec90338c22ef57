#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "transport/relay/inbound.h"
#include "transport/relay/v1/wire.h"

namespace sse::relay::released {

/// An inbound link to a *v1 node*, which uses the protocol sse-relay/1 (see v1/wire.h). It publishes the same bus
/// messages as a link of the current version.
///
/// A v1 node reports its losses after the events, but this node needs them first. The response to a request for the
/// whole history (a Want frame with Scope::All) is therefore buffered until it is complete, and discarded if the link
/// breaks. If the buffer exceeds history.budget, its oldest events become a lost range.
///
/// Among the peer's own events, a Hole frame, which reports a lost range, arrives after the retained events in that
/// range. If the peer crashes between the two, the loss is not reported, just as between two v1 nodes.
///
/// A v1 node does not send the ages of events. Events that it had before the Want may be old history, so their age is
/// marked as unknown, unless the peer started recently and published them itself. Owned by a Member; lives on the
/// control thread.
class Inbound final : public relay::Inbound {
 public:
  Inbound(Hub& hub, Owner& owner, std::unique_ptr<Stream> stream)
      : relay::Inbound(hub, owner, std::move(stream), kReleasedVersion) {}

 private:
  struct Copy {
    std::vector<Identity> have;
    std::deque<std::pair<EventBatch, std::size_t>> batches = {};  ///< each with its size in bytes
    std::vector<Loss> losses = {};
    std::map<Tag, std::uint64_t> lost_anywhere = {};
    std::size_t bytes = 0;
    Ack received = {};
    std::vector<Identity> reached = {};
  };

  void introduce(Hello& ours) override { openHello(ours); }
  void sendWant(const relay::Want& want) override;
  bool takeAnswer(relay::Frame& frame, const std::shared_ptr<const void>& storage) override;

  void takeEvents(Events events, const std::shared_ptr<const void>& storage);
  void takeFloors(Floors floors);
  void takeFilled(Filled filled);
  void loseAnywhere(const Identity& id);

  std::optional<Copy> copy_;
};

/// Decides when to copy everything from a v1 peer again, because it has events that no link delivers. That requires a
/// new connection and transfers the whole history, so the events must have been missing for kSettled, and the interval
/// between copies is at least kApart. Owned by Syncs; lives on the control thread.
class Recopies {
 public:
  static constexpr Duration kSettled{15'000};  ///< long enough for a restarting node to return
  static constexpr Duration kApart{60'000};

  /// `peer` has events that this node lacks, or is null if no peer does. Returns true if its link should reconnect now.
  bool due(const Tag* peer, Clock::time_point now);
  /// Returns true if `due` has chosen `peer`, and then clears that choice.
  bool take(const Tag& peer) { return chosen_ == peer && std::exchange(chosen_, std::nullopt); }

 private:
  std::optional<Clock::time_point> since_;
  std::optional<Clock::time_point> last_;
  std::optional<Tag> chosen_;
};

}  // namespace sse::relay::released
