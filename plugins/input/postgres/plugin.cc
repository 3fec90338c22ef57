#include <algorithm>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "input/postgres/connection.h"
#include "sse/config.h"
#include "sse/descriptor.h"
#include "sse/input.h"
#include "sse/messages.h"
#include "sse/standing_warnings.h"

namespace sse::postgres {
namespace {

// The SQL. Each query is one transaction, so that it works behind a pooler.

constexpr int kPageRows = 1000;

/// How far the table is read. A *window* is the rows that `upto` shows and `past` does not: those of the transactions
/// that committed between the two snapshots. It is read by id, in pages. So a transaction that stays open for an hour
/// holds up nobody, and its rows come in the window of its commit.
struct Offset {
  std::string past;  ///< a pg_snapshot as text
  std::string upto;
  std::string last;  ///< the id of the newest row of the window that is published

  /// The window is read to its end, and the next page begins a new one.
  [[nodiscard]] bool between() const { return past == upto; }
};

struct Saving {
  std::string node;  ///< a constant of SQL
  Offset offset;
  std::string swept;    ///< a snapshot whose rows are deleted already
  std::string refused;  ///< a constant of SQL: a JSON object with the reason for each id
  bool asleep = false;
  bool leaves = false;  ///< the lease is given up
};

/// The table is mostly dead rows, so its statistics mislead the planner. An offset that a crash of the server takes
/// back only makes rows be read again.
constexpr std::string_view kBegin = R"(SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
SET LOCAL enable_seqscan = off; SET LOCAL jit = off; SET LOCAL synchronous_commit = off;
SET LOCAL statement_timeout = '30s';
)";

/// The rows of the transactions that {past} does not show. Both halves go by the index of xid.
constexpr std::string_view kSince = R"((
  SELECT id, xid, ctid AS place FROM sse_events WHERE xid >= pg_snapshot_xmax({past})
  UNION ALL
  SELECT id, xid, ctid FROM sse_events WHERE xid = ANY (ARRAY(SELECT pg_snapshot_xip({past})))
  OFFSET 0) since)";

/// Rows of a restored dump have the xids of another server, which may lie anywhere, also in the future.
constexpr std::string_view kTake = R"(WITH old AS (
  SELECT xmin <> written::xid OR pg_snapshot_xmax(upto) > pg_snapshot_xmax(pg_current_snapshot()) AS restored
  FROM sse_offset WHERE node IS NULL OR node = {node} OR ({expired} AND until < clock_timestamp()) FOR UPDATE
), unread AS (
  UPDATE sse_events SET xid = pg_current_xact_id() WHERE (SELECT restored FROM old)
)
UPDATE sse_offset SET {renewed}, node = {node}, asleep = false,
  past = CASE WHEN restored THEN '1:1:' ELSE past END,
  upto = CASE WHEN restored THEN '1:1:' ELSE upto END,
  last = CASE WHEN restored THEN 0 ELSE last END
FROM old RETURNING past, upto, last, restored)";

constexpr std::string_view kRenewed = "until = clock_timestamp() + '10s', written = pg_current_xact_id()";

/// A statement sees exactly what pg_current_snapshot() shows.
constexpr std::string_view kFirstPage = "SELECT id, place FROM {since}";
/// By the index of id: else each page of a large window would sort all of it.
constexpr std::string_view kNextPage = R"(SELECT id, ctid AS place FROM sse_events
  WHERE id > {last} AND pg_visible_in_snapshot(xid, {upto}) AND NOT pg_visible_in_snapshot(xid, {past}))";

/// A page has 4 MiB and one more row at most.
constexpr std::string_view kRead = R"(WITH page AS (
  SELECT e.*, count(*) OVER () AS found, sum(size) OVER (ORDER BY e.id) - size AS before
  FROM ({page} ORDER BY id LIMIT {rows}) wanted,
    LATERAL (SELECT *, octet_length(data) AS size FROM sse_events WHERE ctid = place OFFSET 0) e
)
SELECT {upto} AS upto, id, id || '/' || extract(epoch FROM at) AS key, found,
  extract(epoch FROM clock_timestamp() - at)::bigint AS age, left(channel, 4096) AS channel, left(event, 4096) AS event,
  CASE WHEN size <= 64 << 20 THEN data END AS data
