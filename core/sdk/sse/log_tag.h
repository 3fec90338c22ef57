#pragma once

#include <random>
#include <string>
#include <string_view>

#include "sse/event.h"

namespace sse {

/// Returns a random epoch of 8 characters, with which a persistent transport identifies a new event log. [any]
inline std::string newLogTag() {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuv";
  std::random_device random;
  std::string tag(Tag{}.size(), ' ');
  for (auto& digit : tag) digit = kDigits[random() % kDigits.size()];
  return tag;
}

}  // namespace sse
