#include "transport/disk/rescue.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Transaction.h>
#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <sqlite3.h>
#include <string_view>
#include <sys/wait.h>
#include <unistd.h>
#include <unordered_map>
#include <utility>
#include <vector>

#include "transport/disk/format.h"
#include "transport/disk/sqlite.h"
#include "transport/disk/volume.h"

namespace sse::disk {
namespace {

// Header sizes in bytes, from https://sqlite.org/fileformat2.html.
constexpr std::size_t kWalHeader = 32;
constexpr std::size_t kFrameHeader = 24;
constexpr std::size_t kIndexHeader = 136;

/// Treats `bytes` as an array of 32-bit integers, and returns the element at `index`.
std::uint32_t numberIn(std::string_view bytes, std::size_t index, bool big_endian = true) {
  std::uint32_t number = 0;
  std::memcpy(&number, bytes.data() + index * sizeof number, sizeof number);
  const bool native = big_endian == (std::endian::native == std::endian::big);
  return native ? number : __builtin_bswap32(number);
}

std::string bytesAt(int file, std::int64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  const auto got = ::pread(file, bytes.data(), size, offset);
  if (got < 0) throw Failure{{Code::System, std::strerror(errno)}};
  bytes.resize(static_cast<std::size_t>(got));
  return bytes;
}

/// The cumulative checksum of a WAL. Each frame continues the checksum of the previous one.
struct Checksum {
  void add(std::string_view bytes) {
    for (std::size_t i = 0; i < bytes.size() / 4; i += 2) {
      first += numberIn(bytes, i, big_endian) + second;
      second += numberIn(bytes, i + 1, big_endian) + first;
    }
  }
  bool big_endian = false;
  std::uint32_t first = 0;
  std::uint32_t second = 0;
};

/// Accesses the pages of a database directly, to free space on a full volume in ways that SQLite cannot. The only other
/// writer may be one connection of the caller. Close that connection first: the destructor closes the file, which
/// releases all of the process's locks on it. Methods throw on errors (see sqlite.h).
class PageFile {
 public:
  explicit PageFile(const std::string& path) : path_(path), file_(::open(path.c_str(), O_RDWR | O_CLOEXEC)) {
    if (file_ < 0) throw Failure{{Code::System, std::strerror(errno)}};
    wal_ = ::open((path + "-wal").c_str(), O_RDWR | O_CLOEXEC);
  }

  ~PageFile() {
    if (wal_ >= 0) ::close(wal_);
    ::close(file_);
  }

  PageFile(const PageFile&) = delete;
  PageFile& operator=(const PageFile&) = delete;

  /// Returns the space of free pages to the file system by punching holes into the file. Page 1 points to the freelist.
  /// The trunk pages, which store that list, are kept.
  void dropFree() {
    readWal();
    const auto first = content(1);
    auto list = numberIn(first, 8);
    for (auto left = numberIn(first, 9); list != 0 && left > 0; --left) {
      const auto part = content(list);
      const auto count = std::min<std::size_t>(numberIn(part, 1), kPageBytes / 4 - 2);
      for (std::size_t i = 0; i < count; ++i) {
        const auto offset = static_cast<off_t>((numberIn(part, 2 + i) - 1) * kPageBytes);
        if (::fallocate(file_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, kPageBytes) != 0)
          throw Failure{{Code::System, std::strerror(errno)}};
      }
      list = numberIn(part, 0);
    }
  }

  /// Checkpoints the WAL on a full volume, using the WAL's own space to let the database file grow. No connection may
  /// be open. A power failure during these milliseconds corrupts the database, but kill -9 does not.
  ///
  /// Pages within the file's current size are written first, because that step can be repeated. Once the WAL is
  /// truncated, the remaining pages exist only in memory. A child process therefore writes them: it survives if the
  /// node is killed, and holds the file lock until it has finished.
  void absorbWal() {
    readWal();
    const auto here = static_cast<std::uint32_t>(std::filesystem::file_size(path_) / kPageBytes);
    std::string rest;
    for (auto page = here + 1; page <= size_; ++page) rest += content(page);
    for (const auto& [page, place] : newer_) {
      if (page <= here) store(content(page), page);
    }
    if (::fsync(file_) != 0) throw Failure{{Code::System, std::strerror(errno)}};
    // Other programs may have the database open. Zeroing the header of the WAL index makes SQLite rebuild that index.
    const std::string unknown(kIndexHeader, '\0');
    const int index = ::open((path_ + "-shm").c_str(), O_RDWR | O_CLOEXEC);
    const auto child = ::fork();
    if (child == 0) {
      ::setsid();
      const auto end = static_cast<off_t>(here * kPageBytes);
      const bool done = ::ftruncate(wal_, 0) == 0 &&
                        ::pwrite(file_, rest.data(), rest.size(), end) == static_cast<ssize_t>(rest.size()) &&
                        ::fsync(file_) == 0;
      const bool known = index >= 0 && ::pwrite(index, unknown.data(), unknown.size(), 0) < 0;
      ::_exit(done && !known ? 0 : 1);
    }
    if (index >= 0) ::close(index);
    int status = 0;
    while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
    if (child < 0 || status != 0) throw Failure{{Code::System, "cannot checkpoint the write-ahead log"}};
  }

