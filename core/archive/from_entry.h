#pragma once

#include <optional>

#include "archive/record.h"
#include "channel/entry.h"

/// Converts journal entries to the records of an export file. All functions: [any]
namespace sse::archive {

/// Returns the record for an entry of the history. The caller leaves out the entries that readers do not receive, such
/// as rejected marks. Returns nullopt for entries that an export does not need: the marks that only track a writer,
/// commands to disconnect a client, ephemeral events, and the content of Durable Streams.
[[nodiscard]] std::optional<Record> recordOf(const channel::Entry& entry);

/// Returns the record for a current value. `entry` must not be an event that removes a value.
[[nodiscard]] Record valueRecordOf(const channel::Entry& entry);

/// Returns true if the entry belongs to a channel that a protocol plugin edits, such as a Durable Stream.
[[nodiscard]] bool isEdit(const channel::Entry& entry);

}  // namespace sse::archive
