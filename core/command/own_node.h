#pragma once

#include <cstdint>
#include <string>

#include "config/cli.h"
#include "config/values.h"
#include "sse/result.h"

namespace sse::command {

/// Selects one of a node's ports.
enum class Port : std::uint8_t {
  Http,
  Health,  ///< the port for health and status requests, which is admin.port if that is set
};

/// Returns the local URL of a node with this configuration, such as "http://127.0.0.1:8080". Fails with InvalidArgument
/// if the node picks any free port. [any]
Result<std::string> addressOf(const config::Values& values, Port port);

/// Like `addressOf`, but reads the configuration from the command's file, environment variables and flags, ignoring
/// plugin options. Fails with InvalidArgument for the first configuration error. [main]
Result<std::string> ownAddress(const config::CommandLine& line, Port port);

/// Returns the startup message of `sse-cluster dev`, with example commands. Programs read the URL from its line "Ready.
/// The node is at URL". [any]
std::string linesToTry(const config::Values& values, std::uint16_t http_port);

}  // namespace sse::command
