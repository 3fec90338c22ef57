#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace sse::bench {

/// Writes the configuration of a Mercure hub into `folder` and tells how to start it: everybody may subscribe, and
/// events are kept in memory only or, with `stored`, in a Bolt file. Its program is the hub with Caddy in it, of
/// version 1, and runs without the compatibility mode for older clients.
std::vector<std::string> mercureCommand(const std::string& program, const std::string& folder, uint16_t port,
                                        bool stored);

/// The same for Centrifugo 6, whose clients come by unidirectional SSE. Its HTTP API asks for no key. `redis`:
/// HOST:PORT of the server that carries its events, or empty.
std::vector<std::string> centrifugoCommand(const std::string& program, const std::string& folder, uint16_t port,
                                           const std::string& redis);

/// The same for @durable-streams/server, which npm has installed in the folder `installed`. It keeps its streams in
/// memory or, with `stored`, in files that it syncs before it answers.
std::vector<std::string> referenceCommand(const std::string& installed, const std::string& folder, uint16_t port,
                                          bool stored);

/// The same for Electric's durable-streams-server. It always writes files, and syncs them only with `stored`.
std::vector<std::string> electricCommand(const std::string& program, const std::string& folder, uint16_t port,
                                         bool stored);

}  // namespace sse::bench
