#include "memory/shares.h"

#include <algorithm>

namespace sse::memory {
namespace {

/// History beyond its part stops growing here, so that new streams always find some room.
constexpr std::size_t kSurplusPercent = thresholdOf(Pressure::RejectStreams) - 3;
/// How much longer existing values may grow than new ones are accepted.
constexpr std::size_t kLargerValuesPercent = 2;
constexpr std::size_t kMinHistoryPercent = 2;

/// An accounted byte can cost more than a byte of memory, and peers add to the same table meanwhile. So history and
/// values get only a fraction of the free memory at a time, and approach their thresholds from below.
constexpr std::size_t kHistoryFraction = 2;
constexpr std::size_t kValuesFraction = 4;

/// Returns the size to which `current` may grow, or must shrink, for the usage to stay at `percent` of the limit.
std::size_t sizeAt(const Usage& usage, std::size_t percent, std::size_t current, std::size_t fraction) {
  const std::size_t ceiling = percentOf(usage.limit, percent);
  if (usage.used < ceiling) return current + (ceiling - usage.used) / fraction;
  return current - std::min(current, usage.used - ceiling);
}

}  // namespace

std::size_t usableMemory(std::size_t limit, std::size_t at_start) {
  const std::size_t ceiling = percentOf(limit, kSurplusPercent);
  return ceiling - std::min(ceiling, at_start);
}

Shares sharesOf(const Usage& usage) {
  const std::size_t usable = usableMemory(usage.limit, usage.at_start);
  const std::size_t third = (usable - std::min(usable, usage.values)) / 3;
  const auto history_at = [&](std::size_t percent) {
    const std::size_t size = sizeAt(usage, percent, usage.history, kHistoryFraction);
    return usage.is_exact ? size : std::max(size, usage.history);
  };
  const auto values_at = [&](std::size_t percent) { return sizeAt(usage, percent, usage.values, kValuesFraction); };

  Shares shares;
  const std::size_t history = std::max(usage.has_history_budget ? 2 * third : third, history_at(kSurplusPercent));
  shares.min_history = percentOf(usage.limit, kMinHistoryPercent);
  shares.history = std::max(std::min(history, history_at(thresholdOf(Pressure::EvictHistory))), shares.min_history);
  const std::size_t values = usage.has_values_budget ? usage.limit : usable / 4 * 3;
  constexpr std::size_t kValuesPercent = thresholdOf(Pressure::RejectState);
  shares.new_values = std::min(values, values_at(kValuesPercent));
  shares.larger_values =
      std::min(values + percentOf(usage.limit, kLargerValuesPercent), values_at(kValuesPercent + kLargerValuesPercent));
  shares.keys = usage.limit / 8;
  shares.accepts_runs = usage.pressure < Pressure::RejectState;
  return shares;
}

}  // namespace sse::memory
