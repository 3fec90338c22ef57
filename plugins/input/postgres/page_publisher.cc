#include "input/postgres/page_publisher.h"

#include <algorithm>
#include <utility>

#include "shared/postgres/outbox_fence.h"
#include "sse/units.h"
#include "sse/values.h"

namespace sse::postgres {
namespace {

constexpr const char* kWaits = "postgres-waits";
constexpr const char* kRowsHelp = "outbox rows processed, by outcome";

/// Compares two event IDs such as `12-0a1b2c3d`. Returns false if their epochs differ, since they then have no order.
bool isLater(std::string_view id, std::string_view other) {
  const auto epoch = [](std::string_view text) { return text.substr(text.find('-') + 1); };
  const auto number = [](std::string_view text) { return parseNumber<std::uint64_t>(text.substr(0, text.find('-'))); };
  return epoch(id) == epoch(other) && number(id) > number(other);
}

}  // namespace

PagePublisher::PagePublisher(Host& host, std::function<void(const Settled&)> done)
    : host_(host),
      done_(std::move(done)),
      shares_database_(host.bus().wanted(OutboxServerChanged::kTopic)),
      published_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "published"}})),
      refused_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "refused"}})) {}

void PagePublisher::begin(const Rows& rows) {
  current_.emplace();
  page_ = {.server = rows.text(0, "server")};
  for (int i = 0; i < rows.size(); ++i) {
    Row row{rows.text(i, "id"), rows.text(i, "key"), {.channels = {rows.text(i, "channel")}}};
    page_.add({.ids = row.id, .count = 1, .newest_us = std::stoll(rows.text(i, "at_us"))});
    row.event_id = recall(row.key);
    row.settled = !row.event_id.empty();
    if (!row.settled && rows.has(i, "flaw")) {
      page_.refused[row.id] = rows.text(i, "flaw");
      continue;
    }
    row.event.event = rows.text(i, "event");
    row.event.data = rows.text(i, "data");
    rows_.push_back(std::move(row));
  }
  if (!std::ranges::all_of(rows_, &Row::settled)) return offer();
  timer_ = host_.loop().after(Duration(0), [this] { end(); });
}

void PagePublisher::offer() {
  if (shares_database_) {
    // Moving the fence to this page's server could let the rows of an abandoned page pass it.
    if (in_flight_ > 0) {
      timer_ = host_.loop().after(kAgain, [this] { offer(); });
      return;
    }
    host_.bus().publish(OutboxServerChanged{std::stoll(page_.server)});
  }
  open_ = static_cast<std::size_t>(std::ranges::count(rows_, false, &Row::settled));
  in_flight_ += open_;
  for (Row& row : rows_) {
    if (row.settled) continue;
    auto done = [this, &row, key = row.key, alive = alive_.watch(),
                 current = watchOf(current_)](const Result<std::string>& id) {
      if (!alive.expired()) noteOutcome(key, id);
      if (current.expired()) return;
      settle(row, id);
      if (--open_ == 0) end();
    };
    host_.publish(row.event, row.key, std::move(done));
  }
}

void PagePublisher::settle(Row& row, const Result<std::string>& outcome) {
  row.settled = outcome || outcome.error().code != Code::Unavailable;
  if (outcome) {
    row.event_id = *outcome;
  } else if (row.settled) {
    page_.refused[row.id] = outcome.error().text;
  } else {
    problem_ = outcome.error().text;
  }
}

void PagePublisher::noteOutcome(const std::string& key, const Result<std::string>& outcome) {
  if (--in_flight_ == 0 && shares_database_) host_.bus().publish(OutboxServerChanged{});
  if (!outcome) return;
  published_.add();
  if (!shares_database_) remember(key, *outcome);
}

void PagePublisher::remember(const std::string& key, const std::string& event_id) {
  if (newer_.size() >= kRemembered) older_ = std::exchange(newer_, {});
  newer_.emplace(key, event_id);
}

std::string PagePublisher::recall(const std::string& key) const {
  for (const auto* known : {&newer_, &older_}) {
    if (const auto found = known->find(key); found != known->end()) return found->second;
  }
  return {};
}

bool PagePublisher::reopenOvertakenValues() {
  const auto* values = host_.journal().values();
  if (values == nullptr) return false;
  struct Ends {
    Row* in_table;
    Row* in_log;
  };
  std::unordered_map<std::string_view, Ends> last;
  for (Row& row : rows_) {
    if (row.event_id.empty()) continue;
    auto& ends = last.try_emplace(row.event.channels.front(), Ends{&row, &row}).first->second;
    ends.in_table = &row;
    if (!isLater(ends.in_log->event_id, row.event_id)) ends.in_log = &row;
  }
  for (const auto& [channel, ends] : last) {
    if (ends.in_table == ends.in_log || !values->covers(channel)) continue;
    Row& row = *ends.in_table;
    row.key += " behind " + ends.in_log->event_id;
    row.event_id = recall(row.key);
    row.settled = !row.event_id.empty();
  }
  return !std::ranges::all_of(rows_, &Row::settled);
}

void PagePublisher::end() {
  if (!std::ranges::all_of(rows_, &Row::settled)) {
    const auto text = "rows are queued in the database, because the node cannot publish them yet: " + problem_;
    if (!std::exchange(warned_, true)) host_.log().write(Level::Warning, kWaits, text);
    warnings_.tell(host_, {kWaits, text, ""});
    timer_ = host_.loop().after(kAgain, [this] { offer(); });
    return;
  }
  if (!shares_database_ && reopenOvertakenValues()) return offer();
  if (!page_.refused.empty()) reportRejected();
  cancel();
  done_(page_);
}

void PagePublisher::reportRejected() {
  constexpr const char* kRejected = "postgres-refused";
  constexpr std::chrono::minutes kLogInterval{1};
  refused_.add(page_.refused.size());
  const auto text = "a row cannot be published and is being moved to sse_refused: " + page_.refused.begin()->second;
  host_.bus().publish(Warned{kRejected, text, ""});
  unlogged_rejections_ += page_.refused.size();
  const auto now = host_.loop().now();
  if (now < next_rejection_log_) return;
  next_rejection_log_ = now + kLogInterval;
  host_.log().write(Level::Warning, kRejected, text,
                    {{"rows", std::to_string(std::exchange(unlogged_rejections_, 0))}});
}

void PagePublisher::cancel() {
  current_.reset();
  rows_.clear();
  timer_.cancel();
  warnings_.clear();
  warned_ = false;
}

}  // namespace sse::postgres
