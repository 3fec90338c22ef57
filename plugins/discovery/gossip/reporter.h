#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "discovery/gossip/outbox.h"
#include "sse/host.h"
#include "sse/result.h"
#include "sse/standing_warnings.h"

namespace sse::gossip {

/// Turns what the engine and the sockets tell into log lines and metrics. Owned by the plugin; the control thread's.
/// No more than kLines lines of one id in kWindow, however many are caused from outside; the next one says how many
/// were left out.
class Reporter {
 public:
  static constexpr std::size_t kLines = 20;
  static constexpr Duration kWindow{10'000};
  static constexpr Duration kClashAgain{60'000};  ///< the same clash about our own name

  explicit Reporter(Host& host);
  ~Reporter() { unjoined_.clear(); }
  Reporter(const Reporter&) = delete;
  Reporter& operator=(const Reporter&) = delete;

  /// One event of the engine. [control]
  void tell(const Event& event);

  /// What gossip.hosts stands for now: of others no warning holds. [control]
  void hosts(const std::vector<Endpoint>& endpoints);

  /// Traffic. [control]
  void packet(std::size_t in, std::size_t out);
  void stream(std::size_t in, std::size_t out);
  /// A packet or a stream that was not what it has to be: `error` says why. [control]
  void refused(const std::string& from, const Error& error);
  void refusedStream(const std::string& from, const Error& error);
  /// No descriptors are left for streams of others. [control]
  void paused();
  /// A packet that could not be sent. [control]
  void unsent();

  /// Anybody can reach this node at that endpoint, and needs no key; empty: nobody can. [control]
  void open(const std::string& where);

  /// Nodes by state. [control]
  void members(const std::array<std::size_t, 4>& by_state);
  /// The health score. [control]
  void score(int score) { score_.set(score); }

 private:
  void tellChange(const MemberChanged& change);
  void tellConflict(const NameConflict& conflict);
  void tellExchange(const ExchangeEnded& exchange);
  void tellUnjoined(const std::string& where, const std::string& reason);
  void tellThere(const std::string& where);
  void tellProbe(const ProbeEnded& probe);
  /// False where it was left out.
  bool line(Level level, std::string_view id, std::string_view text, std::string name, std::string detail);

  /// A line, and a Warned about somebody where the line was written.
  void warn(std::string_view id, std::string about, std::string text, std::string detail);

  void over(std::string_view id, std::string about) {
    host_.bus().publish(WarningEnded{std::string(id), std::move(about)});
  }

  struct Window {
    Clock::time_point begun;
    std::size_t lines = 0;
    std::size_t left_out = 0;
  };

  Host& host_;
  std::map<std::string, Window, std::less<>> windows_;  // by id, of which there are a few
  std::string own_clash_;                               // between which addresses
  Clock::time_point own_clash_told_;
  std::map<std::string, std::string> unjoined_for_;  // why hosts were not reached, by endpoint
  StandingWarnings unjoined_;                        // of them
  std::string open_;                                 // as told last
  std::array<Gauge*, 4> members_{};
  std::array<Counter*, 4> changes_{};
  Metrics& metrics_ = host_.metrics();
  Gauge& score_ = metrics_.gauge("sse_gossip_health_score",
                                 "0 when healthy; rises when this node misses replies or other nodes suspect it");
  Counter& packets_in_ = metrics_.counter("sse_gossip_packets_received_total", "UDP packets received");
  Counter& packets_out_ = metrics_.counter("sse_gossip_packets_sent_total", "UDP packets sent");
  Counter& bytes_in_ = metrics_.counter("sse_gossip_packet_bytes_received_total", "bytes received over UDP");
  Counter& bytes_out_ = metrics_.counter("sse_gossip_packet_bytes_sent_total", "bytes sent over UDP");
  Counter& stream_bytes_in_ =
      metrics_.counter("sse_gossip_stream_bytes_received_total", "bytes received over gossip's TCP connections");
  Counter& stream_bytes_out_ =
      metrics_.counter("sse_gossip_stream_bytes_sent_total", "bytes sent over gossip's TCP connections");
  Counter& accept_paused_ =
      metrics_.counter("sse_gossip_accept_paused_total",
                       "times that gossip stopped accepting connections because it ran out of file descriptors");
  Counter& refutations_ =
      metrics_.counter("sse_gossip_refutations_total", "claims about this node, such as \"suspect\", that it refuted");
  Counter& failed_probes_ = metrics_.counter("sse_gossip_probe_failures_total", "pings that got no reply");
  Histogram& rtt_ = metrics_.histogram("sse_gossip_probe_seconds", "round-trip time of pings");
};

}  // namespace sse::gossip
