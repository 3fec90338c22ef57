#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace sse::channel {

/// Identifies who waits for a read of the event log, so that users can take turns and reads for clients that have
/// disconnected can be dropped. The default value stands for the node itself, including its work for publishers. [any]
struct Requester {
  std::string identity = {};       ///< empty for an anonymous client
  std::uint32_t address_hash = 0;  ///< distinguishes anonymous clients; 0 if there is an identity
  /// Expires when the client no longer needs the result. The node itself has none.
  std::optional<std::weak_ptr<const void>> interest = {};

  [[nodiscard]] bool isClient() const { return interest.has_value(); }
  [[nodiscard]] bool hasLeft() const { return interest && interest->expired(); }
};

}  // namespace sse::channel
