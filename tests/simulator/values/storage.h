#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "channel/entry.h"
#include "simulator/rng.h"
#include "sse/log_status.h"
#include "sse/messages.h"
#include "sse/values.h"

namespace sse::simulator::values {

/// A storage server with an event log and a saved copy. It follows plugins/transport/redis/lua, and executes
/// each request atomically. Owned by the Cluster.
class Storage {
 public:
  struct Copy {
    std::string state;
    std::map<std::string, std::string> rows;
  };
  /// What a backup or a lagging replica contains.
  struct Data {
    std::map<std::uint64_t, channel::EntryRef> events;  ///< by number; includes those that were trimmed
    std::uint64_t last = 0;                             ///< the highest number that was assigned or skipped
    std::uint64_t trimmed = 0;                          ///< events up to this number can no longer be read
    Copy copy;
  };
  enum class Recovery : std::uint8_t {
    Restart,   ///< skips numbers, and starts a new epoch once a node turns out to have a lost event
    Failover,  ///< skips numbers, and stores a Hole
    Restore,   ///< starts a new epoch, and reuses numbers
  };

  explicit Storage(Rng& rng);

  // Requests of nodes.

  /// Starts a new epoch if `newest`, the last event that a node has received, was lost in a restart.
  void noteSeen(const Identity& newest);
  [[nodiscard]] LogRangesSkipped skipped() const;
  /// Returns the number after which a node starts reading, if it wants the newest `count` events.
  [[nodiscard]] std::uint64_t beforeNewest(std::size_t count) const;
  Identity append(const channel::EntryRef& entry);
  /// Returns up to `count` events after the number `after`.
  [[nodiscard]] std::vector<EventView> eventsAfter(std::uint64_t after, std::size_t count) const;
  [[nodiscard]] OlderEventsRead read(const OlderEventsWanted& request) const;
  [[nodiscard]] CopyAnswered read(const CopyWanted& request) const;
  [[nodiscard]] CopyAnswered save(const CopyOffered& request);

  // Faults.

  void trim(std::uint64_t upto);
  void replaceCopy(Copy copy);
  /// Breaks all connections, and continues from `data`.
  void recover(Recovery how, Data data);

  [[nodiscard]] const Data& data() const { return data_; }
  [[nodiscard]] const Tag& epoch() const { return epoch_; }
  /// Returns the value of Data::last when the epoch began.
  [[nodiscard]] std::uint64_t since() const { return since_; }
  /// Changes with each recovery.
  [[nodiscard]] std::uint64_t run() const { return run_; }
  /// Counts the writes to the copy.
  [[nodiscard]] std::uint64_t writes() const { return writes_; }

  bool is_full = false;  ///< writes to the copy fail

 private:
  void startEpoch();
  [[nodiscard]] std::string version() const;

  Rng& rng_;
  /// With NATS and disk, each write changes the copy's version. With Redis, only a different state record does.
  const bool counts_versions_;
  Data data_;
  Tag epoch_{};
  std::uint64_t since_ = 0;
  std::uint64_t run_ = 1;
  std::uint64_t writes_ = 0;
  std::uint64_t version_ = 0;
  std::vector<NumberRange> restarts_;
  std::vector<NumberRange> failovers_;
};

}  // namespace sse::simulator::values
