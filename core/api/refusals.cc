#include "api/refusals.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

namespace sse::api {
namespace {

constexpr std::string_view kOthers = "other reasons (too many to list separately)";

std::string shortened(std::string_view text) {
  return std::string(text.substr(0, Refusals::kMaxText)) + (text.size() > Refusals::kMaxText ? "..." : "");
}

/// Cuts the path at the first `=`, to keep tokens out of the log. A token ends up in the path if a client writes
/// `&access_token=` instead of `?access_token=`.
std::string_view withoutValues(std::string_view path) {
  return path.substr(0, std::min({path.find('='), path.find("%3D"), path.find("%3d")}));
}

/// Returns the grouping key, which omits digits and quoted text from the reason. Origins are kept, because the operator
/// has to allow each one separately.
std::string kindOf(const Refusal& refusal) {
  std::string kind = std::string(refusal.method) + std::to_string(refusal.status);
  const bool whole = refusal.reason.starts_with("origin:");
  bool quoted = false;
  for (const char c : refusal.reason.substr(0, Refusals::kMaxText)) {
    if (c == '"') quoted = !quoted;
    if (whole || (!quoted && (c < '0' || c > '9'))) kind += c;
  }
  return kind;
}

/// Identical rejections share one row, so that they do not evict the user's other rows.
void putFirst(std::vector<Refusals::Row>& rows, Refusals::Row row) {
  const auto same = std::ranges::find_if(rows, [&row](const Refusals::Row& kept) {
    return kept.status == row.status && kept.path == row.path && kept.method == row.method && kept.reason == row.reason;
  });
  if (same != rows.end()) {
    row.count += same->count;
    rows.erase(same);
  }
  if (rows.size() == Refusals::kMaxPerUser) rows.pop_back();
  rows.insert(rows.begin(), std::move(row));
}

}  // namespace

void Refusals::add(Logger& log, const Refusal& refusal, Clock::time_point now) {
  auto kind = kindOf(refusal);
  Row due;
  {
    const std::lock_guard lock(mutex_);
    keepForUser(refusal, now);
    auto& row = rowOf(std::move(kind), now);
    if (row.reason != kOthers) row.reason = shortened(refusal.reason);
    row.status = refusal.status;
    row.method = refusal.method;
    row.path = shortened(withoutValues(refusal.path));
    row.address = refusal.address;
    row.last = now;
    ++row.count;
    ++row.unlogged;
    if (row.count > 1 && now - row.logged_at < kPeriod) return;
    row.logged_at = now;
    due = row;
    row.unlogged = 0;
  }
  write(log, due);
}

void Refusals::keepForUser(const Refusal& refusal, Clock::time_point now) {
  if (refusal.identity.empty() && refusal.client.empty()) return;
  Row row;
  row.status = refusal.status;
  row.reason = shortened(refusal.reason);
  row.method = refusal.method;
  row.path = shortened(withoutValues(refusal.path));
  row.count = 1;
  row.last = now;
  if (!refusal.client.empty() && refusal.client != refusal.identity) of_clients_.add(refusal.client, row);
  if (!refusal.identity.empty()) of_identities_.add(refusal.identity, std::move(row));
}

std::vector<Refusals::Row> Refusals::of(std::string_view user) const {
  std::vector<Row> rows;
  {
    const std::lock_guard lock(mutex_);
    of_identities_.appendTo(rows, user);
    of_clients_.appendTo(rows, user);
  }
  std::ranges::sort(rows, std::greater(), &Row::last);
  return rows;
}

void Refusals::ByName::add(std::string_view name, Row row) {
  if (const auto place = places_.find(name); place != places_.end()) {
    users_.splice(users_.begin(), users_, place->second);
  } else {
    users_.push_front({std::string(name), {}});
    places_.emplace(users_.front().name, users_.begin());
  }
  auto& rows = users_.front().rows;
  size_ -= rows.size();
  putFirst(rows, std::move(row));
  size_ += rows.size();
  if (size_ <= kMaxForAllUsers) return;
  size_ -= users_.back().rows.size();
  places_.erase(users_.back().name);
  users_.pop_back();
}

void Refusals::ByName::appendTo(std::vector<Row>& rows, std::string_view name) const {
  const auto place = places_.find(name);
  if (place != places_.end()) rows.insert(rows.end(), place->second->rows.begin(), place->second->rows.end());
}

Refusals::Row& Refusals::rowOf(std::string kind, Clock::time_point now) {
  if (const auto found = rows_.find(kind); found != rows_.end()) return found->second;
  if (rows_.size() >= kMaxReasons) {
    // Evict the rows that are fully logged and whose minute has elapsed.
    std::erase_if(
        rows_, [now](const auto& each) { return each.second.unlogged == 0 && now - each.second.logged_at >= kPeriod; });
  }
  if (rows_.size() < kMaxReasons) return rows_[std::move(kind)];
  auto& others = rows_[std::string(kOthers)];
  others.reason = kOthers;
  return others;
}

void Refusals::tell(Logger& log, Clock::time_point now, bool all) {
  std::vector<Row> due;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(rows_,
                  [now](const auto& each) { return each.second.unlogged == 0 && now - each.second.last >= kKept; });
    for (auto& [kind, row] : rows_) {
      if (row.unlogged == 0 || (!all && now - row.logged_at < kPeriod)) continue;
      due.push_back(row);
      row.unlogged = 0;
      row.logged_at = now;
    }
  }
  for (const auto& row : due) write(log, row);
  denials_.tick(log, now, all);
}

std::vector<Refusals::Row> Refusals::rows() const {
  std::vector<Row> rows;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [kind, row] : rows_) rows.push_back(row);
  }
  std::ranges::sort(rows, std::greater(), &Row::last);
  return rows;
}

void Refusals::write(Logger& log, const Row& row) {
  log.write(Level::Info, "request-refused", row.reason,
            {{"status", std::to_string(row.status)},
             {"count", std::to_string(row.unlogged)},
             {"method", row.method},
             {"path", row.path},
             {"address", row.address}});
}

nlohmann::json refusedJson(const std::vector<Refusals::Row>& refused) {
  const auto now = Clock::now();
  auto rows = nlohmann::json::array();
  for (const auto& row : refused) {
    const auto ago = std::chrono::duration_cast<std::chrono::seconds>(now - row.last).count();
    rows.push_back({{"status", row.status},
                    {"reason", row.reason},
                    {"method", row.method},
                    {"path", row.path},
                    {"count", row.count},
                    {"seconds_ago", std::max<std::int64_t>(0, ago)}});
  }
  return rows;
}

}  // namespace sse::api
