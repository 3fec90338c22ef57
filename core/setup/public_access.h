#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/load.h"
#include "config/values.h"
#include "sse/auth.h"
#include "sse/rights.h"

namespace sse::setup {

/// The rights of clients without credentials. The plugin `open` gives them, if `auth` names it. A value.
struct PublicAccess {
  bool open = false;             ///< `auth` names `open`
  std::optional<Rights> rights;  ///< from the lists of `open`; none: no list is set, so `open` allows everything

  /// [any]
  static PublicAccess of(const config::Values& values);

  /// True if everybody may do everything. [any]
  [[nodiscard]] bool everything() const { return open && !rights; }
  /// True if everybody may read and publish on every channel. A linked node can do the same. [any]
  [[nodiscard]] bool everywhere() const;
};

/// The plugin `open` if its lists limit what it allows; else nullptr. A limited `open` is asked apart from the others.
/// `auths`: the auth plugins in the order of the option `auth`. [any]
Auth* limitedOpen(const config::Values& values, const std::vector<Auth*>& auths);

/// Problems with the lists of `open`: a text for each list that is set but empty. Such a list reads like "nobody", but
/// without another list `open` would let everybody do everything. [main]
std::vector<std::string> emptyOpenLists(const config::Input& input, const config::Values& values);

}  // namespace sse::setup
