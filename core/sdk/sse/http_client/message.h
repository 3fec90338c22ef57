#pragma once

#include <string>

#include "sse/http_client.h"
#include "sse/result.h"
#include "sse/url.h"

namespace sse::http_client {

/// A serialized HTTP request. Immutable once created.
struct Message {
  std::string bytes;
  bool head_only = false;   ///< the response will have no body
  bool repeatable = false;  ///< the request can safely be sent twice
};

/// Serializes a request. Returns Code::InvalidArgument if the method or a header is malformed, or if a header is one
/// that the client manages itself. [any]
Result<Message> messageOf(const HttpRequest& request, const Url& url);

}  // namespace sse::http_client
