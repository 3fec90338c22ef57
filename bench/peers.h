#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace sse::bench {

struct MercureConfig {
  bool is_stored = false;      ///< writes events to a Bolt file
  bool is_production = false;  ///< subscribers need a JWT, and there are no heartbeats or forced reconnects
  bool has_tls = false;        ///< uses tls.pem and tls.key in the server's folder
};

/// Writes a Mercure hub's configuration to `folder` and returns its command line. `program` is version 1 of the
/// Caddy-based hub, which runs without the compatibility mode for older clients.
std::vector<std::string> mercureCommand(const std::string& program, const std::string& folder, uint16_t port,
                                        const MercureConfig& settings);

struct CentrifugoConfig {
  std::string redis;           ///< HOST:PORT of the Redis server to use as its engine, or empty
  bool is_production = false;  ///< clients need a JWT, the HTTP API needs a key, and pings are rare
  bool has_tls = false;        ///< uses tls.pem and tls.key in the server's folder
};

/// Configures Centrifugo 6 and returns its command line. Clients use unidirectional SSE.
std::vector<std::string> centrifugoCommand(const std::string& program, const std::string& folder, uint16_t port,
                                           const CentrifugoConfig& settings);

/// Configures @durable-streams/server, which npm has installed in the folder `installed`, and returns its command line.
/// It keeps streams in memory or, with `stored`, in files that it syncs before responding.
std::vector<std::string> referenceCommand(const std::string& installed, const std::string& folder, uint16_t port,
                                          bool stored);

/// Returns the command for Electric's durable-streams-server. It always writes files, but syncs only with `stored`.
std::vector<std::string> electricCommand(const std::string& program, const std::string& folder, uint16_t port,
                                         bool stored);

}  // namespace sse::bench
