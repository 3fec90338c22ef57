#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "api/api.h"
#include "base/fd.h"
#include "config/values.h"
#include "net/admission.h"
#include "net/tls_context.h"
#include "server/http_server.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "stream/streamer.h"

namespace sse::kernel {

/// One HTTP loop with everything that lives on it. Owned by HttpLoops, which starts and joins its thread.
struct NodeLoop {
  /// What all loops share.
  struct Shared {
    channel::Journal& journal;
    stream::ClientRegistry& clients;
    stream::StreamMetrics& stream_metrics;
    api::Node& node;
    server::ServerMetrics& server_metrics;
    Logger& log;
    std::function<void()> after_turn;  ///< when subscribers and publishers have been served
  };

  NodeLoop(unsigned number, const Shared& shared, const stream::StreamSettings& streams,
           const server::ServerSettings& http)
      : streamer(loop, number, shared.journal, shared.clients, streams, shared.stream_metrics, shared.node.presence),
        api(shared.node, number, loop, streamer),
        server(loop, api, http, shared.server_metrics, shared.log) {
    api.attach(server);
    // Append, deliver, answer: subscribers first, and one write per connection for all answers of a turn. Peers come
    // last: waking the control thread costs more than a delivery.
    loop.atTurnEnd([this, after_turn = shared.after_turn] {
      api.settle();
      const bool deliveries = streamer.turn();
      const bool reads = server.turn();
      after_turn();
      return deliveries || reads;
    });
  }

  net::EventLoop loop;
  stream::Streamer streamer;
  api::Api api;
  server::HttpServer server;
  std::thread thread;
};

/// The loops that serve HTTP, each on a thread of its own, and calls to all of them. Their number is `http.threads`, or
/// that of the CPUs. Owned by the node.
class HttpLoops {
 public:
  struct Parts {
    const config::Values& values;
    Loop& control;  ///< the control thread's
    channel::Journal& journal;
    stream::ClientRegistry& clients;
    api::Node& api;
    Logger& log;
    Metrics& metrics;
    std::function<void()> after_turn;  ///< called on each loop when its subscribers and publishers have been served
  };
  explicit HttpLoops(const Parts& parts);
  HttpLoops(const HttpLoops&) = delete;
  HttpLoops& operator=(const HttpLoops&) = delete;

  [[nodiscard]] std::size_t size() const { return loops_.size(); }
  [[nodiscard]] const stream::StreamMetrics& streams() const { return stream_metrics_; }

  /// [main]
  void start();
  /// Runs what is posted, then ends the threads. Further calls do nothing. [main, or control while main waits]
  void stop();
  /// Ends the sleep of one loop, as there is something in the journal for it. [any]
  void wake(std::size_t loop);

  /// Runs `call(NodeLoop&)` on each loop, soon. [any]
  template <typename Call>
  void onEach(const Call& call) {
    for (auto& each : loops_) {
      each->loop.post([&loop = *each, call] { call(loop); });
    }
  }
  /// Accepts connections on `listener` from now on. [main or control]
  void listen(std::size_t loop, base::Fd listener, net::Admission& admission, bool admin);
  /// Speaks TLS with these certificates on connections that come from now on. [main or control]
  void setTls(const std::shared_ptr<const net::TlsContext>& tls);
  /// Takes what may change of the settings of streams. [control]
  void setStreams(const config::Values& values);
  /// Ends all streams over `drain.window`, and then the connections; calls `done` on the control thread. `ending` is
  /// called on the loops, with each position that streams are about to be told to resume at. [control]
  void drain(const std::function<void(std::uint64_t position)>& ending, std::function<void()> done);
  /// Calls `done` on the control thread when each loop has had one more turn. [control]
  void afterTurns(std::function<void()> done);

 private:
  /// A function for all loops to call once; when the last has done so, `done` runs on the control thread.
  std::function<void()> whenAll(std::function<void()> done);

  Loop& control_;
  const Tag tag_;
  Metrics& metrics_;
  stream::StreamMetrics stream_metrics_;
  server::ServerMetrics server_metrics_;
  std::vector<std::unique_ptr<NodeLoop>> loops_;
};

}  // namespace sse::kernel
