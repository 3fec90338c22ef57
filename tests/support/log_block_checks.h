#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "shared/log_index/block.h"

/// What the unit tests and the fuzzer check about the decoder of index blocks.
namespace sse::log_index::checks {

inline void overwriteChecksum(std::string& block, std::size_t end, std::uint32_t checksum) {
  for (std::size_t i = 0; i < 4; ++i) block[end - 4 + i] = static_cast<char>(checksum >> (8 * i));
}

/// Gives arbitrary bytes correct checksums, so that they reach the code behind those, and decodes all lists that the
/// directory names. Returns false if the decoder accepted something that breaks its guarantees.
inline bool decodesSafely(const Hasher& hasher, std::string block) {
  const auto size = Directory::encodedSize(block);
  if (!size || *size > block.size()) return !Directory::decode(hasher, block);
  overwriteChecksum(block, *size, hasher.checksum(std::string_view(block).substr(0, *size - 4), 0));
  const auto directory = Directory::decode(hasher, block);
  if (!directory) return true;
  std::vector<Slice> slices;
  for (Hash hash = 0; hash < 4; ++hash) {
    for (const auto direction : {Direction::Forward, Direction::Backward}) {
      if (directory->select(hash, directory->range(), direction, 1, slices).empty()) return false;
    }
  }
  for (const auto& slice : slices) {
    if (slice.offset < *size || std::size_t{slice.offset} + slice.size > directory->blockSize()) return false;
    if (std::size_t{slice.offset} + slice.size > block.size()) continue;
    auto list = block.substr(slice.offset, slice.size);
    overwriteChecksum(list, list.size(),
                      hasher.checksum(std::string_view(list).substr(0, list.size() - 4), slice.salt));
    std::vector<Location> locations;
    if (!decodeSlice(hasher, slice, list, locations)) continue;
    auto rest = directory->range();
    for (const auto& location : locations) {
      if (!rest.contains(location.number)) return false;
      rest.after = location.number;
    }
  }
  return true;
}

}  // namespace sse::log_index::checks
