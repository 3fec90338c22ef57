#pragma once

#include <string>
#include <string_view>

namespace sse::postgres {

/// What `sse-cluster sql` creates.
enum class SetupPart { Log, Outbox, All };

/// The postgres input sends this when it starts, which is after the transport has started. The postgres transport then
/// suggests commands that also set up the outbox.
struct InputStarted {
  static constexpr std::string_view kTopic = "postgres.input_started/1";
};

/// Returns the shell command, in backticks, that prints the SQL to set up `part` for the node's `role`. The `schema`
/// may be empty. With an outbox, the command has a placeholder for the application's role, and a note on it follows.
/// [any]
std::string setupCommand(SetupPart part, const std::string& role, const std::string& schema);

}  // namespace sse::postgres
