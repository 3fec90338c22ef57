#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/admin/page_maker.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/refusals.h"
#include "api/waiting_requests.h"
#include "base/places.h"
#include "channel/listing.h"
#include "cluster/peer_counts.h"
#include "presence/presence.h"
#include "publish/appender.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::api {

/// Serves the status, metrics and channel pages for operators. Owned by an event loop's Api, and used only on that
/// loop.
class PagesHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Authorizer& authorizer;
    PageMaker& pages;
    const channel::Listing& channels;
    const std::vector<LoopHandle>& loops;                ///< populated before the first request
    const std::function<std::string()>& render_metrics;  ///< called on a worker
    const std::function<std::string()>& status_parts;    ///< returns other modules' status as JSON; called on a worker
    cluster::PeerCounts& peers;
    const presence::Presence& presence;
    const Refusals& refusals;
    const publish::Appender& appender;
  };
  explicit PagesHandler(const Parts& parts) : parts_(parts) {}

  void metricsPage(const Request& request);   ///< `GET /metrics` [loop]
  void channelsPage(const Request& request);  ///< `GET /channels` [loop]
  void channelPage(const Request& request);   ///< `GET /channels/{channel}` [loop]
  void statusPage(const Request& request);    ///< `GET /status` [loop]

 private:
  struct Streams;  ///< status data collected from the loops so far

  void listChannels(const Request& request);
  /// Lists the channels, with subscriber counts summed over all nodes. [worker]
  void listWithPeers(const std::vector<channel::Listed>& listed, std::size_t count,
                     const PageMaker::Finish& finish) const;
  /// Responds with the details of one channel. `events` is the number of recent events to list.
  void sendChannel(const Request& request, const std::string& name, std::size_t events) const;
  void beginStatus(const Request& request);
  /// Collects the streams of each loop in turn, starting at `index`, then renders the page on a worker. [any]
  void gather(std::size_t index, const std::shared_ptr<Streams>& into, const PageMaker::Finish& finish) const;
  [[nodiscard]] std::string statusOf(Streams& streams) const;

  const Parts parts_;
};

}  // namespace sse::api
