#pragma once
// Batched publishes, which fill an event log, and the check that the log still has them.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/server.h"

namespace sse::bench {

inline constexpr size_t kLogEventBytes = 150;

/// How events are grouped into requests. Each connection has one request in flight.
struct BatchShape {
  size_t events = 200;
  size_t connections_per_node = 2;
  bool has_keys = false;  ///< each request has an Idempotency-Key
};

/// Publishes to one event log in sweeps. A sweep is one event for each channel, and the event's data ends with the
/// number of the sweep, so every channel must hold the same consecutive numbers. It keeps no connection between calls.
/// All methods throw std::runtime_error if a node rejects an event or stops responding.
class BatchPublisher {
 public:
  explicit BatchPublisher(size_t channels) : channels_(channels) {}

  /// Publishes one sweep through the nodes at `ports`. Returns the number of events.
  uint64_t sweep(const std::vector<uint16_t>& ports, const BatchShape& shape);

  /// Publishes sweeps until their data alone exceeds `bytes`, which overflows a log of that size.
  void fill(const std::vector<uint16_t>& ports, uint64_t bytes, bool has_keys = false);

  /// Advances the sweep number as `fill` would, for a log that an earlier process has filled with `bytes`.
  void assumeFilled(uint64_t bytes) { sweeps_ += sweepsFor(bytes); }

  /// Reads a sample of the channels from their oldest event. Throws unless each is complete from the log's oldest sweep
  /// to its newest, and the log has evicted events but still holds a plausible share of `log_bytes`. Returns the
  /// approximate number of events in the log.
  uint64_t verify(uint16_t port, uint64_t log_bytes) const;

 private:
  uint64_t sweepsFor(uint64_t bytes) const { return bytes / (kLogEventBytes * channels_) + 1; }

  size_t channels_;
  uint64_t sweeps_ = 0;
};

/// Overflows the log of `node` with events that are spread over `channels` channels and that nobody will read.
void fillLog(const Server& node, uint64_t log_bytes, size_t channels);

/// Like `Server::storing`, but an sse-cluster node starts with a full log. The other servers have no size limit.
std::unique_ptr<Server> storingWithFullLog(const Server& model, uint64_t log_bytes, size_t channels);

/// Formats `bytes` for a size option such as `disk.max_size`.
std::string sizeOption(uint64_t bytes);

/// Reads a channel from its oldest retained event up to number `end - 1`, and returns the first number. Throws
/// std::runtime_error if the numbers are not consecutive.
uint64_t readBack(uint16_t port, const std::string& channel, uint64_t end);

}  // namespace sse::bench
