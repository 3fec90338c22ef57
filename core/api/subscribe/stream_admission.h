#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/node.h"
#include "api/request.h"
#include "sse/auth.h"
#include "stream/clients.h"
#include "stream/streamer.h"

namespace sse::api {

/// Admits new streams if the node's state, its limits and the client IDs in use allow it. Rejections are temporary, so
/// clients should retry. An EventSource gives up permanently on any status other than 200, so a client that requests
/// `text/event-stream` receives an empty stream with a retry delay. Other clients receive an error. Owned by an event
/// loop's Api, and used only on that loop.
class StreamAdmission {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const std::atomic<publish::NodeState>& state;
    const std::atomic<bool>& can_read_log;
    const std::atomic<bool>& has_incomplete_import;
    stream::ClientRegistry& clients;
    const std::vector<LoopHandle>& loops;  ///< populated before the first request
    const stream::Streamer& streamer;
    ApiMetrics& counters;
    unsigned loop;  ///< number of this loop
    memory::Budget& memory;
    const Loop& clock;
  };
  explicit StreamAdmission(const Parts& parts) : parts_(parts) {}

  /// Returns true if the node accepts streams now. Otherwise, rejects the request, as `hasRoom` and `enter` do. [loop]
  [[nodiscard]] bool isOpen(const Request& request) const;
  /// Returns true if `limits.channels` and `limits.clients_per_channel` allow the stream. [loop]
  [[nodiscard]] bool hasRoom(const Request& request, const stream::Joined& joined) const;
  /// Reserves the requested client ID on the first channel, and a slot among the identity's streams. If other streams
  /// use the ID, `ClientRegistry::claim` decides which stay open. `resumes` is true if the client is reconnecting.
  /// [loop]
  [[nodiscard]] bool enter(const Request& request, const stream::Joined& joined, const Decision& decision,
                           bool resumes) const;
  /// Rejects the stream temporarily. `status` is sent to clients that do not request `text/event-stream`. [loop]
  void refuse(const Request& request, std::string_view why, int status = 503) const;
  /// Rejects a stream that would join a channel with presence, because the lists of clients are full. [loop]
  void refuseJoin(const Request& request) const;

 private:
  void refuseForMemory(const Request& request, const char* why, Counter& counter) const;
  /// Returns whether the new stream replaces another one, or nullopt if the request has been rejected.
  [[nodiscard]] std::optional<bool> claimClient(const Request& request, const stream::Joined& joined,
                                                const std::string& identity, bool resumes) const;
  void refuseClient(const Request& request) const;
  [[nodiscard]] bool enterIdentity(const Request& request, const std::string& channel, const std::string& identity,
                                   bool replaces) const;

  const Parts parts_;
};

}  // namespace sse::api
