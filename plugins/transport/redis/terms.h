#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sse/dialer.h"
#include "sse/result.h"
#include "transport/redis/credentials.h"

namespace sse::redis {

/// Where a server is.
struct Endpoint {
  std::string host;  ///< a name or a numeric address
  std::uint16_t port = 0;

  [[nodiscard]] std::string text() const;
  /// Of "host:port", where the port may be missing. Code::InvalidArgument says what was expected.
  static Result<Endpoint> of(std::string_view text, std::uint16_t usual_port);
  bool operator==(const Endpoint&) const = default;
};

/// The plugin's settings. Only `credentials` changes while the plugin runs. [control]
struct Terms {
  std::vector<Endpoint> servers;    ///< tried in turn
  std::vector<Endpoint> sentinels;  ///< they say where the master is; empty: `servers` count
  std::string master;               ///< what the sentinels call it
  NameService names = DialTarget().names;
  std::unique_ptr<Credentials> credentials = std::make_unique<Credentials>();  ///< never null

  std::string log;      ///< the key of the log
  std::string head;     ///< the key of what is known about the log
  std::string notices;  ///< the key of notices between nodes
  std::string values;   ///< the key of the saved current values
  std::string guard;    ///< a key that never exists, which detects a slot migration
  Duration timeout{};   ///< for a publish
  Duration max_age{};
  std::uint64_t max_bytes = 0;
  bool packs = false;
  bool batches = false;          ///< whether this node switches the log to batches
  std::uint64_t index_span = 0;  ///< event numbers per block of the index

  /// Code::InvalidArgument names the option.
  static Result<Terms> of(const Settings& settings, Host& host);
};

}  // namespace sse::redis
