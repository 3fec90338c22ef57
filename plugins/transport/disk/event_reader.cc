#include "transport/disk/event_reader.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "transport/disk/block_table.h"
#include "transport/disk/format.h"
#include "transport/disk/sqlite.h"
#include "transport/disk/visibility.h"

namespace sse::disk {
namespace {

using SQLite::Statement;

/// The columns of the queries for events.
enum Column : std::uint8_t { Number, Kind, Channel, Client, Id, Key, Body };

/// Collects the events of one page, and owns their texts.
class Collector {
 public:
  /// The page is full at `limit` rows or about a megabyte.
  Collector(const Tag& tag, std::size_t limit, Visibility& visibility)
      : tag_(tag), limit_(limit), visibility_(visibility) {}

  void add(const StatementRun& row) {
    if (const auto event = eventOf(row)) batch_.events.push_back(*event);
    last_ = row.number(Number);
    // Deleted events count toward the page's limits, because they take as long to read as any other.
    bytes_ += row.text(Key).size() + row.text(Body).size();
    ++rows_;
  }
  [[nodiscard]] bool full() const { return rows_ >= limit_ || bytes_ > kMaxBytes; }
  /// The number of the last row, or 0.
  [[nodiscard]] std::uint64_t last() const { return last_; }
  [[nodiscard]] EventBatch take() {
    batch_.storage = texts_;
    return std::move(batch_);
  }

 private:
  static constexpr std::size_t kMaxBytes = 1UL << 20;

  /// Returns nothing if all of the event's channels were deleted.
  std::optional<EventView> eventOf(const StatementRun& row) {
    EventView event;
    event.id = {tag_, row.number(Number)};
    event.kind = kindOf(row.number(Kind));
    if (event.kind == EventKind::Hole) return event;
    if (hasChannelList(event.kind)) {
      const auto names = remainingChannels(row.text(Channel), event.id.number);
      if (names.empty()) return std::nullopt;
      setChannels(event, keep(names));
    } else {
      event.channel = keep(row.text(Channel));
      if (!event.channel.empty() && visibility_.isDeleted(event.channel, event.id.number)) return std::nullopt;
    }
    event.client = keep(row.text(Client));
    event.publisher_id = keep(row.text(Id));
    event.idempotency = keep(row.text(Key));
    event.body = keep(row.text(Body));
    return event;
  }
  [[nodiscard]] std::string remainingChannels(std::string_view names, std::uint64_t number) {
    std::string remaining;
    forEachName(names, [&](std::string_view name) {
      if (!visibility_.isDeleted(name, number)) remaining.append(name).append("\n");
    });
    return remaining;
  }
  std::string_view keep(std::string_view text) {
    return text.empty() ? "" : std::string_view(texts_->emplace_back(text));
  }

  const Tag tag_;
  const std::size_t limit_;
  Visibility& visibility_;
  std::uint64_t last_ = 0;
  std::size_t rows_ = 0;
  std::size_t bytes_ = 0;
  EventBatch batch_;
  std::shared_ptr<std::deque<std::string>> texts_ = std::make_shared<std::deque<std::string>>();
};

/// A page is complete up to the event number `upto`. Retention may have deleted the events up to `lost`.
struct Extent {
  std::uint64_t upto = 0;
  std::uint64_t lost = 0;
};

}  // namespace

/// The connection with its prepared statements.
struct EventReader::Database {
  Database(const std::string& path, std::shared_ptr<ChannelIndex> index)
      : connection(path, SQLite::OPEN_READONLY | SQLite::OPEN_NOMUTEX, kBusyTimeoutMs), index(std::move(index)) {}

  SQLite::Database connection;
  const std::shared_ptr<ChannelIndex> index;
  BlockTable blocks{connection, *index};
  Visibility visibility{connection};
  Statement in_range{connection,
                     "SELECT number, kind, channel, client, id, key, body FROM event "
                     "WHERE number > ? AND number <= ? ORDER BY number"};
  Statement by_number{connection, "SELECT number, kind, channel, client, id, key, body FROM event WHERE number = ?"};
  Statement counted{connection,
                    "SELECT number, kind, channel FROM event "
                    "WHERE number = ? AND (kind = 6 OR (kind IN (0, 2) AND body <> ''))"};
  Statement lost{connection, "SELECT lost FROM log"};

  /// Collects the events of all channels.
  Extent collectAll(log_index::Range range, Collector& collector) {
    const SQLite::Transaction snapshot(connection);
    visibility.refresh();
    for (StatementRun rows(in_range, range.after, range.upto); !collector.full() && rows.next();) collector.add(rows);
    return {collector.full() ? collector.last() : range.upto, selectNumber(lost)};
  }

