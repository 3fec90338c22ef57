#include "transport/disk/index_writer.h"

#include <SQLiteCpp/Transaction.h>

#include "transport/disk/format.h"
#include "transport/disk/sqlite.h"

namespace sse::disk {

using log_index::LogIndex;

void IndexWriter::load(std::uint64_t last) {
  // Delete index data beyond the newest event. It exists if an operator has removed the newest events, and would be
  // wrong once their numbers are assigned again.
  forget({last, kMaxNumber});
  const log_index::Range kept{blocks_.emptyUpTo(), last};
  index_.trim(kept.after);
  applyMemoryLimit();
  for (const auto upto : blocks_.list()) {
    if (!kept.contains(upto)) continue;
    auto directory = blocks_.directory(upto);
    index_.locked([&](LogIndex& index) {
      if (directory) index.addBlock(std::move(*directory));
      index.restartTail(upto);
    });
  }
  for (bool has_room = true, done = false; !done;) {
    done = index_.locked([&](LogIndex& index) {
      feed(index, {index.tail().upto, kept.upto});
      return index.tail().upto >= kept.upto;
    });
    has_room = has_room && storeCompleted();
  }
}

/// Adds the first few thousand events in `range`.
template <typename Index>
void IndexWriter::feed(Index& index, log_index::Range range) {
  constexpr std::size_t kRowsPerStep = 4096;
  std::size_t count = 0;
  for (StatementRun rows(events_, range.after, range.upto, kRowsPerStep); rows.next(); ++count) {
    EventView event;
    event.kind = kindOf(rows.number(1));
    setChannels(event, rows.text(2));
    event.body = rows.number(3) != 0 ? "not empty" : "";
    index.add(event, {.number = rows.number(0)});
  }
  if (count < kRowsPerStep) index.advance(range.upto);
}

bool IndexWriter::step() {
  const auto empty_upto = blocks_.emptyUpTo();
  index_.trim(empty_upto);
  applyMemoryLimit();
  forget({0, empty_upto});
  storeCompleted();
  return continueRebuild(empty_upto);
}

void IndexWriter::applyMemoryLimit() {
  index_.locked([this](LogIndex& index) { index.limitMemory(memory_.table_bytes); });
}

/// Deletes what the index has stored about `range`. Writes nothing if there is no such data.
void IndexWriter::forget(log_index::Range range) {
  blocks_.erase(range);
  StatementRun(forget_erased_, range.after, range.upto).finish();
}

/// Stores all completed blocks. Returns false if the disk is full; their events then stay indexed in memory.
bool IndexWriter::storeCompleted() {
  while (const auto block = index_.locked([](LogIndex& index) { return index.nextBlock(); })) {
    if (!store(*block)) return false;
  }
  return true;
}

bool IndexWriter::continueRebuild(std::uint64_t empty_upto) {
  if (!rebuild_) {
    const auto missing = index_.locked([](LogIndex& index) { return index.firstMissing(); });
    if (!missing) return false;
    rebuild_.emplace(Rebuild{{index_.hasher(), span_, missing->after}, missing->upto});
    repairs_.push_back(*missing);
  }
  auto& [builder, end] = *rebuild_;
  builder.limitMemory(memory_.table_bytes / 2);
  builder.dropUpTo(empty_upto);
  if (!builder.completeUpTo()) feed(builder, {builder.range().upto, end});
  while (builder.range().after < end) {
    const auto upto = builder.completeUpTo();
    if (!upto && builder.range().upto < end) return true;
    if (!store(builder.encode(upto.value_or(end)))) return false;
    builder.dropUpTo(upto.value_or(end));
  }
  rebuild_.reset();
  return true;
}

bool IndexWriter::store(const log_index::Block& block) {
  if (!has_room_(block.bytes.size())) return false;
  auto directory = log_index::Directory::decode(index_.hasher(), block.bytes);
  if (!directory) throw Failure{{Code::Internal, "a new index block cannot be decoded"}};
  SQLite::Transaction transaction(db_, SQLite::TransactionBehavior::IMMEDIATE);
  blocks_.store(block);
  transaction.commit();
  index_.locked([&](LogIndex& index) { index.addBlock(std::move(*directory)); });
  return true;
}

}  // namespace sse::disk
