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

/// Lets new streams in as far as the node's state, limits and client ids allow. Refuses the others for now, so that
/// their clients come back: an EventSource gives up for good on any status but 200, so a client that asks for
/// `text/event-stream` gets an empty stream that says when to come back. Others get an error. Owned by the loop's Api,
/// lives on its loop.
class StreamAdmission {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    const std::atomic<publish::NodeState>& state;
    const std::atomic<bool>& can_read_log;
    const std::atomic<bool>& has_incomplete_import;
    stream::ClientRegistry& clients;
    const std::vector<LoopHandle>& loops;  ///< complete before the first request
    const stream::Streamer& streamer;
    ApiMetrics& counters;
    unsigned loop;  ///< number of this loop
  };
  explicit StreamAdmission(const Parts& parts) : parts_(parts) {}

  /// True if the node opens streams now. Refuses the request if not, as `hasRoom` and `enter` do. [loop]
  [[nodiscard]] bool isOpen(const Request& request) const;
  /// True if there is room on the channels. [loop]
  [[nodiscard]] bool hasRoom(const Request& request, const stream::Joined& joined) const;
  /// Reserves the client id that the request asks for, on the first of the channels, and a place among the streams of
  /// its user. If other streams have the id, `ClientRegistry::claim` says which of them stay. `resumes`: the client had
  /// a stream before. [loop]
  [[nodiscard]] bool enter(const Request& request, const stream::Joined& joined, const Decision& decision,
                           bool resumes) const;
  /// Refuses the stream for now; `status` is for clients that do not ask for `text/event-stream`. [loop]
  void refuse(const Request& request, std::string_view why, int status = 503) const;

 private:
  /// Whether another stream has to make room; none: refused.
  [[nodiscard]] std::optional<bool> claimClient(const Request& request, const stream::Joined& joined,
                                                const std::string& identity, bool resumes) const;
  void refuseClient(const Request& request) const;
  [[nodiscard]] bool enterIdentity(const Request& request, const std::string& channel, const std::string& identity,
                                   bool replaces) const;

  const Parts parts_;
};

}  // namespace sse::api
