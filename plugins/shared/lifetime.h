#pragma once

#include <memory>
#include <optional>

namespace sse {

/// Lets a callback detect that the object or operation that scheduled it has ended. The owner keeps a Lifetime as a
/// member, and each callback captures `watch()` and returns early if that has expired. For an operation that can be
/// canceled, use a `std::optional<Lifetime>`: `reset` and `emplace` both expire all earlier watches.
///
/// Any thread may copy a Watch. Check it only on the owner's thread, because it does not keep the owner alive.
class Lifetime {
 public:
  using Watch = std::weak_ptr<const void>;

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;

  [[nodiscard]] Watch watch() const { return token_; }

 private:
  std::shared_ptr<const void> token_ = std::make_shared<char>();
};

/// Watches the current operation. If there is none, the result has already expired.
[[nodiscard]] inline Lifetime::Watch watchOf(const std::optional<Lifetime>& operation) {
  return operation ? operation->watch() : Lifetime::Watch();
}

}  // namespace sse
