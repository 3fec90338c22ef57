#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "channel/runs/mark.h"
#include "channel/runs/run.h"

namespace sse::channel {

/// The runs of which a failover of the event log has lost every mark. Unless the writer starts over within its timeout,
/// such a run must be ended as `lost`, or else its readers would wait forever. Each record replaces the larger state of
/// the run, so the limits on runs also bound this list. Owned by Retention, and used under the journal's lock.
struct VanishedRuns {
  struct Record {
    std::uint64_t run = 0;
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

  void add(const std::string& channel, const Run& run, std::int64_t now_us) {
    by_channel.insert_or_assign(channel, Record{run.id, run.touched_id, now_us, run.timeout_ms});
  }

  std::map<std::string, Record> by_channel;
};

}  // namespace sse::channel
