#pragma once
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "bench/alternation.h"
#include "bench/engine_server.h"
#include "bench/line_socket.h"

namespace sse::bench {

/// A command in the Redis protocol.
std::string encodeRedisCommand(std::initializer_list<std::string_view> words);

/// Redis Streams used directly, for comparison with the `redis` transport: one stream per channel, trimmed by MAXLEN.
/// It has no idempotency keys and no order across channels. Owns its Redis server. All methods throw
/// std::runtime_error if Redis returns an error or unexpected data.
class RedisStreams {
 public:
  /// Fills the streams, which together retain about `log_bytes` of data.
  RedisStreams(size_t channels, uint64_t log_bytes);

  /// Adds one event to each stream, in pipelines of `batch_events` commands. Returns the number of events.
  uint64_t sweep(size_t batch_events);

  /// Adds one event for a reader that is blocked in XREAD. Returns the microseconds until the reader has it.
  uint32_t deliverOne();

  /// Checks that a stream ends with the event of the last sweep.
  void verify();

  Usage usage() const;

 private:
  void blockReader();

  size_t channels_;
  uint64_t max_length_;
  uint64_t sweeps_ = 0;
  uint64_t delivered_ = 0;
  std::unique_ptr<EngineServer> redis_;
  LineSocket writer_;
  LineSocket reader_;
};

}  // namespace sse::bench
