#pragma once
// The requests and events of the production workload, in the API of each server.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/dialect.h"

namespace sse::bench {

struct StreamRequest {
  std::string target;
  std::vector<std::pair<std::string, std::string>> headers;
};

/// Returns the request with which a user's browser subscribes to the private and the shared channel. Only sse-cluster
/// receives `last_event_id`, which may be empty.
StreamRequest streamRequest(ServerKind kind, size_t user, std::string_view last_event_id);

/// The flags with which sse-cluster keeps current values, and the requests that load all of them and publish one.
std::vector<std::string> valuesFlags();
StreamRequest valuesRequest(size_t user);
std::string publishValueRequest(size_t number);

/// What an event's data says about the event.
struct Stamp {
  std::optional<size_t> user;  ///< the recipient; nullopt for the shared channel
  uint64_t sequence = 0;       ///< counts from 0 in each channel
  int64_t sent_ns = 0;
};

/// Returns the HTTP/1.1 request that publishes an event of 150 bytes, with an idempotency key where supported.
std::string publishRequest(ServerKind kind, const Stamp& stamp);

/// Returns the stamp in a line of an event stream, if it has one.
std::optional<Stamp> findStamp(std::string_view line);

}  // namespace sse::bench
