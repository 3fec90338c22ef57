#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "channel/reading.h"
#include "channel/runs/mark.h"
#include "channel/runs/run.h"

namespace sse::channel {

/// The runs of which a failover of the event log has lost every mark. Unless the writer starts over within its timeout,
/// such a run must be ended as `lost`, or else its readers would wait forever. A channel has at most one record, which
/// counts toward `grow.state_budget`. Owned by Retention, and used under the journal's lock.
class VanishedRuns {
 public:
  struct Record {
    std::uint64_t run = 0;
    std::uint64_t key = 0;  ///< of the run's newest body
    Identity last_activity;
    std::int64_t noticed_us = 0;
    std::uint32_t timeout_ms = 0;

    /// `silence_from_us` is the earliest time at which writer timeouts start.
    [[nodiscard]] bool isOverdue(std::int64_t silence_from_us, std::int64_t now_us) const {
      return std::max(noticed_us, silence_from_us) + std::int64_t{1000} * timeout_ms <= now_us;
    }
    [[nodiscard]] WriterMark end() const {
      return {.step = Step::End, .ending = Ending::Lost, .run = run, .after = last_activity};
    }
  };
  enum class Action : std::uint8_t { Keep, Remove, Stop };
  static constexpr std::size_t kMaxVisited = 8192;

  /// Keeps the number and the memory of its records up to date in `counts`, which must outlive this object.
  explicit VanishedRuns(RunCounts& counts) : counts_(counts) {}

  void add(const std::string& channel, const Run& run, std::int64_t now_us) {
    const Record record{run.id, run.body.key, run.touched_id, now_us, run.timeout_ms};
    if (!records_.insert_or_assign(channel, record).second) return;
    ++counts_.vanished;
    counts_.state_bytes += bytesOf(channel);
  }

  /// Returns the key of the vanished run that had replaced `current`, or 0 if there is none.
  [[nodiscard]] std::uint64_t keyOfSuccessor(const std::string& channel, const Run& current) const {
    const auto found = records_.find(channel);
    return found != records_.end() && current.begun() && current.id < found->second.run ? found->second.key : 0;
  }

  /// Calls `decide(channel, record)` for up to kMaxVisited records, and applies the Action that it returns. The next
  /// call continues where this one has stopped, or starts over if it has reached the last record.
  void visitNext(const std::function<Action(const std::string&, const Record&)>& decide) {
    auto next = records_.lower_bound(next_channel_);
    for (std::size_t visited = 0; next != records_.end() && visited < kMaxVisited; ++visited) {
      const Action action = decide(next->first, next->second);
      if (action == Action::Stop) break;
      if (action == Action::Keep) {
        ++next;
        continue;
      }
      --counts_.vanished;
      counts_.state_bytes -= bytesOf(next->first);
      next = records_.erase(next);
    }
    next_channel_ = next != records_.end() ? next->first : std::string();
  }

 private:
  static std::size_t bytesOf(const std::string& channel) {
    constexpr std::size_t kOverhead = 64;  // the map's node and the allocator's headers
    return kOverhead + sizeof(std::string) + channel.size() + sizeof(Record);
  }

  RunCounts& counts_;
  std::map<std::string, Record> records_;  ///< by channel
  std::string next_channel_;
};

}  // namespace sse::channel
