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
/// A *fork* is a new channel that exposes the content of a source channel without copying it, so no Edit carries that
/// content. A request that is authorized to read one channel and then creates another is therefore reported to the
/// filters as a fork.
class EditFilter {
 public:
  /// `identity` comes from the request's token. Filters see it until a permission to write supplies another identity.
  EditFilter(const publish::Filters& filters, std::string identity)
      : filters_(filters), identity_(std::move(identity)) {}

  /// Call it for each permission that the request is granted.
  void onAuthorized(Action action, std::string_view channel, const Decision& decision);

  /// Runs the filters on `edit`, and returns their error if it does not pass. If an Edit is attempted again after a
  /// concurrent change to its channel, the filters are called again only if its content differs.
  [[nodiscard]] Result<void> check(std::string_view channel, const Edit& edit);

  /// Returns true if `check` has failed.
  [[nodiscard]] bool hasRejected() const { return rejected_; }

 private:
  [[nodiscard]] Result<void> call(FilterEvent::Type type, std::string_view channel, std::string_view data);

  const publish::Filters& filters_;
  std::string identity_;
  std::string source_;    ///< channel that the request may read, and thus fork; empty if there is none
  std::string accepted_;  ///< digest of the last Edit that passed
  bool rejected_ = false;
};

}  // namespace sse::api
