#pragma once

#include <string>

namespace sse::postgres {

/// What `sse-cluster sql` creates.
enum class SetupPart { Log, Outbox };

/// Returns the shell command, in backticks, that prints the SQL to set up `part` for the node's `role`. The `schema`
/// may be empty. [any]
std::string setupCommand(SetupPart part, const std::string& role, const std::string& schema);

}  // namespace sse::postgres