FROM (SELECT) one LEFT JOIN page ON before < 4 << 20 ORDER BY id)";

constexpr std::string_view kSave = R"(WITH saved AS (
  UPDATE sse_offset SET {renewed}, past = {published}, upto = {upto}, last = {last}, asleep = {asleep},
    node = CASE WHEN NOT {leaves} THEN node END
  WHERE node = {node} RETURNING 1
), refused AS (
  INSERT INTO sse_refused (at, channel, event, data, reason)
  SELECT at, channel, event, data, value FROM json_each_text({refused}),
    LATERAL (SELECT * FROM sse_events WHERE id = key::bigint OFFSET 0) e
  WHERE EXISTS (SELECT FROM saved)
), deleted AS (
  DELETE FROM sse_events WHERE EXISTS (SELECT FROM saved) AND ctid = ANY (ARRAY(
    SELECT place FROM {since} WHERE xid < pg_snapshot_xmax({published}) AND pg_visible_in_snapshot(xid, {published})
    LIMIT {rows})) RETURNING 1
)
SELECT EXISTS (SELECT FROM saved) AS held, (SELECT count(*) FROM deleted) AS deleted)";

using Values = std::initializer_list<std::pair<std::string_view, std::string>>;

/// `text` with its {names} replaced. What is put in is not looked at again.
std::string filled(std::string_view text, Values values) {
  std::string out;
  for (auto open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
    const auto close = text.find('}', open);
    out += text.substr(0, open);
    for (const auto& [name, value] : values) out += name == text.substr(open + 1, close - open - 1) ? value : "";
    text.remove_prefix(close + 1);
  }
  return out.append(text);
}

std::string transaction(std::string_view text, Values values) { return std::string(kBegin) + filled(text, values); }
std::string snapshot(const std::string& text) { return "'" + text + "'::pg_snapshot"; }
std::string since(const std::string& past) { return filled(kSince, {{"past", snapshot(past)}}); }
std::string truth(bool value) { return value ? "true" : "false"; }

/// Takes the lease if it is free or this node's, with `expired` also if it has run out. Returns no row, or `past`,
/// `upto`, `last` and `restored`. `node` is a constant of SQL.
std::string takeLease(std::string_view node, bool expired) {
  return transaction(kTake,
                     {{"node", std::string(node)}, {"expired", truth(expired)}, {"renewed", std::string(kRenewed)}});
}

/// Returns `upto` in at least one row. Rows of the page also have `id`, `key`, `age`, `channel`, `event`, `data`, and
/// `found`, which is more than their number if the page was cut for its size. `data` is NULL if it is far too large.
std::string readPage(const Offset& offset) {
  const auto upto = offset.between() ? "pg_current_snapshot()" : snapshot(offset.upto);
  const auto page =
      filled(offset.between() ? kFirstPage : kNextPage,
             {{"since", since(offset.past)}, {"past", snapshot(offset.past)}, {"upto", upto}, {"last", offset.last}});
  return transaction(kRead, {{"page", page}, {"upto", upto}, {"rows", std::to_string(kPageRows)}});
}

/// Saves the offset, renews the lease, copies refused rows, and deletes up to kPageRows published ones. Returns `held`,
/// which is false if another node has the lease and nothing was done, and `deleted`.
std::string saveOffset(const Saving& saving) {
  return transaction(kSave, {{"renewed", std::string(kRenewed)},
                             {"published", snapshot(saving.offset.past)},
                             {"upto", snapshot(saving.offset.upto)},
                             {"last", saving.offset.last},
                             {"asleep", truth(saving.asleep)},
                             {"leaves", truth(saving.leaves)},
                             {"node", saving.node},
                             {"refused", saving.refused},
                             {"since", since(saving.swept)},
                             {"rows", std::to_string(kPageRows)}});
}

