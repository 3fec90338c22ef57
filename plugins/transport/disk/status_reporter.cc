#include "transport/disk/status_reporter.h"

#include <chrono>
#include <cstdint>
#include <string>

namespace sse::disk {

StatusReporter::StatusReporter(Host& host)
    : host_(host),
      index_bytes_(host.metrics().gauge("sse_log_index_bytes", "Memory used by the log's channel index.")),
      index_blocks_(host.metrics().gauge("sse_log_index_blocks", "Stored blocks of the log's channel index.")),
      condensed_blocks_(host.metrics().gauge("sse_log_index_condensed_blocks",
                                             "Blocks of the channel index that are slower to search, to save memory.")),
      repairs_(host.metrics().counter("sse_log_index_repairs_total",
                                      "Missing or damaged index blocks that were found and are rebuilt from the log.")),
      keys_(host.metrics().gauge("sse_disk_keys", "Idempotency keys that the disk transport holds in memory.")),
      evicted_keys_(host.metrics().counter(
          "sse_disk_keys_evicted_total",
          "Idempotency keys that were forgotten early because of disk.max_keys or the memory limit.")),
      erasing_(host.metrics().gauge("sse_disk_erasure_pending",
                                    "1 while the files may still contain deleted channels or removed values.")) {}

void StatusReporter::report(const Status& status, bool scrubs_values) {
  erasing_.set(status.erasing || scrubs_values ? 1 : 0);
  index_bytes_.set(static_cast<std::int64_t>(status.index_bytes));
  index_blocks_.set(static_cast<std::int64_t>(status.index_blocks));
  condensed_blocks_.set(static_cast<std::int64_t>(status.condensed_blocks));
  repairs_.add(status.repairs.size());
  keys_.set(static_cast<std::int64_t>(status.keys));
  evicted_keys_.add(status.evicted_keys);

  for (const auto& range : status.repairs) {
    host_.log().write(Level::Warning, "log-index-damaged",
                      "a part of the channel index is missing or damaged; rebuilding it from the event log",
                      {{"first", std::to_string(range.after + 1)}, {"last", std::to_string(range.upto)}});
  }
  if (status.evicted_keys > 0 && host_.loop().now() >= next_eviction_warning_) {
    next_eviction_warning_ = host_.loop().now() + std::chrono::minutes(1);
    host_.log().write(Level::Warning, "disk-keys-evicted",
                      "idempotency keys were forgotten early, so a late retry may be published twice; give the node "
                      "more memory, or raise disk.max_keys");
  }
  if (!status.migration_problem.empty()) {
    host_.log().write(Level::Warning, "disk-migration-postponed",
                      "cannot replace the key index of an older version, so writes are slower until the next start",
                      {{"what", status.migration_problem}});
  }
}

}  // namespace sse::disk
