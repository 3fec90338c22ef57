#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string_view>

#include "sse/event.h"

namespace sse::base {

/// A fresh tag from the system's random source. [any]
Tag randomTag();

/// The tag that spells the lowest 40 of these bits. [any]
Tag tagFromBits(std::uint64_t bits);

/// The tag that `text` spells, or nothing. [any]
std::optional<Tag> parseTag(std::string_view text);

/// As `==`, for which GCC calls memcmp. For the path of each event. [any]
inline bool sameTag(const Tag& one, const Tag& other) {
  return std::bit_cast<std::uint64_t>(one) == std::bit_cast<std::uint64_t>(other);
}

/// A 64-bit hash for tables of names: fast, not against an adversary who sees it; seeded per process. [any]
std::uint64_t hashName(std::string_view name);

/// A 64-bit hash that is the same in every process. [any]
std::uint64_t stableHash(std::string_view text, std::uint64_t seed);

/// A random number for jitter. [any]
std::uint64_t randomNumber();

}  // namespace sse::base
