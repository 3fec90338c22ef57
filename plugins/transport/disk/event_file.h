#pragma once

#include <SQLiteCpp/Database.h>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "shared/log_index/block_builder.h"
#include "sse/event.h"
#include "sse/loop.h"
#include "sse/result.h"
#include "transport/disk/channel_index.h"
#include "transport/disk/memory_limits.h"
#include "transport/disk/scrubber.h"
#include "transport/disk/volume.h"

namespace sse::disk {

/// When a stored event is safe from a power failure. It is always safe from a killed process.
enum class Sync : std::uint8_t {
  Always,  ///< before its publisher receives a response
  Second,  ///< within about a second
};

struct DiskConfig {
  std::string path;  ///< path of the database file
  Sync sync = Sync::Always;
  Duration max_age{};
  std::uint64_t max_bytes = 0;
  std::uint64_t index_span = log_index::kDefaultSpan;
  std::size_t max_keys = SIZE_MAX;
  unsigned hash_bits = 32;  ///< only tests use fewer, to provoke collisions
  std::shared_ptr<MemoryLimits> memory = std::make_shared<MemoryLimits>();
};

/// The outcome of one appended event.
struct Stored {
  std::uint64_t number = 0;  ///< 0 if the event's idempotency key was already used for different content
  bool repeated = false;     ///< the idempotency key is a duplicate, and `number` is that of the earlier event
};

/// Metric readings, and what has happened since the last call of EventFile::takeStatus.
struct Status {
  std::size_t index_bytes = 0;  ///< memory used by the channel index
  std::size_t index_blocks = 0;
  std::size_t condensed_blocks = 0;
  std::vector<log_index::Range> repairs;  ///< parts of the index that were missing or damaged
  std::size_t keys = 0;
  std::size_t evicted_keys = 0;
  bool erasing = false;           ///< the files may still contain events of a deleted channel
  std::string migration_problem;  ///< why an older version's index of idempotency keys was not replaced, or empty
};

/// The writing connection to the SQLite database that numbers and stores the events of one node.
/// docs/internals/disk-format.md describes its tables. Every call blocks, so use it on a worker thread, one call at a
/// time. sqlite.h lists the errors.
class EventFile {
 public:
  /// Opens or creates the file, locks it against other nodes, and migrates it if an older version wrote it.
  static Result<std::shared_ptr<EventFile>> open(const DiskConfig& config);
  /// Renames a damaged file to `<path>.damaged`, so that `open` creates a new one. The file must not be open.
  static void setAside(const std::string& path);
  ~EventFile();
  EventFile(const EventFile&) = delete;
  EventFile& operator=(const EventFile&) = delete;

  /// Stores all of `events` or none, and assigns their numbers.
  Result<std::vector<Stored>> append(std::span<const EventView> events);
  /// Syncs what was stored, applies the age and size limits, erases the events of deleted channels and overwrites their
  /// remains in the files, and stores new parts of the channel index. Call it once a second, and again soon if it
  /// returns true: it works for only a few milliseconds at a time. After a failed append, it returns an error until
  /// there is room for that append.
  Result<bool> runMaintenance();
  /// Does not block.
  [[nodiscard]] Status takeStatus();

  /// The event log's epoch, which stays the same for as long as the file's event numbers refer to the same events.
  [[nodiscard]] const Tag& tag() const { return tag_; }
  /// The number of the newest event.
  [[nodiscard]] std::uint64_t last() const { return last_; }
  /// Events up to this number may have been deleted by retention.
  [[nodiscard]] std::uint64_t lost() const { return lost_; }
  [[nodiscard]] const std::shared_ptr<ChannelIndex>& index() const { return index_; }

  /// While this is true, no event is deleted because of its age. [any]
  std::atomic<bool> keeps_old = false;

 private:
  struct Tables;
  explicit EventFile(DiskConfig config);
  static constexpr std::size_t kNone = SIZE_MAX;
  template <typename Work>
  auto attempt(Work work) -> Result<decltype(work())>;
  void lock();
  void makeUsable();
  void connect();
  void resizeCache();
  void prepare();
  Result<void> migrateKeys();
  void load();
  void markRunning(const std::string& previous_boot);
  std::vector<Stored> write(std::span<const EventView> events, std::size_t bytes);
  void insert(const EventView& event, std::uint64_t number, std::int64_t time);
  bool syncAndDelete();
  void reserve(std::size_t bytes, std::size_t events);
  bool trim(std::size_t bytes, std::size_t max_events);
  [[nodiscard]] bool hasRoom(std::size_t bytes, std::uint64_t used) const;
  void requireRoom(std::size_t bytes);
  bool restartWal();
  void requireFileExists() const;
  void syncNext(bool sync);
  void checkpointAfter(std::uint64_t pages);

  const DiskConfig config_;
  Volume volume_;
  int lock_ = -1;
  std::unique_ptr<SQLite::Database> connection_;
  std::unique_ptr<Scrubber> scrubber_;
  std::shared_ptr<ChannelIndex> index_;
  std::unique_ptr<Tables> tables_;
  Tag tag_{};
  std::uint64_t last_ = 0;
  std::uint64_t lost_ = 0;
  bool syncs_ = true;                   ///< commits are currently synced to disk
  bool unsynced_ = false;               ///< events were committed without a sync
  std::uint64_t idle_wal_ = 0;          ///< bytes of the WAL that the next transaction can reuse
  std::uint64_t headroom_ = 0;          ///< bytes that can be written before the limits must be checked again
  std::size_t rejected_bytes_ = kNone;  ///< size of the smallest append that has failed
  std::size_t cache_bytes_ = 0;         ///< the current size limit of the page cache
  Clock::time_point synced_;
  std::string migration_problem_;
};

}  // namespace sse::disk
