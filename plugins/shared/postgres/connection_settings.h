#pragma once

#include <libpq-fe.h>
#include <map>
#include <optional>
#include <string>

namespace sse::postgres {

/// The values of libpq's connection parameters, such as `host`, by name. Parameters that are not set are absent.
using ConnectionSettings = std::map<std::string, std::string>;

/// Returns what a connection string sets, or nothing if libpq cannot parse it. [any]
std::optional<ConnectionSettings> parseSettings(const std::string& text);
/// Returns a connection's settings, including those from the environment and a service file. [any]
ConnectionSettings settingsInUse(PGconn* connection);
/// Returns a connection string of key=value pairs. [any]
std::string formatSettings(const ConnectionSettings& settings);

}  // namespace sse::postgres
