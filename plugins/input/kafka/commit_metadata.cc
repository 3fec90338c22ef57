#include "input/kafka/commit_metadata.h"

#include <algorithm>

#include "sse/units.h"

namespace sse::kafka {

CommitMetadata CommitMetadata::parse(std::string_view stored) {
  if (!stored.starts_with("sse-cluster ")) return {};
  const auto field = [stored](const std::string& name) -> std::int64_t {
    const auto label = ' ' + name + '=';
    const auto start = stored.find(label);
    if (start == std::string_view::npos) return 0;
    const auto rest = stored.substr(start + label.size());
    return std::max<std::int64_t>(parseNumber<std::int64_t>(rest.substr(0, rest.find(' '))).value_or(0), 0);
  };
  return {.mark = {field("mark_offset"), field("mark_time")},
          .partition_count = field("partitions"),
          .synced_ms = field("synced"),
          .behind_ms = field("behind"),
          .fault = static_cast<TableFault>(field("fault")),
          .has_moved_keys = field("moved") != 0,
          .has_group_keys = field("group_keys") != 0};
}

std::string CommitMetadata::format(std::string_view epoch) const {
  std::string stored(epoch.empty() ? "sse-cluster log " : kRelayPrefix);
  const auto add = [&stored](const std::string& name, std::int64_t value) {
    if (value != 0) stored += name + '=' + std::to_string(value) + ' ';
  };
  add("mark_offset", mark.offset);
  add("mark_time", mark.time_ms);
  add("partitions", partition_count);
  add("synced", synced_ms);
  add("behind", behind_ms);
  add("fault", static_cast<std::int64_t>(fault));
  add("moved", has_moved_keys ? 1 : 0);
  add("group_keys", has_group_keys ? 1 : 0);
  stored += epoch;
  return stored;
}

}  // namespace sse::kafka
