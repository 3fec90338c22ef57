#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "publish/filters.h"
#include "sse/auth.h"
#include "sse/channel_protocol.h"
#include "sse/result.h"

namespace sse::api {

/// Passes the Edits of one request to a ChannelProtocol through the filters. Filters can reject an Edit but not change
/// it, because the clients of such a protocol expect to read back the bytes that they wrote. Owned by the request's
/// task in ChangeHandler, and used on its loop.
///
/// A fork shows the content of its source under a new channel name without copying it, so that content is in no Edit.
/// A request that is authorized to read one channel and then creates another is therefore reported as a fork.
class EditFilter {
 public:
  /// `identity` is that of the request's token, and applies until the request is authorized to write.
  EditFilter(const publish::Filters& filters, std::string identity)
      : filters_(filters), identity_(std::move(identity)) {}

  /// Call it for each permission that the request is granted.
  void onAuthorized(Action action, std::string_view channel, const Decision& decision);

  /// Returns the errors of publish::Filters. If an Edit is attempted again after a concurrent change to its channel,
  /// the filters are called again only if its content differs.
  [[nodiscard]] Result<void> check(std::string_view channel, const Edit& edit);

  /// Returns true if `check` has failed.
  [[nodiscard]] bool hasRejected() const { return rejected_; }

 private:
  [[nodiscard]] Result<void> call(FilterEvent::Type type, std::string_view channel, std::string_view data);

  const publish::Filters& filters_;
  std::string identity_;
  std::string source_;    ///< the channel that the request may read; empty: none
  std::string accepted_;  ///< digest of the last Edit that passed
  bool rejected_ = false;
};

}  // namespace sse::api
