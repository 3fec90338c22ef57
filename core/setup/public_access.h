#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/load.h"
#include "config/values.h"
#include "sse/auth.h"
#include "sse/rights.h"

namespace sse::setup {

/// The permissions of clients without credentials. The plugin `open` grants them if `auth` lists it. A value type.
struct PublicAccess {
  bool open = false;             ///< the option `auth` lists the plugin `open`
  std::optional<Rights> rights;  ///< from the `open.*` lists; nullopt if none is set, which allows everything

  /// [any]
  static PublicAccess of(const config::Values& values);

  /// True if everybody may do everything. [any]
  [[nodiscard]] bool everything() const { return open && !rights; }
  /// True if everybody may read and publish on every channel, which is the access that a connected peer has. [any]
  [[nodiscard]] bool everywhere() const;
};

/// Returns the plugin `open` if its lists restrict what it allows, otherwise nullptr. A restricted `open` is consulted
/// separately from the others. `auths` contains the auth plugins in the order of the option `auth`. [any]
Auth* limitedOpen(const config::Values& values, const std::vector<Auth*>& auths);

/// Returns an error for each `open.*` list that is set but empty. Such a list appears to deny access, but unless
/// another list is set, `open` would allow everything. [main]
std::vector<std::string> emptyOpenLists(const config::Input& input, const config::Values& values);

}  // namespace sse::setup
