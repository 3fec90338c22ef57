#pragma once

#include <cstdint>
#include <string>

#include "sse/result.h"

namespace sse::disk {

/// Frees space on a volume that the event database at `path` has filled, until `room` bytes are available. It
/// checkpoints the WAL, and deletes the oldest events if that is not enough. A plain DELETE would not help, because it
/// needs free space itself and returns none to the file system. The caller must have exclusive use of the database.
Result<void> rescue(const std::string& path, std::uint64_t room);

}  // namespace sse::disk
