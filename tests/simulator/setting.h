#pragma once

#include <cstdint>
#include <cstdlib>

#include "sse/units.h"

namespace sse::simulator {

/// Reads a number from the environment variable `name`, or from `alias`, which is its former name.
inline std::uint64_t setting(const char* name, const char* alias, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  if (text == nullptr) text = std::getenv(alias);
  return text == nullptr ? otherwise : parseNumber<std::uint64_t>(text).value();
}

}  // namespace sse::simulator
