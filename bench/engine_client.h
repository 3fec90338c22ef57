#pragma once
// A direct client of NATS or Redis, as a baseline for the best performance that a node could reach.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "bench/engine_server.h"

namespace sse::bench {

/// One connection to the storage server. Errors throw std::runtime_error. The NATS library starts threads, so use each
/// client in a separate process.
class EngineClient {
 public:
  static std::unique_ptr<EngineClient> connect(Engine engine, uint16_t port);
  virtual ~EngineClient() = default;

  /// Creates the stream that `publish` writes to.
  virtual void makeLog() = 0;
  /// Appends one event and waits for the acknowledgement.
  virtual void publish(const std::string& event) = 0;
  /// Reads the nodes' event log from the beginning until `count` events have arrived.
  virtual void read(size_t count) = 0;
};

}  // namespace sse::bench
