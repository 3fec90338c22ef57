#pragma once

#include <cstdint>
#include <iostream>

namespace sse::simulator {

/// The seeded random number generator of one simulation. It also prints the trace.
class Rng {
 public:
  Rng(std::uint64_t seed, bool tracing) : state_(seed * 0x9e3779b97f4a7c15 + 1), tracing_(tracing) {}

  /// SplitMix64.
  std::uint64_t next() {
    state_ += 0x9e3779b97f4a7c15;
    auto mixed = (state_ ^ state_ >> 30U) * 0xbf58476d1ce4e5b9;
    mixed = (mixed ^ mixed >> 27U) * 0x94d049bb133111eb;
    return mixed ^ mixed >> 31U;
  }
  /// Returns the seed of the simulation with this index. Consecutive numbers would not do as seeds: the stream of one
  /// would be that of the other, shifted by one value.
  static std::uint64_t seedAt(std::uint64_t index) { return Rng(index, false).next(); }
  /// From 0 to `count` - 1.
  std::size_t below(std::size_t count) { return next() % count; }
  bool chance(std::size_t percent) { return below(100) < percent; }

  /// Prints a line of the trace, if tracing is on.
  template <typename... Parts>
  void trace(const Parts&... parts) const {
    if (tracing_) (std::cout << ... << parts) << '\n';
  }
  [[nodiscard]] bool tracing() const { return tracing_; }

 private:
  std::uint64_t state_;
  bool tracing_;
};

}  // namespace sse::simulator
