#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/process.h"

namespace sse::bench {

enum class Engine : uint8_t { Nats, Redis };

/// Runs a NATS or Redis server on a free port of 127.0.0.1. The destructor stops it and deletes its data.
class EngineServer {
 public:
  /// Starts the server and waits until it listens. `sync` is the Redis `appendfsync` setting. `nats` is the NATS
  /// executable, or null to search PATH. `options` are added to the command line. Throws std::runtime_error.
  EngineServer(Engine engine, int cpu, const char* sync = "always", const char* nats = nullptr,
               const std::vector<std::string>& options = {});
  ~EngineServer();
  EngineServer(const EngineServer&) = delete;
  EngineServer& operator=(const EngineServer&) = delete;

  Engine engine() const { return engine_; }
  uint16_t port() const { return port_; }
  const Process& process() const { return *process_; }

 private:
  Engine engine_;
  uint16_t port_;
  std::string folder_;
  std::unique_ptr<Process> process_;
};

}  // namespace sse::bench
