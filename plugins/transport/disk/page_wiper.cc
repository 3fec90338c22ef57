#include "transport/disk/page_wiper.h"

#include <SQLiteCpp/Exception.h>
#include <algorithm>
#include <sqlite3.h>

#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr std::size_t kFileHeaderBytes = 100;
// The first byte of a b-tree page.
constexpr std::size_t kIndexInterior = 2;
constexpr std::size_t kTableInterior = 5;
constexpr std::size_t kIndexLeaf = 10;
constexpr std::size_t kTableLeaf = 13;

void requireOk(int status) {
  if (status != SQLITE_OK) throw SQLite::Exception(sqlite3_errstr(status), status);
}

/// Returns true if any byte changed.
bool zeroRange(std::string& page, std::size_t begin, std::size_t end) {
  if (page.find_first_not_of('\0', begin) >= end) return false;
  std::fill(page.data() + begin, page.data() + end, '\0');
  return true;
}

std::uint64_t readVarint(const std::string& page, std::size_t& offset) {
  std::uint64_t value = 0;
  for (int i = 0; i < 8; ++i) {
    const auto byte = bigEndianAt(page, offset++, 1);
    value = value << 7U | (byte & 0x7FU);
    if (byte < 0x80U) return value;
  }
  return value << 8U | bigEndianAt(page, offset++, 1);
}

}  // namespace

std::uint32_t bigEndianAt(const std::string& bytes, std::size_t offset, std::size_t size) {
  std::uint32_t number = 0;
  for (auto at = offset; at < offset + size; ++at)
    number = number << 8U | (at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0U);
  return number;
}

PageWiper::PageWiper(sqlite3* database) {
  requireOk(sqlite3_file_control(database, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file_)));
  const auto header = read(1, kFileHeaderBytes);
  const auto size = bigEndianAt(header, 16, 2);
  page_size_ = size == 1 ? 65'536 : size;
  usable_ = page_size_ - bigEndianAt(header, 20, 1);
  page_count_ = bigEndianAt(header, 28, 4);
  has_pointer_maps_ = bigEndianAt(header, 52, 4) != 0;
  readFreeList(bigEndianAt(header, 32, 4), bigEndianAt(header, 36, 4));
}

void PageWiper::readFreeList(std::uint32_t trunk, std::uint32_t expected) {
  free_.resize(std::size_t{page_count_} + 1);
  const auto damaged = [] { return Failure{{Code::Conflict, "the list of free pages is damaged"}}; };
  std::uint32_t found = 0;
  const auto add = [&](std::uint32_t number) {
    if (number < 2 || number > page_count_ || free_[number]) throw damaged();
    free_[number] = true;
    ++found;
  };
  while (trunk != 0) {
    add(trunk);
    const auto page = read(trunk, usable_);
    const auto end = trunks_[trunk] = 8 + 4 * std::size_t{bigEndianAt(page, 4, 4)};
    for (std::size_t at = 8; at < end; at += 4) add(bigEndianAt(page, at, 4));
    trunk = bigEndianAt(page, 0, 4);
  }
  if (found != expected) throw damaged();
}

void PageWiper::wipe(std::uint32_t number) {
  if (number == 0 || number > page_count_) return;
  auto page = read(number, page_size_);
  if (isFree(number)) {
    const auto trunk = trunks_.find(number);
    writeIfChanged(number, page, zeroRange(page, trunk == trunks_.end() ? 0 : trunk->second, usable_));
  } else {
    wipeTreePage(number, std::move(page));
  }
}

/// Pointer map pages exist only in a database on which someone has enabled `auto_vacuum`.
bool PageWiper::isPointerMap(std::uint32_t number) const {
  if (!has_pointer_maps_ || number < 2) return false;
  const auto regular = number - (number - 2) % (usable_ / 5 + 1);
  const auto lock_page = (1UL << 30U) / page_size_ + 1;  // the lock-byte page, in which SQLite stores nothing
  return number == (regular == lock_page ? regular + 1 : regular);
}

