#include "transport/disk/event_file.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <sqlite3.h>
#include <string_view>
#include <sys/file.h>
#include <tuple>
#include <unistd.h>
#include <utility>

#include "transport/disk/eraser.h"
#include "transport/disk/format.h"
#include "transport/disk/idempotency_keys.h"
#include "transport/disk/index_writer.h"
#include "transport/disk/rescue.h"
#include "transport/disk/scrub_schedule.h"
#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

using SQLite::Statement;
using SQLite::Transaction;
using SQLite::TransactionBehavior;

/// How many event numbers are skipped after a power failure. This is more than such a failure can lose.
constexpr std::uint64_t kSkipped = 1'000'000;
constexpr std::uint64_t kMargin = 256UL * 1024;    ///< bytes that stay free, so that deletions have room
constexpr std::uint64_t kMaxSlack = 256UL * 1024;  ///< maximum extra bytes to free once the size limit is reached
constexpr std::size_t kTrimmedPerStep = 4096;
constexpr std::size_t kErasedPerStep = 256;
constexpr std::uint64_t kWalPages = 1000;            ///< size of the WAL that triggers a checkpoint
constexpr std::uint64_t kWalPagesWhileErasing = 50;  ///< smaller, so that no publish waits for a long checkpoint
/// Forces a write. SQLite skips an update that changes nothing.
constexpr const char* kTouch = "UPDATE log SET lost = lost + 1; UPDATE log SET lost = lost - 1";
constexpr const char* kFull = "no space is left for events";

/// Estimates the bytes that `events` add to the file. Deletions count as nothing, so that a full disk accepts them.
std::size_t estimatedSize(std::span<const EventView> events) {
  constexpr std::size_t kRowOverhead = 100;
  std::size_t bytes = 0;
  for (const auto& event : events) {
    if (event.kind == EventKind::DeleteChannel || event.kind == EventKind::CloseClient) continue;
    const auto channels = event.channel.size() + event.more_channels.size();
    bytes += event.body.size() + event.idempotency.size() + event.client.size() + event.publisher_id.size() +
             (hasChannelList(event.kind) ? 3 * channels : channels) + kRowOverhead;
  }
  return bytes;
}

/// Identifies this boot of the system. It differs after a power failure.
std::string bootId() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string id;
  std::getline(file, id);
  return id.empty() ? "unknown" : id;
}

}  // namespace

/// The objects whose prepared statements require the tables to exist. They are destroyed before the connection.
struct EventFile::Tables {
  Tables(SQLite::Database& db, Scrubber& scrubber, ChannelIndex& index, const DiskConfig& config, log_index::Range kept,
         IndexWriter::HasRoom has_room)
      : eraser(db, index),
        scrubs(db, scrubber),
        index_writer(db, index, config.index_span, *config.memory, std::move(has_room)),
        keys(db, index.hasher(), config.max_keys, *config.memory, kept),
        insert(db, "INSERT INTO event VALUES (?, ?, ?, CAST(? AS TEXT), ?, ?, ?, CAST(? AS TEXT))"),
        insert_also(db, "INSERT OR IGNORE INTO also VALUES (?, ?)") {}

  Eraser eraser;
  ScrubSchedule scrubs;
  IndexWriter index_writer;
  IdempotencyKeys keys;
  Statement insert;
  Statement insert_also;
};

EventFile::EventFile(DiskConfig config) : config_(std::move(config)), volume_(config_.path) {}

EventFile::~EventFile() {
  // A file that was rejected must stay unchanged, because it may belong to a newer version.
  if (tables_) {
    [[maybe_unused]] const auto ended = connection_->tryExec("UPDATE log SET running = '' WHERE running <> ''");
  }
  tables_.reset();
  scrubber_.reset();
  connection_.reset();
  if (lock_ >= 0) ::close(lock_);
}

Result<std::shared_ptr<EventFile>> EventFile::open(const DiskConfig& config) {
  std::shared_ptr<EventFile> file(new EventFile(config));
  auto opened = file->attempt([&] {
    file->lock();
    file->makeUsable();
    file->connect();
  });
  if (opened) opened = file->attempt([&] { file->prepare(); });
  if (opened) opened = file->migrateKeys();
  if (opened) opened = file->attempt([&] { file->load(); });
  if (!opened) return opened.error();
  return file;
}

void EventFile::setAside(const std::string& path) {
  std::error_code ignored;
  for (const char* part : {"", "-wal"}) std::filesystem::rename(path + part, path + ".damaged" + part, ignored);
  std::filesystem::remove(path + "-shm", ignored);
}

