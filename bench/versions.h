#pragma once
#include <map>
#include <string>

#include "bench/server.h"

namespace sse::bench {

/// The versions of the measured programs, such as "6.9.1". A program that is not installed has an empty version.
struct Versions {
  std::map<ServerKind, std::string> servers;
  std::string redis;
  std::string nats;         ///< the server in PATH, which the transport `nats` uses
  std::string values_nats;  ///< the server that the row `values` uses

  /// Returns the server's version. It is empty for the baseline server, sse-bench-floor.
  std::string of(ServerKind kind) const;
};

/// Asks each installed program for its version. Electric's server and the Node.js reference server do not report one,
/// so theirs are read from the records of cargo and npm. Throws std::runtime_error if a server's version is unknown.
Versions versionsOf(const Programs& programs, int cpu);

}  // namespace sse::bench