/// Recognizes a b-tree page by `type`, its first byte. An overflow page starts with the number of the next page
/// instead. In a file of 128 GiB or more, the high byte of a page number can equal a b-tree type. Pages of such an
/// ambiguous type are skipped.
bool PageWiper::isTreePage(std::uint32_t number, std::size_t type) const {
  if (isPointerMap(number)) return false;
  const bool is_type = type == kIndexInterior || type == kTableInterior || type == kIndexLeaf || type == kTableLeaf;
  return is_type && type << 24U > page_count_;
}

/// A malformed page is left unchanged. SQLite reports the damage when it reads the page.
void PageWiper::wipeTreePage(std::uint32_t number, std::string page) {
  const std::size_t header = number == 1 ? kFileHeaderBytes : 0;
  const std::size_t type = bigEndianAt(page, header, 1);
  if (!isTreePage(number, type)) return;
  const auto pointers = header + (type >= kIndexLeaf ? 8 : 12);
  const auto pointers_end = pointers + 2 * std::size_t{bigEndianAt(page, header + 3, 2)};
  const std::size_t stored_start = bigEndianAt(page, header + 5, 2);
  const auto content = stored_start == 0 ? 65'536 : stored_start;
  if (pointers_end > content || content > usable_) return;

  bool changed = zeroRange(page, pointers_end, content);
  // A free block starts with the offset of the next one and its own size.
  for (std::size_t end = content, block = bigEndianAt(page, header + 1, 2); block != 0;
       block = bigEndianAt(page, block, 2)) {
    const std::size_t size = bigEndianAt(page, block + 2, 2);
    if (block < end || size < 4 || block + size > usable_) return;
    end = block + size;
    changed = zeroRange(page, block + 4, end) || changed;
  }
  writeIfChanged(number, page, changed);
  for (auto at = pointers; type != kTableInterior && at < pointers_end; at += 2)
    wipeOverflowTail(page, type, bigEndianAt(page, at, 2));
}

/// Wipes the unused end of a large row's last overflow page, where SQLite leaves the page's previous contents.
void PageWiper::wipeOverflowTail(const std::string& page, std::size_t type, std::size_t cell) {
  if (type == kIndexInterior) cell += 4;
  const auto payload = readVarint(page, cell);
  if (type == kTableLeaf) readVarint(page, cell);  // the row ID
  const auto max_local = type == kTableLeaf ? usable_ - 35 : (usable_ - 12) * 64 / 255 - 23;
  const auto min_local = (usable_ - 12) * 32 / 255 - 23;
  if (payload <= max_local || cell + min_local + 4 > usable_) return;
  const auto capacity = usable_ - 4;
  const auto tail = (payload - min_local) % capacity;
  // If the remainder fits into the cell, SQLite stores it there, and all overflow pages are full.
  if (min_local + tail <= max_local) return;

  const auto is_used = [&](std::uint32_t number) { return number >= 2 && number <= page_count_ && !isFree(number); };
  auto number = bigEndianAt(page, cell + min_local, 4);
  auto full_pages = std::min<std::uint64_t>((payload - min_local) / capacity, page_count_);
  for (; full_pages > 0 && is_used(number); --full_pages) number = bigEndianAt(read(number, 4), 0, 4);
  if (!is_used(number)) return;
  auto last = read(number, page_size_);
  if (bigEndianAt(last, 0, 4) == 0) writeIfChanged(number, last, zeroRange(last, 4 + tail, usable_));
}

std::string PageWiper::read(std::uint32_t number, std::size_t bytes) const {
  std::string page(bytes, '\0');
  const auto offset = static_cast<sqlite3_int64>(number - 1) * static_cast<sqlite3_int64>(page_size_);
  const int status = file_->pMethods->xRead(file_, page.data(), static_cast<int>(bytes), offset);
  // Free pages at the end of the database need not exist in the file.
  if (status != SQLITE_IOERR_SHORT_READ) requireOk(status);
  return page;
}

void PageWiper::writeIfChanged(std::uint32_t number, const std::string& page, bool changed) {
  if (!changed) return;
  ++written_;
  const auto offset = static_cast<sqlite3_int64>(number - 1) * static_cast<sqlite3_int64>(page_size_);
  requireOk(file_->pMethods->xWrite(file_, page.data(), static_cast<int>(page.size()), offset));
}

void PageWiper::sync() { requireOk(file_->pMethods->xSync(file_, SQLITE_SYNC_NORMAL)); }

}  // namespace sse::disk
