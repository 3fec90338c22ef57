#pragma once

#include "config/cli.h"

namespace sse::command {

/// `sse-cluster new-plugin KIND NAME [DIRECTORY]`: writes a project into a new or empty directory, and prints the
/// commands that build it. Returns the exit status. [main]
int newPlugin(const config::CommandLine& line);

}  // namespace sse::command
