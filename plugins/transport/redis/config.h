#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/dialer.h"
#include "sse/result.h"
#include "transport/redis/credentials.h"

namespace sse::redis {

/// The host and port of a server.
struct Endpoint {
  std::string host;  ///< a name or a numeric address
  std::uint16_t port = 0;

  [[nodiscard]] std::string text() const;
  /// Parses "host:port", or "host" with `usual_port` as the default. On failure, returns Code::InvalidArgument with the
  /// expected format.
  static Result<Endpoint> of(std::string_view text, std::uint16_t usual_port);
  bool operator==(const Endpoint&) const = default;
};

/// The plugin's settings. Only `credentials` changes while the plugin runs. [control]
struct RedisConfig {
  std::vector<Endpoint> servers;    ///< tried in turn
  std::vector<Endpoint> sentinels;  ///< queried for the master; if empty, `servers` is used
  std::string master;               ///< the master's name in the sentinels' configuration
  std::uint32_t database = 0;
  NameService names = DialTarget().names;
  std::unique_ptr<Credentials> credentials = std::make_unique<Credentials>();  ///< never null

  std::string log;      ///< the key of the log
  std::string head;     ///< the key of the log's metadata
  std::string notices;  ///< the key of the stream for presence updates and lookups; see notices.h
  std::string values;   ///< the key of the saved current values
  /// A key that never exists; scripts declare it so that Redis Cluster redirects them during a slot migration.
  std::string guard;
  Duration timeout{};  ///< how long a publish may wait
  Duration max_age{};
  std::uint64_t max_bytes = 0;
  bool packs = false;
  /// Whether a log that this node creates stores batches (see batch.h); true also switches an existing log. If it is
  /// unset, a new log has batches unless it replaces a log without them, or `packs` is set.
  std::optional<bool> batches;
  std::uint64_t index_span = 0;  ///< event numbers per block of the channel index; see batch_index.h

  /// Reads and validates the settings. On failure, returns Code::InvalidArgument with the name of the option.
  static Result<RedisConfig> of(const Settings& settings, Host& host);
};

}  // namespace sse::redis
