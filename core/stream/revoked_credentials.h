#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <utility>
#include <vector>

namespace sse::stream {

/// The credentials that an auth plugin revoked at one time, identified by the numbers that it returned in
/// Decision::credential. There can be a million, so all event loops share one sorted copy. Immutable, and cheap to
/// copy. [any]
class RevokedCredentials {
 public:
  explicit RevokedCredentials(std::vector<std::uint64_t> credentials) {
    if (!std::ranges::is_sorted(credentials)) std::ranges::sort(credentials);
    sorted_ = std::make_shared<const std::vector<std::uint64_t>>(std::move(credentials));
  }
  RevokedCredentials(std::initializer_list<std::uint64_t> credentials)
      : RevokedCredentials(std::vector<std::uint64_t>(credentials)) {}

  /// Always false for 0, which marks credentials that cannot be revoked.
  [[nodiscard]] bool contains(std::uint64_t credential) const {
    return credential != 0 && std::ranges::binary_search(*sorted_, credential);
  }

 private:
  std::shared_ptr<const std::vector<std::uint64_t>> sorted_;
};

}  // namespace sse::stream