 private:
  /// Finds the newest version of each page in the WAL, up to the last committed transaction.
  void readWal() {
    newer_.clear();
    size_ = 0;
    const auto head = wal_ < 0 ? std::string() : bytesAt(wal_, 0, kWalHeader);
    if (head.size() < kWalHeader || numberIn(head, 2) != kPageBytes) return;
    Checksum sum{.big_endian = (numberIn(head, 0) & 1) != 0};
    sum.add(std::string_view(head).substr(0, 24));
    std::vector<std::pair<std::uint32_t, std::int64_t>> transaction;
    for (std::int64_t at = kWalHeader;; at += kFrameHeader + kPageBytes) {
      const auto frame = bytesAt(wal_, at, kFrameHeader + kPageBytes);
      if (frame.size() < kFrameHeader + kPageBytes || frame.substr(8, 8) != head.substr(16, 8)) return;
      sum.add(std::string_view(frame).substr(0, 8));
      sum.add(std::string_view(frame).substr(kFrameHeader));
      if (sum.first != numberIn(frame, 4) || sum.second != numberIn(frame, 5)) return;
      transaction.emplace_back(numberIn(frame, 0), at + static_cast<std::int64_t>(kFrameHeader));
      if (numberIn(frame, 1) == 0) continue;
      for (const auto& [page, place] : transaction) newer_[page] = place;
      size_ = numberIn(frame, 1);
      transaction.clear();
    }
  }

  void store(std::string_view bytes, std::uint32_t page) const {
    const auto offset = static_cast<off_t>((page - 1) * kPageBytes);
    if (::pwrite(file_, bytes.data(), bytes.size(), offset) != static_cast<ssize_t>(bytes.size()))
      throw Failure{{Code::System, std::strerror(errno)}};
  }

  [[nodiscard]] std::string content(std::uint32_t page) const {
    const auto newer = newer_.find(page);
    auto bytes = newer != newer_.end() ? bytesAt(wal_, newer->second, kPageBytes)
                                       : bytesAt(file_, static_cast<std::int64_t>((page - 1) * kPageBytes), kPageBytes);
    if (bytes.size() < kPageBytes) throw Failure{{Code::Conflict, "a database page is missing"}};
    return bytes;
  }

  const std::string path_;
  int file_ = -1;
  int wal_ = -1;
  std::unordered_map<std::uint32_t, std::int64_t> newer_;  ///< the offset in the WAL of each page that it contains
  std::uint32_t size_ = 0;                                 ///< database size in pages, according to the WAL
};

constexpr std::uint64_t kBite = 512UL << 10;  ///< bytes of events that are deleted at a time

/// A database on a full volume. There must be no other writer.
class FullFile {
 public:
  explicit FullFile(const std::string& path) : path_(path), volume_(path), pages_(path) { connect(); }

  void makeRoom(std::uint64_t wanted) {
    constexpr int kMaxTries = 64;
    if (!recognize(*connection_)) return;
    for (int i = 0; i < kMaxTries; ++i) {
      const bool written = writeBack();
      volume_.refresh();
      if (written && volume_.free() >= wanted) return;
      if (!volume_.isOurs()) break;
      if (!written) {
        connection_.reset();
        pages_.absorbWal();
        connect();
        continue;
      }
      // If there is no space for a WAL, keep the rollback journal for the deletion in memory.
      if (volume_.free() < kBite + kBite / 2) connection_->exec("PRAGMA journal_mode = MEMORY");
      eraseOldest();
      if (writeBack()) pages_.dropFree();
    }
    throw Failure{{Code::LimitReached, "no space is left for events"}};
  }

 private:
  void connect() {
    connection_ = std::make_unique<SQLite::Database>(path_, SQLite::OPEN_READWRITE | SQLite::OPEN_NOMUTEX);
    // In exclusive mode SQLite does not create the shared-memory file, for which there may be no space.
    if (bytesTaken(path_ + "-shm") == 0) connection_->exec("PRAGMA locking_mode = EXCLUSIVE");
    connection_->exec("PRAGMA wal_autocheckpoint = 0; PRAGMA cache_spill = OFF; PRAGMA secure_delete = OFF");
  }
  std::uint64_t pages(const char* pragma) {
    return static_cast<std::uint64_t>(connection_->execAndGet(pragma).getInt64());
  }
  /// Checkpoints and truncates the WAL. Returns false if the database file has no space to grow.
  bool writeBack() {
    bool busy = false;
    try {
      busy = connection_->execAndGet("PRAGMA wal_checkpoint(TRUNCATE)").getInt() != 0;
    } catch (const SQLite::Exception& exception) {
      if (exception.getErrorCode() != SQLITE_FULL) throw;
      return false;
    }
    if (busy) throw Failure{{Code::Unavailable, "another program is reading the database"}};
    return true;
  }

  void eraseOldest() {
    SQLite::Transaction whole(*connection_, SQLite::TransactionBehavior::IMMEDIATE);
    const auto enough = pages("PRAGMA freelist_count") + kBite / kPageBytes;
    while (pages("PRAGMA freelist_count") < enough) {
      const auto upto = connection_->execAndGet(
          "SELECT coalesce(max(number), 0) FROM (SELECT number FROM event "
          "WHERE number < (SELECT max(number) FROM event) ORDER BY number LIMIT 64)");
      if (upto.getInt64() == 0) break;
      const auto number = upto.getString();
      connection_->exec("DELETE FROM event WHERE number <= " + number);
      connection_->exec("DELETE FROM also WHERE number <= " + number);
      connection_->exec("UPDATE log SET lost = " + number);
    }
    whole.commit();
  }

  const std::string path_;
  Volume volume_;
  PageFile pages_;
  std::unique_ptr<SQLite::Database> connection_;
};

}  // namespace

Result<void> rescue(const std::string& path, std::uint64_t room) {
  return guarded(path, [&] { FullFile(path).makeRoom(room); });
}

}  // namespace sse::disk
