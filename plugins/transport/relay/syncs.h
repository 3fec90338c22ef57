#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "transport/relay/hub.h"
#include "transport/relay/links.h"
#include "transport/relay/v1/inbound.h"

namespace sse::relay {

/// Decides what this node requests from each peer. Each request, a Want, lists what the node has, to avoid duplicates.
///
/// 1. A new node requests everything from one peer, its *source*, while the other links wait. The history thus arrives
///    in a single order, and old events cannot evict new ones from a full channel.
/// 2. Every other new link requests the peer's own events.
/// 3. If a peer's checkpoint shows events that no link delivers, they are requested from that peer. For example, node z
///    has crashed, this node has `{z: 5}`, and peer a reports `{z: 7}`. This node then requests 6 and 7 from a.
///
/// This node relies on a link only if it has received data on it within the last second. The third rule therefore also
/// works around a network partition that has not broken the connection yet. Owned by Peers; lives on the control
/// thread.
class Syncs {
 public:
  static constexpr Duration kStalledAfter{1'000};
  static constexpr std::size_t kMaxEpochs = 1024;  ///< maximum number of epochs that a node remembers
  static constexpr std::size_t kCrowded = 960;     ///< with this many epochs, the node may have forgotten some

  Syncs(Hub& hub, const Links& links) : hub_(hub), links_(links) {}

  /// Sends the Wants that are due, and reports the links' sync state. Call it whenever a link opens, closes or catches
  /// up, and on each tick.
  void look();
  /// Records that a peer has completed its response to a Want. Call `look` afterward.
  void caught(Scope scope, const std::vector<Identity>& reached);

 private:
  void lookOnce();
  void updateHave();
  void begin(Inbound& link);
  void askForRest(const std::vector<Member*>& up);
  [[nodiscard]] bool isSource(const Inbound& link) const;
  [[nodiscard]] bool knows(const Tag& epoch) const;
  [[nodiscard]] bool lively(Inbound& link) const;
  [[nodiscard]] bool isForgotten(const Inbound& link, const Tag& epoch) const;
  [[nodiscard]] bool lacks(const Inbound& link) const;
  [[nodiscard]] Want restOf(const Inbound& link) const;

  Hub& hub_;
  const Links& links_;
  std::vector<Identity> have_;            ///< this node's version vector, as of the last `look`
  std::vector<Tag> brought_;              ///< epochs of the peers with an active link, as of the last `look`
  std::map<Tag, std::uint64_t> reached_;  ///< highest numbers received, by epoch, that are not in the journal yet
  Tag source_{};                          ///< the source of the first sync; valid while Hub::first_sync is set
  bool copied_ = false;                   ///< a first sync has ended, and its source had events
  bool running_ = false;                  ///< the last value published in SyncChanged
  bool looking_ = false;
  bool again_ = false;  ///< `look` was reentered because a link closed, and must run again
  released::Recopies recopies_;
};

}  // namespace sse::relay