  /// Collects the events of `channels` using the index. Each call of `find` needs a new transaction.
  Extent collect(const std::vector<std::string>& channels, log_index::Query query, Collector& collector) {
    // Other readers wait while this page is read, so limit the candidates that it examines. Many of them may turn out
    // to be erased or to belong to other channels.
    constexpr std::size_t kMaxCandidates = 65'536;
    // In condensed blocks, a step can read a lot and find nothing.
    constexpr std::size_t kMinCandidatesPerStep = 2048;
    if (query.range.empty()) return {query.range.upto, selectNumber(lost)};
    const ChannelNames names(channels.begin(), channels.end());
    const auto queried = describe(channels);
    std::uint64_t page_lost = 0;
    for (std::size_t candidates = 0; !query.range.empty() && candidates < kMaxCandidates;) {
      const SQLite::Transaction snapshot(connection);
      const auto found = find(queried, query);
      // End the page if retention has deleted more events since the page's first event was read. Clients receive a
      // page's gap before its events, so a page cannot report a loss between two of its events.
      const auto lost_now = selectNumber(lost);
      if (lost_now != page_lost && collector.last() > 0) break;
      page_lost = lost_now;
      for (const auto& location : found.locations) {
        StatementRun row(by_number, location.number);
        if (row.next() && visibility.isFor(names, row)) collector.add(row);
        if (collector.full()) return {location.number, page_lost};
      }
      candidates += std::max(found.locations.size(), kMinCandidatesPerStep);
      query.range.after = found.range.upto;
    }
    return {query.range.after, page_lost};
  }

  std::vector<QueriedChannel> describe(const std::vector<std::string>& channels) {
    const SQLite::Transaction snapshot(connection);
    std::vector<QueriedChannel> queried;
    queried.reserve(channels.size());
    for (const auto& name : channels) queried.push_back({index->hasher().channel(name), visibility.deletedUpTo(name)});
    return queried;
  }

  /// Returns the next events that may belong to `channels`. This must be the first read of its transaction, so that the
  /// snapshot contains all stored index data that the in-memory index refers to.
  log_index::Candidates find(const std::vector<QueriedChannel>& channels, const log_index::Query& query) {
    const auto plan = index->plan(channels, query);
    visibility.refresh();
    return blocks.find(plan);
  }
};

EventReader::EventReader(std::string path, const Tag& tag) : path_(std::move(path)), tag_(tag) {}
EventReader::~EventReader() = default;

Result<std::shared_ptr<EventReader>> EventReader::open(const std::string& path, const Tag& tag,
                                                       std::shared_ptr<ChannelIndex> index) {
  return guarded(path, [&] {
    std::shared_ptr<EventReader> reader(new EventReader(path, tag));
    reader->database_ = std::make_unique<Database>(path, std::move(index));
    return reader;
  });
}

Result<Page> EventReader::read(std::uint64_t after, std::size_t limit) {
  return guarded(path_, [&] {
    Collector collector(tag_, limit, database_->visibility);
    database_->collectAll({after, kMaxNumber}, collector);
    return Page{collector.take(), std::max(after, collector.last())};
  });
}

Result<Page> EventReader::read(const std::vector<std::string>& channels, std::uint64_t after, std::uint64_t until,
                               std::size_t limit) {
  return guarded(path_, [&] {
    Collector collector(tag_, limit, database_->visibility);
    const log_index::Range range{after, std::min(until, kMaxNumber)};
    const auto [upto, lost] = std::ranges::find(channels, kEveryChannel) != channels.end()
                                  ? database_->collectAll(range, collector)
                                  : database_->collect(channels, {{}, range, limit}, collector);
    return Page{collector.take(), upto == range.upto ? until : upto, lost};
  });
}

Result<std::uint64_t> EventReader::beforeLast(const std::vector<std::string>& channels, std::uint64_t until,
                                              std::size_t count) {
  return guarded(path_, [&]() -> std::uint64_t {
    constexpr std::size_t kCandidatesPerStep = 1024;
    const ChannelNames names(channels.begin(), channels.end());
    const auto queried = database_->describe(channels);
    log_index::Query query{{}, {0, std::min(until, kMaxNumber)}, kCandidatesPerStep, log_index::Direction::Backward};
    while (!query.range.empty()) {
      const SQLite::Transaction snapshot(database_->connection);
      const auto found = database_->find(queried, query);
      for (const auto& location : found.locations) {
        if (!location.counted) continue;
        StatementRun row(database_->counted, location.number);
        if (row.next() && database_->visibility.isFor(names, row) && --count == 0) return location.number - 1;
      }
      query.range.upto = found.range.after;
    }
    return 0;
  });
}

}  // namespace sse::disk
