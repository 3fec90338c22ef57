#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sse/event.h"

/// A *batch* holds consecutive events of any channels in one Redis string. Integers are little-endian.
///
///     header    u32 bytes of erased records, u32 count
///     offsets   count + 1 times u32: where each record starts, and where the last one ends
///     record    u8 kind + 1, u32 size of the names, the names (each channel followed by LF),
///               then client, publisher's ID and mark or input key, each preceded by its size as a varint, then the
///               body
///
/// The Lua scripts in the folder lua/ depend on this layout up to the names. They erase a record by overwriting it with
/// zeros or by making it empty, and remove one channel from a record by padding the remaining names with LF.
/// All functions: [any]
namespace sse::redis {

/// Builds one batch. It copies the events.
class BatchEncoder {
 public:
  /// Ordinary idempotency keys are left out, because only Redis needs them.
  void add(const EventView& event);
  [[nodiscard]] std::size_t count() const { return ends_.size(); }
  /// The size of the records so far, in bytes.
  [[nodiscard]] std::size_t size() const { return records_.size(); }
  [[nodiscard]] std::string finish() const;

 private:
  std::string records_;
  std::vector<std::size_t> ends_;
};

/// Appends the event in `record`, which it points into. Appends nothing if the record is erased, and an EventKind::Hole
/// if it is damaged or of an unknown kind.
void decodeRecord(std::string_view record, const Identity& id, std::vector<EventView>& events);

/// Appends the events of a batch of `count` records that ends with `last`. If the batch is missing (empty) or its
/// offsets are damaged, appends an EventKind::Hole for each of its numbers. The index then lists all of them for every
/// channel, and stays correct if the batch returns, as it does when a slot migration is repaired.
void decodeBatch(std::string_view batch, const Identity& last, std::uint64_t count, std::vector<EventView>& events);

/// Keeps only the last of each series of holes with consecutive numbers, so that readers receive one `gap` for it.
void mergeHoles(std::vector<EventView>& events);

/// Returns an event that makes its readers receive a `gap`.
[[nodiscard]] EventView holeAt(const Identity& id);

}  // namespace sse::redis
