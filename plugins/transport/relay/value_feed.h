#pragma once

#include <cstdint>
#include <optional>

#include "sse/values.h"

namespace sse::relay {

/// Responds to one peer's requests for current values, and infers from them how much the peer has copied. A peer sends
/// a request only after it has merged the previous page, so each request acknowledges that page. A *pass* is a series
/// of requests that continues until no further page remains.
///
/// Owned by an Outbound, and used on the control thread.
class ValueFeed {
 public:
  explicit ValueFeed(const ValueSync& values) : values_(values) {}

  [[nodiscard]] ValuePage respond(const ValueQuery& query);
  /// Records that this node accepts no more publishes. The next pass that ends therefore includes all its values.
  void beginHandover() { handing_over_ = true; }

  /// True once the peer has acknowledged the last page of a pass that ended after `beginHandover`.
  [[nodiscard]] bool isHandedOver() const { return handed_over_; }
  /// True if the peer's latest request shows that it lacks nothing that this node has now.
  [[nodiscard]] bool isPeerCurrent() const;
  /// True if the peer's `latest` groups differ from this node's, so that it may discard values. False until it has sent
  /// a request.
  [[nodiscard]] bool hasOtherGroups() const { return other_groups_; }
  [[nodiscard]] std::uint64_t requests() const { return requests_; }

 private:
  const ValueSync& values_;
  std::optional<ValueQuery> latest_query_;
  std::uint64_t requests_ = 0;
  bool other_groups_ = false;
  bool handing_over_ = false;
  bool sent_last_page_ = false;  ///< a pass has ended since `beginHandover`
  bool handed_over_ = false;
};

}  // namespace sse::relay
