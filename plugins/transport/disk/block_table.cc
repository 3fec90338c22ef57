#include "transport/disk/block_table.h"

#include <string_view>

#include "transport/disk/sqlite.h"

namespace sse::disk {
namespace {

constexpr std::size_t kPartBytes = 4000;  ///< bytes of a block per row of `index_block`; fixed by the file format

}  // namespace

log_index::Candidates BlockTable::find(const log_index::Plan& plan) {
  if (plan.scan) return scan(plan);
  std::vector<std::string> bytes;
  bytes.reserve(plan.slices.size());
  for (const auto& slice : plan.slices) bytes.push_back(read(slice.block.upto, slice.offset, slice.size));
  auto found = log_index::resolve(index_.hasher(), plan, bytes);
  if (!found.damaged) return found;
  if (found.damaged->upto > emptyUpTo())
    index_.locked([&](log_index::LogIndex& index) { index.discard(*found.damaged); });
  return scan(plan);
}

std::uint64_t BlockTable::emptyUpTo() { return selectNumber(empty_upto_); }

/// Without a block, every event is a candidate.
log_index::Candidates BlockTable::scan(const log_index::Plan& plan) {
  const bool forward = plan.direction == log_index::Direction::Forward;
  log_index::Candidates found{plan.range, {}, std::nullopt};
  StatementRun rows(forward ? oldest_ : newest_, plan.range.after, plan.range.upto, plan.limit);
  while (rows.next()) found.locations.push_back({.number = rows.number(0), .counted = true});
  if (found.locations.size() < plan.limit) return found;
  const auto end = found.locations.back().number;
  found.range = forward ? log_index::Range{plan.range.after, end} : log_index::Range{end - 1, plan.range.upto};
  return found;
}

/// Returns fewer than `size` bytes if rows are missing.
std::string BlockTable::read(std::uint64_t upto, std::size_t offset, std::size_t size) {
  std::string bytes;
  StatementRun rows(parts_, upto, offset / kPartBytes, (offset + size - 1) / kPartBytes);
  while (rows.next()) {
    const auto position = offset + bytes.size();
    const auto part = rows.text(1);
    if (rows.number(0) != position / kPartBytes || part.size() <= position % kPartBytes) break;
    bytes += part.substr(position % kPartBytes, size - bytes.size());
  }
  return bytes;
}

std::vector<std::uint64_t> BlockTable::list() {
  SQLite::Statement query(db_, "SELECT DISTINCT upto FROM index_block ORDER BY upto");
  std::vector<std::uint64_t> ends;
  for (StatementRun rows(query); rows.next();) ends.push_back(rows.number(0));
  return ends;
}

std::optional<log_index::Directory> BlockTable::directory(std::uint64_t upto) {
  using log_index::Directory;
  const auto size = Directory::encodedSize(read(upto, 0, Directory::kHeaderSize));
  if (!size) return std::nullopt;
  auto directory = Directory::decode(index_.hasher(), read(upto, 0, *size));
  if (directory && directory->range().upto != upto) return std::nullopt;
  return directory;
}

void BlockTable::store(const log_index::Block& block) {
  erase(block.range);
  const std::string_view bytes(block.bytes);
  for (std::size_t part = 0; part * kPartBytes < bytes.size(); ++part)
    StatementRun(insert_, block.range.upto, part, Blob{bytes.substr(part * kPartBytes, kPartBytes)}).finish();
}

void BlockTable::erase(log_index::Range range) { StatementRun(erase_, range.after, range.upto).finish(); }

}  // namespace sse::disk
