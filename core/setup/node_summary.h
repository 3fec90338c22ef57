#pragma once

#include <string>

#include "config/values.h"

namespace sse::setup {

/// A configuration in one line: where the node listens, who may do what, how it finds other nodes. Example:
/// `https://127.0.0.1:8443 · auth jwt, then open (read only) · 2 peers by hosts`. [any]
std::string summaryOf(const config::Values& values);

}  // namespace sse::setup
