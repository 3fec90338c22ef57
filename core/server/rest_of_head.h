#pragma once

#include <string_view>

#include "http/head.h"

namespace sse::server {

/// Parses as much as possible of a truncated or malformed request head: the method, path, query and header lines, as
/// far as they are complete. The result's views point into `request`. [any]
http::Head restOfHead(std::string_view request);

}  // namespace sse::server
