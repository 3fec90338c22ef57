#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "sse/result.h"

namespace tail {

/// Consecutive lines of a file, without their line feeds.
struct Lines {
  std::uint64_t offset = 0;  ///< the position of the first line, in bytes
  std::deque<std::string> texts;
};

/// Reads the next complete lines of the file at `path`. If `confirmed` is set, reading starts at that offset, which is
/// first saved in `<path>.offset`. Otherwise it starts at the saved offset. A missing file has no lines. [worker]
sse::Result<Lines> readLines(const std::string& path, std::optional<std::uint64_t> confirmed);

}  // namespace tail
