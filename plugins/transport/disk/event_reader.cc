#include "transport/disk/event_reader.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

using SQLite::Statement;

constexpr const char* kOfAll =
    "SELECT number, kind, channel, client, id, key, body FROM event WHERE number > ? ORDER BY number LIMIT ?";

// Of a deleted channel only what came later is read, as the rest is erased step by step.
constexpr const char* kOfChannel =
    "SELECT number, kind, channel, client, id, key, body FROM event "
    "WHERE channel = ?1 AND number > max(?2, ifnull((SELECT number - 1 FROM deleted WHERE channel = ?1), 0)) "
    "AND number <= ?3 ORDER BY number LIMIT ?4";

constexpr const char* kOfSeveral =
    "SELECT event.number, kind, event.channel, client, id, key, body FROM also JOIN event USING (number) "
    "WHERE also.channel = ?1 AND also.number > max(?2, ifnull((SELECT number FROM deleted WHERE channel = ?1), 0)) "
    "AND also.number <= ?3 ORDER BY also.number LIMIT ?4";

constexpr const char* kOfEvery =
    "SELECT number, kind, channel, client, id, key, body FROM event "
    "WHERE number > ? AND number <= ? ORDER BY number LIMIT ?";

constexpr const char* kLastNumbers =
    "SELECT number FROM event WHERE channel = ?1 AND number <= ?2 AND kind IN (0, 2) AND body <> '' "
    "AND number > ifnull((SELECT number FROM deleted WHERE channel = ?1), 0) UNION "
    "SELECT also.number FROM also JOIN event USING (number) WHERE also.channel = ?1 AND also.number <= ?2 AND kind = 6 "
    "AND also.number > ifnull((SELECT number FROM deleted WHERE channel = ?1), 0) ORDER BY number DESC LIMIT ?3";

/// Makes events of rows, and keeps their texts.
class Collector {
 public:
  /// At most `most` events of one query. `deleted` gives the number up to which a channel was deleted.
  Collector(const Tag& tag, std::size_t most, Statement& deleted) : tag_(tag), most_(most), deleted_(deleted) {}

  /// Adds the events of a query. If there may be more of them, gives the number of the last one that was added.
  std::optional<std::uint64_t> add(StatementRun& rows) {
    std::size_t count = 0;
    std::size_t bytes = 0;
    while (rows.next()) {
      const auto event = eventOf(rows);
      if (event) batch_.events.push_back(*event);
      last_ = std::max(last_, rows.number(0));
      bytes += event ? event->body.size() + event->idempotency.size() : 0;
      if (++count == most_ || bytes > kMostBytes) return rows.number(0);
    }
    return std::nullopt;
  }
  /// The greatest number of all rows; 0: there was none.
  [[nodiscard]] std::uint64_t last() const { return last_; }
  [[nodiscard]] EventBatch take() {
    batch_.storage = texts_;
    return std::move(batch_);
  }

 private:
  static constexpr std::size_t kMostBytes = 1UL << 20;

  /// None if all of its channels were deleted. An event of a kind that only a later version knows is missing here: its
  /// readers are told a gap.
  std::optional<EventView> eventOf(const StatementRun& row) {
    EventView event;
    event.id = {tag_, row.number(0)};
    const bool known = row.number(1) <= static_cast<std::uint64_t>(EventKind::Restricted);
    event.kind = known ? static_cast<EventKind>(row.number(1)) : EventKind::Hole;
    if (event.kind == EventKind::Hole) return event;
    const bool several = event.kind > EventKind::Hole;
    event.channel = several ? keep(left(row.text(2), event.id.number)) : keep(row.text(2));
    if (event.channel.empty() ? several : !several && isDeleted(event.channel, event.id.number)) return std::nullopt;
    if (several) {
      const auto end = std::min(event.channel.find('\n'), event.channel.size() - 1);
      event.more_channels = event.channel.substr(end + 1);
      event.channel = event.channel.substr(0, end);
    }
    event.client = keep(row.text(3));
    event.publisher_id = keep(row.text(4));
    event.idempotency = keep(row.text(5));
    event.body = keep(row.text(6));
    return event;
  }
  [[nodiscard]] bool isDeleted(std::string_view channel, std::uint64_t number) {
    StatementRun row(deleted_, channel);
    return row.next() && number < row.number(0);
  }
  /// Those of `names` whose channels were not deleted since.
  [[nodiscard]] std::string left(std::string_view names, std::uint64_t number) {
    std::string out;
    forEachName(names, [&](std::string_view name) {
      if (!isDeleted(name, number)) out.append(name).append("\n");
    });
    return out;
  }
  std::string_view keep(std::string_view text) { return text.empty() ? text : texts_->emplace_back(text); }