// Publishing a page.

/// Publishes the rows of one page after the other, and repeats those for which the node has no room. It remembers the
/// newest rows that it has published and leaves them out: after a crash of the database they may be read again, however
/// much later. Owned by the plugin. [control]
class PagePublisher {
 public:
  using Refused = std::map<std::string, std::string>;  ///< the reason for each id
  static constexpr Duration kAgain{500};
  static constexpr std::size_t kRemembered = 20'000;  ///< rows, at least

  /// `done` is called when each row of a page is published or refused for good, never from within `begin`.
  PagePublisher(Host& host, std::function<void(Refused refused)> done);

  void begin(const Rows& rows);
  /// Gives the page up. Rows that are on their way may still be published.
  void cancel();
  [[nodiscard]] bool busy() const { return current_ != nullptr; }

 private:
  struct Row {
    std::string id;
    std::string key;
    Publication event;
    bool settled = false;
  };

  void offer();
  void take(Row& row, const Result<std::string>& outcome);
  void remember(const std::string& key);
  void end();

  Host& host_;
  const std::function<void(Refused)> done_;
  Counter& published_;
  Counter& refused_count_;
  std::shared_ptr<bool> current_;  ///< exists while a page is under way
  std::vector<Row> rows_;
  std::size_t open_ = 0;  ///< rows without an answer
  Refused refused_;
  std::string problem_;  ///< why a row has to be repeated
  std::unordered_set<std::string> newer_;
  std::unordered_set<std::string> older_;
  StandingWarnings warnings_;
  bool warned_ = false;
  Registration timer_;
};

constexpr const char* kWaits = "postgres-waits";
constexpr const char* kRowsHelp = "rows of the table, by what became of them";

PagePublisher::PagePublisher(Host& host, std::function<void(Refused)> done)
    : host_(host),
      done_(std::move(done)),
      published_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "published"}})),
      refused_count_(host.metrics().counter("sse_postgres_rows_total", kRowsHelp, {{"outcome", "refused"}})) {}

void PagePublisher::begin(const Rows& rows) {
  current_ = std::make_shared<bool>(true);
  for (int i = 0; i < rows.size(); ++i) {
    Row row{rows.text(i, "id"), rows.text(i, "key"), {.channels = {rows.text(i, "channel")}}};
    if (newer_.contains(row.key) || older_.contains(row.key)) continue;
    row.event.event = rows.text(i, "event");
    row.event.data = rows.text(i, "data");
    if (rows.has(i, "data")) {
      rows_.push_back(std::move(row));
    } else {
      take(row, Error{Code::TooLarge, "data: expected at most 64 MiB"});
    }
  }
  if (!rows_.empty()) return offer();
  timer_ = host_.loop().after(Duration(0), [this] { end(); });
}

void PagePublisher::offer() {
  open_ = rows_.size();
  for (Row& row : rows_) {
    host_.publish(row.event, row.key, [this, &row, key = row.key, current = std::weak_ptr(current_)](const auto& id) {
      if (id) remember(key);
      if (current.expired()) return;
      take(row, id);
      if (--open_ == 0) end();
    });
  }
}

