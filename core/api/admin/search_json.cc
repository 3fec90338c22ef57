#include "api/admin/search_json.h"

#include <cstdint>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "api/json_text.h"
#include "base/clock.h"
#include "sse/channel_pattern.h"
#include "sse/messages.h"

namespace sse::api {
namespace {

constexpr std::size_t kMaxStreamBytes = LookupSent::kMostBytes / 4;

std::int64_t secondsSinceLoopTime(std::int64_t time_s) { return base::nowMicroseconds() / 1'000'000 - time_s; }

nlohmann::json sentGapsJson(const stream::StreamTrace& trace) {
  auto rows = nlohmann::json::array();
  for (const auto& gap : trace.gaps) {
    auto row = nlohmann::json::parse(gap.data, nullptr, false);
    if (!row.is_object()) continue;
    row["seconds_ago"] = secondsSinceLoopTime(gap.sent_at);
    rows.push_back(std::move(row));
  }
  return rows;
}

nlohmann::json streamRecordJson(const stream::StreamRecord& record) {
  nlohmann::json row{{"client", record.client}, {"identity", record.identity}, {"age_s", record.age_s}};
  row["channels"] = nlohmann::json::array();
  for (const auto& name : record.channels) row["channels"].push_back(ChannelPattern::shown(name));
  row["channels_total"] = record.channels_total;
  if (!record.last_id.empty()) row["last_id"] = record.last_id;
  // Without a trace it is unknown whether there were gaps, so an empty list would mislead.
  if (record.trace.first_id.empty()) return row;
  row["first_id"] = record.trace.first_id;
  row["gaps"] = sentGapsJson(record.trace);
  row["gaps_total"] = record.trace.gaps_total;
  return row;
}

nlohmann::json foundJson(const stream::FoundStream& found) {
  auto row = streamRecordJson(found);
  row["blocked"] = found.blocked;
  if (found.backlog) row["backlog"] = *found.backlog;
  if (found.expires_in_s) row["expires_in_s"] = *found.expires_in_s;
  return row;
}

nlohmann::json foundJson(const stream::ClosedStream& closed) {
  auto row = streamRecordJson(closed);
  row["reason"] = stream::closeReasonName(closed.reason);
  row["seconds_ago"] = secondsSinceLoopTime(closed.closed_at_us / 1'000'000);
  return row;
}

template <typename Stream>
nlohmann::json foundListJson(const std::vector<Stream>& streams) {
  auto rows = nlohmann::json::array();
  std::size_t bytes = 0;
  for (const auto& each : streams) {
    auto row = foundJson(each);
    bytes += jsonText(row).size();
    if (bytes > kMaxStreamBytes) break;
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace

nlohmann::json searchJson(const stream::Search& search, const Refusals& refusals) {
  return {{"state", "answered"},
          {"streams", foundListJson(search.found())},
          {"streams_total", search.total()},
          {"closed", foundListJson(search.closed())},
          {"refused", refusedJson(refusals.of(search.user()))}};
}

}  // namespace sse::api
