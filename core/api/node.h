#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/address_set.h"
#include "access/auth_chain.h"
#include "access/cors.h"
#include "access/rate_limit.h"
#include "access/state_reserve.h"
#include "access/writer_quota.h"
#include "api/refusals.h"
#include "base/places.h"
#include "channel/journal.h"
#include "cluster/peer_counts.h"
#include "memory/budget.h"
#include "net/address.h"
#include "net/event_loop.h"
#include "presence/presence.h"
#include "publish/shared.h"
#include "resume/other_nodes.h"
#include "sse/host.h"
#include "sse/metrics.h"
#include "sse/protocol.h"
#include "sse/transport.h"
#include "stream/clients.h"
#include "stream/streamer.h"

namespace sse::api {

class Lookups;
class Scans;

/// One loop as the others see it: they post to `loop` what concerns `streamer`.
struct LoopHandle {
  net::EventLoop* loop = nullptr;
  stream::Streamer* streamer = nullptr;
};

/// The protocol plugins, and the paths that each of them answers. Immutable after start.
class Protocols {
 public:
  struct Entry {
    Protocol* plugin;
    Claim claim;
  };

  Protocols() = default;

  /// The limits that the operator has set: these count for every path.
  struct SetLimits {
    bool body = false;
    bool body_time = false;
  };
  Protocols(const std::vector<Protocol*>& plugins, SetLimits set) {
    for (auto* plugin : plugins) {
      auto& claim = entries_.emplace_back(Entry{plugin, plugin->claim()}).claim;
      if (set.body) claim.most_body = 0;
      if (set.body_time) claim.slow_bodies = false;
    }
  }

  /// The protocol that answers `path`; null: the node does. [any]
  [[nodiscard]] const Entry* find(std::string_view path) const {
    const auto is_below = [path](std::string_view claimed) {
      return path.starts_with(claimed) && (path.size() == claimed.size() || path[claimed.size()] == '/');
    };
    const auto found = std::ranges::find_if(
        entries_, [&](const Entry& entry) { return std::ranges::any_of(entry.claim.paths, is_below); });
    return found == entries_.end() ? nullptr : &*found;
  }

 private:
  std::vector<Entry> entries_;
};

/// The counters of the HTTP interface, shared by all loops. Owned by the running node. [any]
struct ApiMetrics : publish::Counters {
  using Counters::Counters;