void PagePublisher::take(Row& row, const Result<std::string>& outcome) {
  row.settled = outcome || outcome.error().code != Code::Unavailable;
  if (outcome) return;
  if (row.settled) {
    refused_[row.id] = outcome.error().text;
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
  auto refused = std::exchange(refused_, {});
  refused_count_.add(refused.size());
  if (!refused.empty()) {
    const auto text = "a row cannot be published, and is in sse_refused now: " + refused.begin()->second;
    host_.bus().publish(Warned{"postgres-refused", text, ""});
  }
  cancel();
  done_(std::move(refused));
}

void PagePublisher::cancel() {
  current_.reset();
  rows_.clear();
  refused_.clear();
  timer_.cancel();
  warnings_.clear();
  warned_ = false;
}

// Reading.

/// Reads the table while this node has the lease: a page, its publishes, the offset, and the next page. Owned by the
/// plugin, which keeps the connection open. [control]
///
/// Always holds: the offset in the database passes no row that is not safely published.
class Reader {
 public:
  static constexpr Duration kLease{10'000};  ///< as the statements have it
  static constexpr Duration kRenew{3'000};
  static constexpr Duration kPoll{5};              ///< while events come
  static constexpr Duration kPollUnnotified{100};  ///< where notifications do not arrive
  static constexpr Duration kQuiet{1'000};         ///< without an event; then it sleeps, and polls so often

  Reader(Host& host, Connection& connection);

  /// The connection is open. `notified`: notifications arrive by it.
  void begin(bool notified);
  /// The connection is gone.
  void interrupt();
  /// A transaction with events has committed.
  void wake();
  /// Gives the lease up when the page under way is published.
  void leave();

 private:
  void step();
  void stepAt(Clock::time_point when);
  void take();
  void read();
  void published(const PagePublisher::Refused& refused);
  void save();
  void hold(bool holds);
  [[nodiscard]] std::string node() const;
  [[nodiscard]] Clock::time_point now() const { return host_.loop().now(); }

  Host& host_;
  Connection& connection_;
  PagePublisher page_;
  Gauge& reading_;
  Gauge& lag_;
  bool begun_ = false;
  bool notified_ = false;
  bool leaving_ = false;
  bool holds_ = false;
  Clock::time_point polite_until_{};  ///< no lease of another node is taken before
  Clock::time_point renewed_at_{};
  Clock::time_point event_at_{};   ///< when the last page had rows
  Clock::time_point oldest_at_{};  ///< when its first row was written
  Clock::time_point due_{};        ///< of the next page, or of the next try for the lease
  Saving state_;                   ///< what is saved next
  Offset behind_page_;
  PagePublisher::Refused refused_;
  bool unsaved_ = false;
  bool sweeping_ = false;  ///< more published rows wait to be deleted
  Registration timer_;
};

constexpr const char* kNothing = "1:1:";  ///< a snapshot that shows no row

Reader::Reader(Host& host, Connection& connection)
    : host_(host),
      connection_(connection),
      page_(host, [this](const PagePublisher::Refused& refused) { published(refused); }),
      reading_(host.metrics().gauge("sse_postgres_reading", "1 on the node that reads the table")),
      lag_(host.metrics().gauge("sse_postgres_lag_seconds",
                                "age of the first row of the page that is being published")) {}

/// After an outage every lease has run out. The node that had it knows which rows it has published, so it goes first.
void Reader::begin(bool notified) {
  if (polite_until_ != Clock::time_point()) polite_until_ = now() + kLease;
  notified_ = notified;
  begun_ = true;
  due_ = now();
  step();
}

/// The offset is read anew. A server that has crashed gives out xids again that a snapshot in memory counts as over.
void Reader::interrupt() {
  polite_until_ = now();
  begun_ = false;
  timer_.cancel();
  hold(false);
}

void Reader::wake() {
  if (!holds_) return;
  due_ = event_at_ = now();
  step();
}

void Reader::leave() {
  leaving_ = true;
  step();
}

void Reader::step() {
  timer_.cancel();
  if (!begun_ || !connection_.idle() || (leaving_ && !holds_)) return;
  if (!holds_) return now() >= due_ ? take() : stepAt(due_);
  const bool asleep = notified_ && now() >= event_at_ + kQuiet;
  const bool changed = std::exchange(state_.asleep, asleep) != asleep;
  state_.leaves = leaving_ && !page_.busy();
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now() - oldest_at_);
  lag_.set(page_.busy() ? waited.count() : 0);
  if (unsaved_ || changed || state_.leaves || now() >= renewed_at_ + kRenew) return save();
  if (!page_.busy() && now() >= due_) return read();
  if (sweeping_) return save();
  stepAt(page_.busy() ? renewed_at_ + kRenew : due_);
}

void Reader::stepAt(Clock::time_point when) {
  timer_ = host_.loop().after(std::chrono::ceil<Duration>(when - now()), [this] { step(); });
}

void Reader::take() {
  renewed_at_ = now();
  connection_.run(takeLease(node(), now() >= polite_until_), [this](const Rows& rows) {
    due_ = now() + kQuiet;
    if (rows.size() == 0) return step();
    if (rows.text(0, "restored") == "t") {
      host_.log().write(Level::Warning, "postgres-restored",
                        "the tables come from a dump: all their rows count as new");
    }
    host_.log().write(Level::Info, "postgres-reading", "this node reads the table of events");
    state_ = {node(), {rows.text(0, "past"), rows.text(0, "upto"), rows.text(0, "last")}, kNothing, ""};
    hold(true);
    sweeping_ = true;
    wake();
  });
}

void Reader::read() {
  const bool asleep = state_.asleep;
  due_ = now() + (asleep ? kQuiet : notified_ ? kPoll : kPollUnnotified);
  connection_.run(readPage(state_.offset), [this](const Rows& rows) {
    // This process stood still, and another node may have published the page since.
    if (now() >= renewed_at_ + kLease) return step();
    const auto upto = rows.text(0, "upto");
    const int size = rows.has(0, "id") ? rows.size() : 0;
    const bool more = size == kPageRows || (size > 0 && rows.text(0, "found") != std::to_string(size));
    if (more || !state_.offset.between()) due_ = now();
    behind_page_ = more ? Offset{state_.offset.past, upto, rows.text(size - 1, "id")} : Offset{upto, upto, "0"};
    if (size > 0) {
      oldest_at_ = now() - std::chrono::seconds(std::stoll(rows.text(0, "age")));
      event_at_ = now();
      due_ = std::min(due_, now() + (notified_ ? kPoll : kPollUnnotified));
      page_.begin(rows);
    } else {
      state_.offset = behind_page_;
    }
    step();
  });
}

void Reader::published(const PagePublisher::Refused& refused) {
  state_.offset = behind_page_;
  refused_ = refused;
  unsaved_ = true;
  step();
}

void Reader::save() {
  const nlohmann::json reasons = std::exchange(refused_, {});
  state_.refused = connection_.literal(reasons.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  unsaved_ = false;
  connection_.run(saveOffset(state_), [this, saved = state_, asked_at = now()](const Rows& rows) {
    renewed_at_ = asked_at;
    sweeping_ = rows.text(0, "deleted") == std::to_string(kPageRows);
    if (!sweeping_) state_.swept = saved.offset.past;
    if (rows.text(0, "held") != "t" || saved.leaves) hold(false);
    step();
  });
}

void Reader::hold(bool holds) {
  holds_ = holds;
  reading_.set(holds ? 1 : 0);
  if (holds) return;
  lag_.set(0);
  page_.cancel();
  refused_.clear();
  unsaved_ = false;
  due_ = now() + kQuiet;
}

std::string Reader::node() const {
  return connection_.literal(host_.node().name + " " + std::string(text(host_.node().tag)));
}

// The plugin.

constexpr Option kOptions[] = {
    {.key = "postgres.url",
     .type = OptionType::String,
     .default_text = nullptr,
     .help =
         "the database that has the tables of postgres.sql, as libpq reads it: postgresql://user:password@host/name",
     .secret = true},
};

constexpr const char* kAway = "postgres-away";
constexpr Duration kReconnect{1'000};
constexpr Duration kNotificationWay{500};
constexpr Duration kLastWords{500};

/// Keeps a connection to the database for the Reader, from when the node is ready until it stops. [control]
class Database {
 public:
  Database(Host& host, std::string url)
      : host_(host),
        url_(std::move(url)),
        connected_(host.metrics().gauge("sse_postgres_connected", "1 while the node has a connection to the database")),
        connection_(host, {[this](const std::string& why) { failed(why); }, [this] { notified(); }}),
        probe_(host, {[this](const std::string&) { begin(false); }}),
        reader_(host, connection_),
        state_(host.bus().subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
          if (message.state == NodeStateChanged::State::Ready) connect();
          if (message.state == NodeStateChanged::State::Draining) reader_.leave();
        })) {}

  /// Else the next node would wait for the lease to run out.
  void end() {
    reader_.leave();
    connection_.finish(kLastWords);
    warnings_.clear();
  }

 private:
  void connect() {
    connection_.open(url_, [this] {
      connection_.run("LISTEN sse_events; SELECT pg_backend_pid() AS process FROM sse_offset",
                      [this](const Rows& rows) {
                        if (rows.size() == 0)
                          return failed("sse_offset has lost its row; run postgres.sql in this database");
                        rows.text(0, "process") == connection_.process() ? begin(true) : probe();
                      });
    });
  }

  /// There is a pooler in between. In transaction mode it takes LISTEN, and passes on no notification.
  void probe() {
    probing_ = true;
    timer_ = host_.loop().after(Connection::kPatience / 10, [this] { begin(false); });
    probe_.open(url_, [this] {
      probe_.run("NOTIFY sse_events",
                 [this](const Rows&) { timer_ = host_.loop().after(kNotificationWay, [this] { begin(false); }); });
    });
  }

  void notified() { probing_ ? begin(true) : reader_.wake(); }

  void begin(bool notified) {
    endProbe();
    if (!notified) {
      host_.log().write(Level::Info, "postgres-polling",
                        "notifications do not arrive, as behind PgBouncer in transaction mode: polling every 100 ms");
    }
    connected_.set(1);
    timer_ = host_.loop().after(kReconnect, [this] { recovered(); });
    reader_.begin(notified);
  }

  /// Only now, as a statement that the server refuses fails each connection at once.
  void recovered() {
    if (std::exchange(problem_, {}).empty()) return;
    warnings_.clear();
    host_.log().write(Level::Info, "postgres-back", "the database can be read again");
  }

  void failed(const std::string& why) {
    endProbe();
    reader_.interrupt();
    connected_.set(0);
    const auto text = "the database cannot be read, and its events wait there: " + why;
    if (std::exchange(problem_, why) != why) host_.log().write(Level::Warning, kAway, text);
    warnings_.tell(host_, {kAway, text, ""});
    timer_ = host_.loop().after(kReconnect, [this] { connect(); });
  }

  void endProbe() {
    probing_ = false;
    probe_.close();
  }

  Host& host_;
  const std::string url_;
  Gauge& connected_;
  Connection connection_;
  Connection probe_;
  Reader reader_;
  bool probing_ = false;
  std::string problem_;  ///< as it was logged last
  StandingWarnings warnings_;
  Registration timer_;
  Registration state_;
};

class Postgres final : public Input {
 public:
  Result<void> configure(Host& host, std::string_view settings_json) override {
    host_ = &host;
    url_ = Settings(settings_json).string("postgres.url");
    return Connection::check(url_);
  }

  Result<void> start() override {
    database_ = std::make_unique<Database>(*host_, url_);
    return {};
  }

  void stop() override {
    if (database_) database_->end();
    database_.reset();
  }

 private:
  Host* host_ = nullptr;
  std::string url_;
  std::unique_ptr<Database> database_;
};

}  // namespace
}  // namespace sse::postgres

SSE_DEFINE_PLUGIN(sse::postgres::Postgres, sse::Kind::Input, "postgres", "0.1.0",
                  "publishes what transactions of PostgreSQL have committed", sse::postgres::kOptions);
