#pragma once

#include <string>
#include <vector>

#include "config/cli.h"

/// The commands that are clients of a node. Each returns its exit status.
namespace sse::command {

/// Exit statuses of all commands.
inline constexpr int kOk = 0;
inline constexpr int kSystem = 1;   ///< a system, server or network failure
inline constexpr int kConfig = 78;  ///< EX_CONFIG of sysexits.h

/// Prints each problem on its own line to standard error and returns kConfig. [main]
int complain(const std::vector<std::string>& problems);

/// `sse-cluster publish`. [main]
int publish(const config::CommandLine& line);

/// `sse-cluster subscribe`. Runs until its channels end or it receives SIGINT or SIGTERM. [main]
int subscribe(const config::CommandLine& line);

/// `sse-cluster export`. [main]
int exportData(const config::CommandLine& line);

/// `sse-cluster delete`. [main]
int deleteChannels(const config::CommandLine& line);

/// `sse-cluster probe`. [main]
int probe(const config::CommandLine& line);

/// `sse-cluster token new` and `token jwt`, which reads the node's configuration. Returns the exit status. [main]
int token(const config::CommandLine& line);

}  // namespace sse::command
