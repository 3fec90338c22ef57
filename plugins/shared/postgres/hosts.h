#pragma once

#include <libpq-fe.h>
#include <string>
#include <vector>

namespace sse::postgres {

/// Returns one connection string for each host of `url`, in order, and always at least one. The hosts may also come
/// from the environment or a service file. [worker]
std::vector<std::string> splitByHost(const std::string& url);

/// Returns a connection string for the address at which `connection` has reached the only host of `url`. A host name
/// may have other addresses that do not respond. [any]
std::string withAddressOf(const PGconn* connection, const std::string& url);

}  // namespace sse::postgres
