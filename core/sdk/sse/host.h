#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sse/build_id.h"
#include "sse/bus.h"
#include "sse/channel_pattern.h"
#include "sse/channel_set.h"
#include "sse/http_client.h"
#include "sse/journal.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/metrics.h"
#include "sse/presence.h"
#include "sse/protocol.h"
#include "sse/result.h"
#include "sse/tls.h"

namespace sse {

/// Facts of the running node that plugins need and cannot change.
struct NodeInfo {
  std::string name;  ///< unique in the cluster
  Tag tag{};         ///< this process
  std::string version;
  std::uint16_t http_port = 0;  ///< as bound; 0 before the node listens
  bool http_tls = false;        ///< whether the HTTP port spoke TLS when the node started
  std::string cluster_secret;   ///< empty: none; never logged
  bool guarded = false;         ///< not everybody may read and publish on every channel, as nodes do
};

/// What the kernel gives to one plugin: enough that it needs no thread of its own. Owned by the kernel, outlives the
/// plugin.
class SSE_PUBLIC Host {
 public:
  virtual ~Host() = default;

  virtual Bus& bus() = 0;                                  ///< [any]
  virtual Loop& loop() = 0;                                ///< the control thread's. [any]
  virtual Logger& log() = 0;                               ///< lines carry the plugin's kind and name. [any]
  virtual Metrics& metrics() = 0;                          ///< [any]
  virtual Journal& journal() = 0;                          ///< [any]
  [[nodiscard]] virtual const NodeInfo& node() const = 0;  ///< [any]

  /// Runs `work` on a worker thread, then `done` on the control thread. Both may run after the plugin has stopped:
  /// capture a weak reference. Where the host has no room for more calls `work` is left out and `done` runs all the
  /// same, so what `work` sets has to say "not done, try again later" until then. [control]
  virtual void offload(std::function<void()> work, std::function<void()> done) = 0;

  /// The client's side of TLS, so that no plugin needs a TLS library of its own. Reads the files now.
  /// Code::InvalidArgument names option and file; Code::Unsupported in a host without TLS. [any]
  virtual Result<std::shared_ptr<const TlsClient>> tlsClient(const TlsClientSettings& settings) {
    return Error{Code::Unsupported, settings.options + ": this host offers no TLS"};
  }

  /// A client for HTTP services, with connections and limits of its own. Opens nothing before the first request, so it
  /// may be made in `configure`. Code::Unsupported in a host without one. [control]
  virtual Result<std::unique_ptr<HttpClient>> httpClient(const HttpClientSettings& settings) {
    (void)settings;
    return Error{Code::Unsupported, "this host offers no HTTP client"};
  }

  /// Clients of Subscription::present, on all nodes, whose channels begin so: at most `most`. [any]
  [[nodiscard]] virtual PresentClients present(std::string_view beginning, std::size_t most) const {
    (void)beginning, (void)most;
    return {};
  }

  /// The channels that fit a pattern, which is given by its name in a list of channels (see ChannelPattern).
  /// Code::InvalidArgument says what is wrong with it; Code::Unsupported in a host without patterns. [any]
  virtual Result<std::shared_ptr<const ChannelSet>> pattern(std::string_view name) {
    (void)name;
    return Error{Code::Unsupported, "this host has no patterns"};
  }

  /// The same for a URL pattern (https://urlpattern.spec.whatwg.org), such as `https://example.com/books/:id`. The
  /// channels' names begin with the pattern's own text. [any]
  virtual Result<std::shared_ptr<const ChannelSet>> urlPattern(std::string_view text) {
    const auto name = ChannelPattern::urlPatternName(text);
    if (!name) return name.error();
    return pattern(*name);
  }

  using Published = std::function<void(const Result<std::string>& id)>;
  /// For an Input: publishes events in the order of the calls, without asking auth plugins. `judged` and `reply` do not
  /// count. An event whose `key` was published in the last two minutes, on any node, is not published again, and gets
  /// the first one's id. So does one that is among the last 20,000 with a key, with the same data. An empty key is
  /// none.
  ///
  /// `done` is called once, on the control thread, after `publish` has returned: with the id when the transport's log
  /// or all linked peers have the event. It may be called after the plugin has stopped, so capture a weak reference.
  /// Code::Unavailable: not now, repeat it with the same key. Any other error is for good. [control]
  virtual void publish(const Publication& event, std::string_view key, Published done) {
    (void)event, (void)key;
    loop().post([done = std::move(done)] { done(Error{Code::Unsupported, "this host takes no events of plugins"}); });
  }
};

}  // namespace sse
