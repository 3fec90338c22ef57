#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "transport/relay/feed.h"
#include "transport/relay/v1/wire.h"

namespace sse::relay::released {

/// What a v1 node is sent. It asks once, by a position.
///
/// - For own events: events from there on, a Hole behind the kept events before it, and Filled.
/// - For everything: all events, then Floors with what is gone, then all checkpoints, and Filled.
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
  bool labels_ = false;  ///< as Hello::Released::labels
  Scope scope_ = Scope::Own;
  Checkpoint wanted_at_;
  std::vector<Identity> reached_;  ///< the version vector of that moment
  std::optional<Floors> floors_;   ///< as far as they are still to be sent
  CheckpointQueue checkpoints_;    ///< likewise
};

}  // namespace sse::relay::released
