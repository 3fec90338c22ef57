#pragma once

#include <string>

#include "http/head.h"
#include "net/address.h"

namespace sse::access {

/// The address of the client, as text. `direct` is the other end of the connection. If that is one of `proxies`, the
/// client is the last address of X-Forwarded-For that is not one of them, without the port that some proxies add. A
/// word in place of an address (RFC 7239 6: "unknown", "_name") is taken as it is. [any]
std::string clientAddress(const http::Head& head, const net::Address& direct, const net::Networks& proxies);

}  // namespace sse::access