  Gauge& writers = metrics.gauge("sse_api_writers", "PUT requests that are currently writing a run");
  Counter& streams_deferred =
      metrics.counter("sse_api_streams_deferred_total",
                      "subscriptions rejected temporarily, excluding those counted in sse_api_client_id_waits_total");
  Counter& clients_waiting =
      metrics.counter("sse_api_client_id_waits_total",
                      "subscriptions rejected temporarily because another stream is using their client ID");
  Counter& clients_replaced =
      metrics.counter("sse_api_client_id_replaced_total",
                      "streams closed because a newer stream with the same client ID replaced them");
  Counter& resumed = metrics.counter("sse_api_resumed_total", "streams opened with a Last-Event-ID");
  Counter& resumed_elsewhere = metrics.counter("sse_api_resumed_elsewhere_total",
                                               "resumed streams that were previously connected to another node");
  Counter& returned =
      metrics.counter("sse_api_returned_total", "events that an original node sent back to this cluster");
  Counter& been_to_ignored =
      metrics.counter("sse_api_been_to_ignored_total",
                      "publishes with a been_to field from an address that does not belong to an original node");
  Counter& undecided = metrics.counter(
      "sse_api_undecided_total",
      "requests rejected temporarily because no auth plugin could decide, for example while a JWKS URL is down");
  Counter& pages_refused =
      metrics.counter("sse_api_pages_refused_total",
                      "requests for /metrics, /status and /channels rejected because too many were in progress");
  Counter& limited_rate = limited("limits.publish_rate");
  Counter& limited_user_rate = limited("limits.user_rate");
  Counter& limited_user_burst = limited("limits.user_burst");
  Counter& limited_malformed = limited("malformed lines");
  Counter& limited_forbidden = limited("forbidden channels");
  Counter& limited_renewals = limited("renewal size");
  Counter& limited_channel_rate = limited("channels.publish_rate");
  Counter& limited_clients = limited("limits.clients_per_channel");
  Counter& limited_identity = limited("limits.streams_per_identity");
  Counter& limited_writers = limited("limits.writers_per_identity");
  Counter& limited_lines = limited("limits.unfinished_lines");
  Counter& limited_batches = limited("batches that wait");
  Counter& limited_patterns = limited("time for patterns");
  Counter& limited_expressions = limited("size of expressions");
  Counter& limited_values = limited("values of a channel");
  Counter& edits_again = metrics.counter("sse_api_edits_again_total",
                                         "changes by protocol plugins that were re-evaluated because a concurrent "
                                         "change to the channel was applied first");
  Counter& limited_stream = limited("stream.max_channels");
};

/// What the running node gives to the Api of each loop. Each Api hands on to its handlers only what they need. Owned by
/// the running node, outlives every Api. Filled before the first Api is made, but for `auth`, `protocols`, `transport`
/// and `loops`, which follow before the first request; after that it is safe from any thread.
struct Node {
  const NodeInfo* info = nullptr;
  memory::Budget* memory = nullptr;
  channel::Journal* journal = nullptr;
  publish::Shared* publishing = nullptr;
  stream::ClientRegistry* clients = nullptr;
  resume::OtherNodes* others = nullptr;
  /// Questions to all nodes.
  struct {
    cluster::PeerCounts* counts = nullptr;
    Lookups* lookups = nullptr;  ///< follows before the first request
  } peers;
  Scans* scans = nullptr;  ///< set before the first request
  presence::Presence* presence = nullptr;
  ApiMetrics* counters = nullptr;
  Logger* log = nullptr;
  access::AuthChain auth{std::vector<Auth*>()};
  Protocols protocols;   ///< of plugins
  Guarantees transport;  ///< what the transport promises
  Refusals refusals;
  access::Cors cors;
  std::string auth_cookie;  ///< name of the cookie that may hold a token
  net::Networks trusted_proxies;
  bool console = false;  ///< GET /console is served
  access::PublishRates publish_rates;
  access::WriterQuota writer_quota;
  access::WriterQuota body_quota;  ///< for bodies that a protocol plugin lets be larger or slower than usual
  /// For the bodies of Edits that wait for the event log. It is shared because a request may outlive its handler.
  std::shared_ptr<access::WriterQuota> edit_quota = std::make_shared<access::WriterQuota>();
  access::StateReserve state_reserve;
  std::vector<LoopHandle> loops;
  access::AddressSet original_nodes;  ///< from where `been_to` counts

  std::atomic<publish::NodeState> state{publish::NodeState::Starting};
  std::atomic<bool> can_read_log{true};   ///< see LogCompatibilityChanged
  std::atomic<bool> accepts_edits{true};  ///< false with a peer and no shared log: Edits need one order

  base::Places pages{64};        ///< for pages that are being made
  base::Places admin_pages{16};  ///< the same of admin.port, which other clients must not shut out
  /// Runs `work` on a worker for pages, which has room for as many calls as there are places.
  std::function<void(std::function<void()> work)> offload;
  /// Text that other modules produce for pages, on a worker.
  struct {
    std::function<std::string()> metrics;
    std::function<std::string()> status_parts;  ///< about the cluster and the plugins, as JSON
  } render;
  /// Why the node is not ready; empty: it is. [any]
  std::function<std::string()> not_ready_reason;
  /// The reason that /readyz gives; empty: the node is ready. `not_ready_reason` is asked for what the cluster and the
  /// plugins lack, or for the peers that a leaving node waits for. [any]
  [[nodiscard]] std::string notReady() const {
    const auto now = state.load(std::memory_order_acquire);
    if (now == publish::NodeState::Ready) return not_ready_reason();
    if (now != publish::NodeState::Starting && now != publish::NodeState::Leaving) return "draining";
    const auto awaited = not_ready_reason();
    if (now == publish::NodeState::Leaving) return awaited.empty() ? "draining" : awaited;
    return awaited.empty() ? "starting" : "starting: " + awaited;
  }
  /// Connections that change to another protocol. [any]
  struct {
    /// Whether a plugin takes those of `protocol`.
    std::function<bool(std::string_view protocol)> claims;
    /// Gives it one, with what came behind the request.
    std::function<void(std::string protocol, std::string address, std::string received, net::Connected socket)> take;
  } upgrades;
};

}  // namespace sse::api
