#pragma once

#include <cstdint>
#include <string>

#include "config/cli.h"
#include "config/values.h"
#include "sse/result.h"

namespace sse::command {

/// Which port of a node is wanted.
enum class Port : std::uint8_t {
  Http,
  Health,  ///< of health and status: that of admin.port where there is one
};

/// Where a node with these values is reached from its own host: "http://127.0.0.1:8080". InvalidArgument where its port
/// is any that is free. [any]
Result<std::string> addressOf(const config::Values& values, Port port);

/// The same for the node that the file, variables and flags of a command describe; options of plugins are not looked
/// at. InvalidArgument with the first thing that is wrong with them. [main]
Result<std::string> ownAddress(const config::CommandLine& line, Port port);

/// What `sse-cluster dev` prints. Programs read the URL from its line "Ready. The node is at URL". [any]
std::string linesToTry(const config::Values& values, std::uint16_t http_port);

}  // namespace sse::command