/// Locks the database against other nodes. Before SQLite 3.51.3, two connections that write or checkpoint at the same
/// moment can damage the file.
void EventFile::lock() {
  lock_ = ::open((config_.path + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock_ < 0) throw Failure{{Code::System, std::strerror(errno)}};
  if (::flock(lock_, LOCK_EX | LOCK_NB) != 0)
    throw Failure{{Code::Unavailable, "another node uses it; stop that node, or set another disk.path"}};
}

/// Frees space if the volume is nearly full. SQLite needs free space even to delete events, so a database that has
/// filled its volume can neither grow nor shrink.
void EventFile::makeUsable() {
  volume_.refresh();
  if (bytesTaken(config_.path) == 0 || volume_.free() > bytesTaken(config_.path + "-wal") + kMargin) return;
  // If other files fill the volume, nothing can be done here. Publishes are rejected until there is room.
  [[maybe_unused]] const auto outcome =
      rescue(config_.path, 2 * std::min(volume_.walBytes(), kWalPages * kPageBytes) + kMargin);
}

void EventFile::connect() {
  const int flags = SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | SQLite::OPEN_NOMUTEX;
  scrubber_.reset();
  connection_ = std::make_unique<SQLite::Database>(config_.path, flags, kBusyTimeoutMs);
  scrubber_ = std::make_unique<Scrubber>(*connection_);
  connection_->exec("PRAGMA secure_delete = OFF");
  cache_bytes_ = 0;
  resizeCache();
  sqlite3_db_config(connection_->getHandle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
}

void EventFile::resizeCache() {
  constexpr std::size_t kMinBytes = std::size_t{1} << 20U;
  constexpr std::size_t kMaxBytes = std::size_t{16} << 20U;
  const std::size_t bytes = std::clamp(config_.memory->cache_bytes.load(), kMinBytes, kMaxBytes);
  if (bytes == cache_bytes_) return;
  connection_->exec("PRAGMA cache_size = -" + std::to_string(bytes >> 10U));
  cache_bytes_ = bytes;
}

void EventFile::prepare() {
  const bool known = recognize(*connection_);
  connection_->exec("PRAGMA journal_mode = WAL");
  connection_->exec("PRAGMA journal_size_limit = " + std::to_string(volume_.walBytes()));
  checkpointAfter(kWalPages);
  createTables(*connection_, !known);
}

/// Replaces the key index of an older version. If input plugins have stored many idempotency keys, building the new
/// index needs room in the WAL and in a temporary file. Without that room the node keeps the old index, which is only
/// slower, and tries again at its next start.
Result<void> EventFile::migrateKeys() {
  auto replaced = attempt([&] { replaceKeyIndex(*connection_); });
  if (replaced || replaced.error().code == Code::Conflict) return replaced;
  migration_problem_ = replaced.error().text;
  [[maybe_unused]] const auto freed = connection_->tryExec("PRAGMA wal_checkpoint(TRUNCATE)");
  return {};
}

void EventFile::load() {
  std::string running;
  {
    Statement log(*connection_, "SELECT tag, lost, running FROM log");
    if (!log.executeStep() || log.getColumn(0).getString().size() != tag_.size())
      throw Failure{{Code::Conflict, "expected a tag of 8 characters in the table log"}};
    std::ranges::copy(log.getColumn(0).getString(), tag_.begin());
    lost_ = static_cast<std::uint64_t>(log.getColumn(1).getInt64());
    running = log.getColumn(2).getString();
  }
  last_ = static_cast<std::uint64_t>(connection_->execAndGet("SELECT coalesce(max(number), 0) FROM event").getInt64());
  markRunning(running);

  tables_.reset();
  index_ =
      std::make_shared<ChannelIndex>(log_index::Hasher(indexSeed(*connection_), config_.hash_bits), config_.index_span);
  const log_index::Range kept{lost_, last_};
  tables_ = std::make_unique<Tables>(*connection_, *scrubber_, *index_, config_, kept, [this](std::size_t bytes) {
    volume_.refresh();
    return hasRoom(bytes, tables_->eraser.used());
  });
  syncNext(false);
  tables_->index_writer.load(last_);
}

/// Records the boot ID in the file if commits are not always synced. A clean shutdown clears the ID, so finding the ID
/// of another boot indicates a power failure. Event numbers may then have been assigned that are not in the file. They
/// are skipped, and clients that resume from one of them, or from the last stored event, receive a gap.
void EventFile::markRunning(const std::string& previous_boot) {
  const auto boot = config_.sync == Sync::Always ? std::string() : bootId();
  if (previous_boot == boot) return;  // avoid a write, so that the file can be opened on a full disk
  syncNext(true);
  Transaction transaction(*connection_, TransactionBehavior::IMMEDIATE);
  if (!previous_boot.empty() && previous_boot != bootId()) {
    Statement hole(*connection_, "INSERT INTO event VALUES (?, ?, ?, '', NULL, NULL, NULL, '')");
    StatementRun(hole, last_ += kSkipped, nowUs(), static_cast<int>(EventKind::Hole)).finish();
  }
  connection_->exec("UPDATE log SET running = '" + boot + "'");
  transaction.commit();
}

/// Sets whether the next transactions are synced to disk when they commit.
void EventFile::syncNext(bool sync) {
  if (std::exchange(syncs_, sync) == sync) return;
  connection_->exec(sync ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL");
}

/// Sets the size of the WAL at which a commit runs a checkpoint. The next transaction has to wait for the checkpoint.
void EventFile::checkpointAfter(std::uint64_t pages) {
  scrubber_->checkpointAfter(std::min(pages, volume_.walBytes() / kPageBytes));
}

/// For an event with several channels, the column `channel` holds the whole list, which cannot equal any channel name.
/// Each of its channels also gets a row in the table `also`.
void EventFile::insert(const EventView& event, std::uint64_t number, std::int64_t time) {
  std::string list;
  if (hasChannelList(event.kind)) list.append(event.channel).append("\n").append(event.more_channels);
  StatementRun(tables_->insert, number, time, static_cast<int>(event.kind),
               BorrowedText{list.empty() ? event.channel : list}, OptionalText{event.client},
               OptionalText{event.publisher_id}, Blob{event.idempotency}, BorrowedText{event.body})
      .finish();
  forEachName(list, [&](std::string_view name) { StatementRun(tables_->insert_also, name, number).finish(); });
  if (event.kind == EventKind::DeleteChannel) {
    tables_->eraser.deleteChannel(event.channel, number);
    tables_->scrubs.markPending();
  }
  tables_->keys.add(event, number);
}

/// Throws if the database file was deleted or moved, because further writes to it would be gone at the next start.
void EventFile::requireFileExists() const {
  int moved = 0;
  sqlite3_file_control(connection_->getHandle(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  if (moved != 0) throw Failure{{Code::NotFound, "the file was deleted while it was in use"}};
}

/// Deletes the oldest events until `bytes` more fit, and sets `headroom_`. Returns true if there is more to delete.
bool EventFile::trim(std::size_t bytes, std::size_t max_events) {
  auto& eraser = tables_->eraser;
  volume_.refresh();
  const auto limit = std::min(config_.max_bytes, volume_.limit(eraser.used()));
  const auto slack = std::min(limit / 64, kMaxSlack);
  const auto age = keeps_old ? Duration(nowUs() / 1000) : config_.max_age;
  const auto trimmed = eraser.trim({limit - std::min<std::uint64_t>(limit, bytes), slack, age, last_}, {max_events});
  lost_ = std::max(lost_, trimmed.upto);
  const auto used = eraser.used();
  headroom_ = std::min(limit - std::min(limit, used), kMaxSlack);
  // Rows of the table `also` and idempotency keys of input plugins can change many more pages than estimated. Writes
  // may therefore skip the space check only while the volume has room for a full-size WAL.
  if (!hasRoom(headroom_, used) || volume_.free() < kWalPages * kPageBytes + 4 * kMaxSlack) headroom_ = 0;
  return trimmed.more;
}

/// Returns true if `bytes` of new data fit into the WAL and, after a checkpoint, into the database file. Writing more
/// could fill the volume, and then even deletions would fail.
bool EventFile::hasRoom(std::size_t bytes, std::uint64_t used) const {
  const auto wanted = bytes + bytes / 4;
  const auto growth = used + wanted - std::min(used + wanted, bytesTaken(config_.path));
  return volume_.free() + idle_wal_ >= wanted + growth + kMargin;
}

void EventFile::requireRoom(std::size_t bytes) {
  if (!hasRoom(bytes, tables_->eraser.used())) throw Failure{{Code::LimitReached, kFull}};
}

/// Makes room for a write, or throws. Measuring the database and its volume costs as much as storing dozens of events,
/// so a write that fits into `headroom_` skips the measurement.
void EventFile::reserve(std::size_t bytes, std::size_t events) {
  // A row may leave almost half of its page empty, and even the smallest commit adds whole pages to the WAL.
  const auto worst_case = 2 * bytes + 2 * kPageBytes;
  if (worst_case >= headroom_) {
    trim(bytes, kTrimmedPerStep + 2 * events + bytes / 256);
    if (bytes > 0) requireRoom(bytes);
  }
  headroom_ -= std::min<std::uint64_t>(headroom_, worst_case);
}

/// Checkpoints the whole WAL, so that its space can be reused. Returns false if that fails.
bool EventFile::restartWal() {
  try {
    Statement checkpoint(*connection_, "PRAGMA wal_checkpoint(RESTART)");
    if (!checkpoint.executeStep() || checkpoint.getColumn(0).getInt() != 0) return false;
    idle_wal_ = bytesTaken(config_.path + "-wal");
    return true;
  } catch (const SQLite::Exception&) {
    return false;
  }
}

/// Runs `work`, and undoes its changes in memory if it fails. If the disk was full, retries once after a checkpoint.
template <typename Work>
auto EventFile::attempt(Work work) -> Result<decltype(work())> {
  const auto once = [&] {
    const auto before = std::pair(last_, lost_);
    auto outcome = guarded(config_.path, work, connection_ ? connection_->getHandle() : nullptr);
    if (outcome) return outcome;
    std::tie(last_, lost_) = before;
    headroom_ = 0;
    if (tables_) {
      tables_->keys.rollBack(last_);
      tables_->eraser.rollBack();
    }
    return outcome;
  };
  auto outcome = once();
  if (!outcome && outcome.error().code == Code::LimitReached && connection_ && restartWal()) outcome = once();
  idle_wal_ = 0;
  return outcome;
}

Result<std::vector<Stored>> EventFile::append(std::span<const EventView> events) {
  const auto bytes = estimatedSize(events);
  const auto lost_before = lost_;
  auto stored = attempt([&] { return write(events, bytes); });
  if (!stored) {
    rejected_bytes_ = std::min(rejected_bytes_, bytes);
    return stored;
  }
  tables_->keys.enforceLimit();
  if (lost_ != lost_before) index_->trim(lost_);
  index_->locked([&](log_index::LogIndex& index) {
    for (std::size_t i = 0; i < events.size(); ++i) {
      if (!(*stored)[i].repeated) index.add(events[i], {.number = (*stored)[i].number});
    }
  });
  return stored;
}

std::vector<Stored> EventFile::write(std::span<const EventView> events, std::size_t bytes) {
  requireFileExists();
  resizeCache();
  const auto now = Clock::now();
  const bool sync = config_.sync == Sync::Always || now - synced_ > std::chrono::seconds(1);
  syncNext(sync);
  std::vector<Stored> stored;
  stored.reserve(events.size());
  Transaction transaction(*connection_, TransactionBehavior::IMMEDIATE);
  reserve(bytes, events.size());
  const auto time = nowUs();
  for (const auto& event : events) {
    if (const auto earlier = tables_->keys.find(event, time)) {
      stored.push_back({earlier->same_content ? earlier->number : 0, true});
    } else {
      insert(event, ++last_, time);
      stored.push_back({last_, false});
    }
  }
  transaction.commit();
  unsynced_ = !sync;
  if (sync) synced_ = now;
  return stored;
}

Result<bool> EventFile::runMaintenance() {
  auto more_to_delete = attempt([&] { return syncAndDelete(); });
  if (!more_to_delete) return more_to_delete;
  index_->trim(lost_);
  headroom_ = 0;
  return attempt([&] {
    // The channel index needs no sync, because its missing parts are rebuilt after a power failure.
    syncNext(false);
    const bool more_to_index = tables_->index_writer.step();
    const bool more_keys = tables_->keys.maintain({lost_, last_}, nowUs());
    const bool more_to_scrub = tables_->scrubs.step(lost_);
    // Keep reporting an error until the rejected append would fit. This check comes last because it throws: smaller
    // appends may still succeed, and without the steps above their index entries and idempotency keys would pile up in
    // memory.
    if (rejected_bytes_ != kNone) requireRoom(rejected_bytes_);
    rejected_bytes_ = kNone;
    return *more_to_delete || more_to_index || more_keys || more_to_scrub;
  });
}

/// Returns true if there is more to delete.
bool EventFile::syncAndDelete() {
  requireFileExists();
  resizeCache();
  // A synced commit makes all earlier ones durable too. Deletions need no sync: they are repeated after a power
  // failure.
  const bool sync = unsynced_ || rejected_bytes_ != kNone;
  syncNext(sync);
  Transaction transaction(*connection_, TransactionBehavior::IMMEDIATE);
  const bool more_to_trim = trim(0, kTrimmedPerStep);
  const bool more = tables_->eraser.eraseChannels(lost_, {kErasedPerStep}) || more_to_trim;
  if (sync) connection_->exec(kTouch);
  checkpointAfter(more ? kWalPagesWhileErasing : kWalPages);
  transaction.commit();
  unsynced_ = false;
  return more;
}

Status EventFile::takeStatus() {
  Status status;
  index_->locked([&](const log_index::LogIndex& index) {
    status.index_bytes = index.memoryUsage();
    status.index_blocks = index.blockCount();
    status.condensed_blocks = index.condensedCount();
  });
  status.repairs = tables_->index_writer.takeRepairs();
  status.keys = tables_->keys.table().size();
  status.evicted_keys = tables_->keys.takeEvicted();
  status.erasing = tables_->scrubs.isPending();
  status.migration_problem = std::exchange(migration_problem_, {});
  return status;
}

}  // namespace sse::disk
