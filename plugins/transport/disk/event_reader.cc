#include "transport/disk/event_reader.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <deque>
#include <iterator>
#include <optional>
#include <set>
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
    "SELECT number FROM event "
    "WHERE channel = ?1 AND number > max(?2, ifnull((SELECT number - 1 FROM deleted WHERE channel = ?1), 0)) "
    "AND number <= ?3 ORDER BY number LIMIT ?4";

constexpr const char* kOfSeveral =
    "SELECT number FROM also "
    "WHERE channel = ?1 AND number > max(?2, ifnull((SELECT number FROM deleted WHERE channel = ?1), 0)) "
    "AND number <= ?3 ORDER BY number LIMIT ?4";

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
  /// Collects at most `most` rows and about a megabyte. `deleted` gives the number up to which a channel was deleted.
  Collector(const Tag& tag, std::size_t most, Statement& deleted) : tag_(tag), most_(most), deleted_(deleted) {}

  /// Adds the events of a query. Returns false once the page is full.
  bool add(StatementRun& rows) {
    while (rows.next()) {
      if (const auto event = eventOf(rows)) batch_.events.push_back(*event);
      last_ = rows.number(0);
      // A deleted event takes as long to read as any other.
      bytes_ += rows.text(5).size() + rows.text(6).size();
      if (++rows_ == most_ || bytes_ > kMostBytes) return false;
    }
    return true;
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
  std::size_t rows_ = 0;
  std::size_t bytes_ = 0;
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

  /// Returns the first `most` event numbers of `channels` and of broadcasts in a range. It reads only indexes, so that
  /// a page of many channels loads no more events than it returns.
  std::set<std::uint64_t> firstNumbers(const std::vector<std::string>& channels, std::uint64_t after,
                                       std::uint64_t until, std::size_t most) {
    std::set<std::uint64_t> numbers;
    const auto add = [&](Statement& query, std::string_view channel) {
      StatementRun rows(query, channel, after, until, most);
      while (rows.next()) numbers.insert(rows.number(0));
      while (numbers.size() > most) numbers.erase(std::prev(numbers.end()));
      if (numbers.size() == most) until = *numbers.rbegin();
    };
    for (const auto& channel : channels) {
      add(of_channel, channel);
      add(of_several, channel);
    }
    add(of_channel, "");
    return numbers;
  }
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
    const auto add = [&](std::uint64_t from, std::uint64_t to) {
      StatementRun rows(database_->of_every, from, to, most);
      return collector.add(rows);
    };
    if (std::ranges::find(channels, kEveryChannel) != channels.end()) {
      if (!add(after, until)) page.upto = collector.last();
    } else {
      const auto numbers = database_->firstNumbers(channels, after, until, most);
      if (numbers.size() == most) page.upto = *numbers.rbegin();
      if (!std::ranges::all_of(numbers, [&](auto number) { return add(number - 1, number); }))
        page.upto = collector.last();
    }
    StatementRun log(database_->lost);
    page.lost = log.next() ? log.number(0) : 0;
    page.batch = collector.take();
    return page;
  });
}

Result<std::uint64_t> EventReader::beforeLast(const std::vector<std::string>& channels, std::uint64_t until,
                                              std::size_t count) {
  return guarded(path_, [&]() -> std::uint64_t {
    std::set<std::uint64_t> numbers;  // an event of several channels counts once
    const auto add = [&](std::string_view channel) {
      StatementRun rows(database_->last_numbers, channel, until, count);
      while (rows.next()) {
        if (numbers.size() == count && rows.number(0) < *numbers.begin()) return;
        numbers.insert(rows.number(0));
        if (numbers.size() > count) numbers.erase(numbers.begin());
      }
    };
    for (const auto& channel : channels) add(channel);
    add("");
    return numbers.size() < count ? 0 : *numbers.begin() - 1;
  });
}

}  // namespace sse::disk
