#pragma once

#include <algorithm>
#include <vector>

#include "http/head.h"
#include "http/types.h"

namespace sse::server {

/// Adds `Cache-Control: no-store` to a response whose handler has set no policy. Without one, a shared cache may store
/// the response, even an error, and serve it to a client with other credentials. CORS preflights are left alone,
/// because they carry no credentials. `request` may be null. [any]
inline void addDefaultCachePolicy(std::vector<http::Header>& headers, const http::Head* request) {
  if (request != nullptr && request->method == http::Method::Options) return;
  const auto is_policy = [](const http::Header& header) { return http::sameWithoutCase(header.name, "Cache-Control"); };
  if (std::ranges::none_of(headers, is_policy)) headers.push_back({"Cache-Control", "no-store"});
}

}  // namespace sse::server
