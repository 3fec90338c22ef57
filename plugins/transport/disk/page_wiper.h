#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

struct sqlite3;
struct sqlite3_file;

namespace sse::disk {

/// Overwrites with zeros the bytes of a database file that SQLite no longer uses: free pages, and the unused parts of
/// other pages (https://sqlite.org/fileformat2.html). It bypasses the WAL, so it needs no disk space. It never changes
/// a byte that is in use, so readers are not affected, and an interrupted write does no harm.
///
/// For as long as it exists, the WAL must be fully checkpointed and the connection must hold the write lock. Used by a
/// Scrubber for one step. Throws on errors (see sqlite.h).
class PageWiper {
 public:
  explicit PageWiper(sqlite3* database);

  /// Pages are numbered from 1.
  [[nodiscard]] std::uint32_t pageCount() const { return page_count_; }
  [[nodiscard]] std::size_t pageSize() const { return page_size_; }
  [[nodiscard]] bool isFree(std::uint32_t number) const { return number < free_.size() && free_[number]; }
  [[nodiscard]] std::size_t pagesWritten() const { return written_; }

  /// Wipes one page. An overflow page is skipped, because it is wiped together with the b-tree page that refers to it.
  void wipe(std::uint32_t number);
  /// Makes the writes durable.
  void sync();

 private:
  void readFreeList(std::uint32_t trunk, std::uint32_t expected);
  [[nodiscard]] bool isPointerMap(std::uint32_t number) const;
  [[nodiscard]] bool isTreePage(std::uint32_t number, std::size_t type) const;
  void wipeTreePage(std::uint32_t number, std::string page);
  void wipeOverflowTail(const std::string& page, std::size_t type, std::size_t cell);
  [[nodiscard]] std::string read(std::uint32_t number, std::size_t bytes) const;
  void writeIfChanged(std::uint32_t number, const std::string& page, bool changed);

  /// SQLite's own file handle. Opening and closing a second descriptor would release SQLite's locks on the file.
  sqlite3_file* file_ = nullptr;
  std::size_t page_size_ = 0;
  std::size_t usable_ = 0;  ///< the page size minus the bytes reserved at the end of each page
  std::uint32_t page_count_ = 0;
  bool has_pointer_maps_ = false;
  std::vector<bool> free_;  ///< whether each page is free, by page number
  /// The number of bytes in use on each trunk page, by page number. Trunk pages store the list of free pages.
  std::map<std::uint32_t, std::size_t> trunks_;
  std::size_t written_ = 0;
};

/// The big-endian number in `size` bytes at `offset`. Bytes beyond the end count as zero. [any]
std::uint32_t bigEndianAt(const std::string& bytes, std::size_t offset, std::size_t size);

}  // namespace sse::disk
