#include "input/postgres/page_publisher.h"

#include <utility>

namespace sse::postgres {
namespace {

constexpr const char* kWaits = "postgres-waits";
constexpr const char* kRowsHelp = "rows of the table, by what became of them";

}  // namespace

PagePublisher::PagePublisher(Host& host, std::function<void(const Settled&)> done)
    : host_(host),
      done_(std::move(done)),
      published_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "published"}})),
      refused_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "refused"}})) {}

void PagePublisher::begin(const Rows& rows) {
  current_ = std::make_shared<bool>(true);
  page_ = {.server = rows.text(0, "server")};
  for (int i = 0; i < rows.size(); ++i) {
    Row row{rows.text(i, "id"), rows.text(i, "key"), {.channels = {rows.text(i, "channel")}}};
    page_.add({.ids = row.id, .count = 1, .newest_us = std::stoll(rows.text(i, "at_us"))});
    if (newer_.contains(row.key) || older_.contains(row.key)) continue;
    if (rows.has(i, "flaw")) {
      page_.refused[row.id] = rows.text(i, "flaw");
      continue;
    }
    row.event.event = rows.text(i, "event");
    row.event.data = rows.text(i, "data");
    rows_.push_back(std::move(row));
  }
  if (!rows_.empty()) return offer();
  timer_ = host_.loop().after(Duration(0), [this] { end(); });
}

void PagePublisher::offer() {
  open_ = rows_.size();
  for (Row& row : rows_) {
    auto done = [this, &row, key = row.key, alive = std::weak_ptr(alive_),
                 current = std::weak_ptr(current_)](const Result<std::string>& id) {
      if (id && !alive.expired()) remember(key);
      if (current.expired()) return;
      settle(row, id);
      if (--open_ == 0) end();
    };
    host_.publish(row.event, row.key, std::move(done));
  }
}

void PagePublisher::settle(Row& row, const Result<std::string>& outcome) {
  row.settled = outcome || outcome.error().code != Code::Unavailable;
  if (outcome) return;
  if (row.settled) {
    page_.refused[row.id] = outcome.error().text;
  } else {
    problem_ = outcome.error().text;
  }
}

void PagePublisher::remember(const std::string& key) {
  published_.add();
  if (newer_.size() >= kRemembered) older_ = std::exchange(newer_, {});
  newer_.insert(key);
}

void PagePublisher::end() {
  std::erase_if(rows_, [](const Row& row) { return row.settled; });
  if (!rows_.empty()) {
    const auto text = "rows wait in the database until the node takes them: " + problem_;
    if (!std::exchange(warned_, true)) host_.log().write(Level::Warning, kWaits, text);
    warnings_.tell(host_, {kWaits, text, ""});
    timer_ = host_.loop().after(kAgain, [this] { offer(); });
    return;
  }
  refused_.add(page_.refused.size());
  if (!page_.refused.empty()) {
    const auto text = "a row cannot be published, and moves to sse_refused: " + page_.refused.begin()->second;
    host_.bus().publish(Warned{"postgres-refused", text, ""});
  }
  cancel();
  done_(page_);
}

void PagePublisher::cancel() {
  current_.reset();
  rows_.clear();
  timer_.cancel();
  warnings_.clear();
  warned_ = false;
}

}  // namespace sse::postgres
