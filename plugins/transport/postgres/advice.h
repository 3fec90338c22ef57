#pragma once

#include <string>

#include "shared/postgres/connection.h"

namespace sse::postgres::transport {

/// Appends the remedy, if one is known, to an error from the event log's functions. Commands in it are complete for the
/// node's `role`, and for the URL's `schema`, which may be empty. [any]
SqlError withAdvice(SqlError error, const std::string& role, const std::string& schema);

}  // namespace sse::postgres::transport