  const Tag tag_;
  const std::size_t most_;
  Statement& deleted_;
  std::uint64_t last_ = 0;
  EventBatch batch_;
  std::shared_ptr<std::deque<std::string>> texts_ = std::make_shared<std::deque<std::string>>();
};

}  // namespace

/// The connection with its prepared statements.
struct EventReader::Database {
  explicit Database(const std::string& path)
      : connection(path, SQLite::OPEN_READONLY | SQLite::OPEN_NOMUTEX, kPatienceMs) {}
  SQLite::Database connection;
  Statement of_all{connection, kOfAll};
  Statement of_channel{connection, kOfChannel};
  Statement of_several{connection, kOfSeveral};
  Statement of_every{connection, kOfEvery};
  Statement last_numbers{connection, kLastNumbers};
  Statement deleted{connection, "SELECT number FROM deleted WHERE channel = ?"};
  Statement lost{connection, "SELECT lost FROM log"};
};

EventReader::EventReader(std::string path, const Tag& tag) : path_(std::move(path)), tag_(tag) {}
EventReader::~EventReader() = default;

Result<std::shared_ptr<EventReader>> EventReader::open(const std::string& path, const Tag& tag) {
  return guarded(path, [&] {
    std::shared_ptr<EventReader> reader(new EventReader(path, tag));
    reader->database_ = std::make_unique<Database>(path);
    return reader;
  });
}

Result<Page> EventReader::read(std::uint64_t after, std::size_t most) {
  return guarded(path_, [&] {
    Page page;
    SQLite::Transaction moment(database_->connection);
    Collector collector(tag_, most, database_->deleted);
    StatementRun rows(database_->of_all, after, most);
    collector.add(rows);
    page.batch = collector.take();
    page.upto = std::max(after, collector.last());
    return page;
  });
}

Result<Page> EventReader::read(const std::vector<std::string>& channels, std::uint64_t after, std::uint64_t until,
                               std::size_t most) {
  return guarded(path_, [&] {
    Page page;
    page.upto = until;
    // All queries see the file at the same moment.
    SQLite::Transaction moment(database_->connection);
    Collector collector(tag_, most, database_->deleted);
    const auto add = [&](Statement& query, std::string_view channel) {
      StatementRun rows(query, channel, after, page.upto, most);
      page.upto = collector.add(rows).value_or(page.upto);
    };
    for (const auto& channel : channels) {
      if (channel == kEveryChannel) {
        StatementRun rows(database_->of_every, after, page.upto, most);
        page.upto = collector.add(rows).value_or(page.upto);
        continue;
      }
      add(database_->of_channel, channel);
      add(database_->of_several, channel);
    }
    add(database_->of_channel, "");
    StatementRun log(database_->lost);
    page.lost = log.next() ? log.number(0) : 0;
    page.batch = collector.take();
    auto& events = page.batch.events;
    const auto number = [](const EventView& event) { return event.id.number; };
    std::ranges::sort(events, {}, number);
    const auto again = std::ranges::unique(events, {}, number);
    events.erase(again.begin(), again.end());
    if (events.size() > most) page.upto = std::min(page.upto, events[most - 1].id.number);
    std::erase_if(events, [&](const EventView& event) { return event.id.number > page.upto; });
    return page;
  });
}

Result<std::uint64_t> EventReader::beforeLast(const std::vector<std::string>& channels, std::uint64_t until,
                                              std::size_t count) {
  return guarded(path_, [&]() -> std::uint64_t {
    std::vector<std::uint64_t> numbers;
    const auto add = [&](std::string_view channel) {
      StatementRun rows(database_->last_numbers, channel, until, count);
      while (rows.next()) numbers.push_back(rows.number(0));
    };
    for (const auto& channel : channels) add(channel);
    add("");
    if (numbers.size() < count) return 0;
    const auto last = numbers.begin() + static_cast<std::ptrdiff_t>(count) - 1;
    std::ranges::nth_element(numbers, last, std::greater());
    return *last - 1;
  });
}

}  // namespace sse::disk
