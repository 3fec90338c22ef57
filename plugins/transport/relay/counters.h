#pragma once

#include "sse/metrics.h"

namespace sse::relay {

/// The relay's metric cells. [any]
struct Counters {
  explicit Counters(Metrics& metrics)
      : links(metrics.gauge("sse_relay_links", "established links, two per peer")),
        lag(metrics.gauge("sse_relay_lag_events", "events that the slowest connected peer does not have yet")),
        receive_lag_ms(metrics.gauge("sse_relay_receive_lag_seconds",
                                     "how late the events of the slowest connected peer reach this node")),
        queued(metrics.gauge("sse_relay_queued_bytes", "bytes queued for sending to peers")),
        input(metrics.gauge("sse_relay_input_bytes", "memory used to buffer partially received messages from peers")),
        events_sent(metrics.counter("sse_relay_events_sent_total", "events sent to peers")),
        events_received(metrics.counter("sse_relay_events_received_total", "events received from peers")),
        bytes_sent(metrics.counter("sse_relay_sent_bytes_total", "bytes sent to peers")),
        bytes_received(metrics.counter("sse_relay_received_bytes_total", "bytes received from peers")),
        reconnects(metrics.counter("sse_relay_reconnects_total",
                                   "connection attempts, excluding the first attempt for each peer")),
        refused(metrics.counter("sse_relay_frames_refused_total",
                                "malformed or unexpected frames, each of which closed a link")),
        refused_connections(metrics.counter("sse_relay_refused_total",
                                            "incoming relay connections that closed before they were accepted")),
        holes(
            metrics.counter("sse_relay_holes_total",
                            "lost ranges of events reported to or by peers, excluding those in a node's initial sync")),
        refills(metrics.counter("sse_relay_refills_total",
                                "requests to a peer for the events of a third node to which this node has no link")),
        original_lag(
            metrics.gauge("sse_relay_original_lag_events", "events that the slowest original node does not have yet")),
        posts_taken(posts(metrics, "taken")),
        posts_refused(posts(metrics, "refused")),
        posts_again(posts(metrics, "again")),
        dropped_route(dropped(metrics, "route")),
        dropped_refused(dropped(metrics, "refused")),
        dropped_tries(dropped(metrics, "tries")),
        dropped_history(dropped(metrics, "history")) {}

  Gauge& links;
  Gauge& lag;
  Gauge& receive_lag_ms;  ///< exported in seconds
  Gauge& queued;
  Gauge& input;
  Counter& events_sent;
  Counter& events_received;
  Counter& bytes_sent;
  Counter& bytes_received;
  Counter& reconnects;
  Counter& refused;
  Counter& refused_connections;
  Counter& holes;
  Counter& refills;
  Gauge& original_lag;
  Counter& posts_taken;
  Counter& posts_refused;
  Counter& posts_again;
  Counter& dropped_route;
  Counter& dropped_refused;
  Counter& dropped_tries;
  Counter& dropped_history;

 private:
  static Counter& posts(Metrics& metrics, const char* outcome) {
    return metrics.counter("sse_relay_original_posts_total", "events posted to original nodes", {{"outcome", outcome}});
  }
  static Counter& dropped(Metrics& metrics, const char* reason) {
    return metrics.counter("sse_relay_original_dropped_total", "events that an original node missed",
                           {{"reason", reason}});
  }
};

}  // namespace sse::relay
