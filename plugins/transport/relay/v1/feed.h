#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "transport/relay/feed.h"
#include "transport/relay/v1/wire.h"

namespace sse::relay::released {

/// Decides what an outbound link sends in the protocol sse-relay/1, whose frames are defined in v1/wire.h. The peer
/// sends a single request (Want) with a position, and the response depends on its scope:
///
/// - Scope::Own: the events after that position, and then Filled. A Hole follows the retained events that precede it.
/// - Scope::All: all events, then Floors with the lost ranges, then all checkpoints, and then Filled.
///
/// Owned by the Outbound; lives on the control thread.
class Feed final : public relay::Feed {
 public:
  Feed(const Journal& journal, Counters& counters) : journal_(journal), counters_(counters) {}

  bool want(const relay::Frame& frame, Hello& theirs) override;
  std::optional<Batch> next() override;

 private:
  std::uint64_t append(std::string& frames, std::uint64_t next, std::span<const EventView> events) const;
  Batch finish();
  void appendFloors(std::string& frames);

  const Journal& journal_;
  Counters& counters_;
  bool wanted_ = false;
  bool labels_ = false;  ///< the peer can decode EventKind::Several and EventKind::Restricted
  Scope scope_ = Scope::Own;
  Checkpoint wanted_at_;
  std::vector<Identity> reached_;  ///< the version vector when the Want arrived
  std::optional<Floors> floors_;   ///< the lost ranges that are still to be sent
  CheckpointQueue checkpoints_;    ///< the checkpoints that are still to be sent
};

}  // namespace sse::relay::released
