#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "sse/host.h"

namespace sse::conformance {

/// Forwards a plugin's calls to another host, and records its HTTP requests and the activity of the sockets that it
/// watches. It cannot see I/O on other threads. Outlives the plugin; its threads are those of `sse::Host`.
///
/// The headers in this folder are not installed, so changing them needs no new SDK revision.
class ObservedHost final : public Host, private Loop {
 public:
  struct Traffic {
    std::size_t attempts = 0;   ///< HTTP requests, and watches of client sockets
    std::size_t responses = 0;  ///< HTTP responses with a status below 500, and arrivals of data on a socket
    std::size_t failures = 0;   ///< other results of HTTP requests, and sockets that were closed or broken
  };

  /// Must be called before the plugin receives this host.
  void forwardTo(Host& host) { inner_ = &host; }

  [[nodiscard]] const Traffic& traffic() const { return traffic_; }
  /// Whether a response may be on its way. For the plugin's own sockets, this is an estimate. [control]
  [[nodiscard]] bool expectsResponse() const;

  Loop& loop() override { return *this; }
  Result<std::unique_ptr<HttpClient>> httpClient(const HttpClientSettings& settings) override;

  Bus& bus() override { return inner_->bus(); }
  Logger& log() override { return inner_->log(); }
  Metrics& metrics() override { return inner_->metrics(); }
  Journal& journal() override { return inner_->journal(); }
  [[nodiscard]] const NodeInfo& node() const override { return inner_->node(); }
  void offload(std::function<void()> work, std::function<void()> done) override {
    inner_->offload(std::move(work), std::move(done));
  }
  Result<std::shared_ptr<const TlsClient>> tlsClient(const TlsClientSettings& settings) override {
    return inner_->tlsClient(settings);
  }
  void publish(const Publication& event, std::string_view key, Published done) override {
    inner_->publish(event, key, std::move(done));
  }

 private:
  class Client;

  Registration after(Duration delay, std::function<void()> call) override;
  Registration watch(int fd, std::uint32_t interest, std::function<void(std::uint32_t)> call) override;
  void post(std::function<void()> call) override { inner_->loop().post(std::move(call)); }
  [[nodiscard]] Clock::time_point now() const override { return inner_->loop().now(); }

  /// Called whenever the plugin may write to one of its sockets.
  void notePossibleRequest();
  void noteReadable(int fd);

  Host* inner_ = nullptr;
  Traffic traffic_;
  /// The callback of each pending request or watched socket holds a copy, so canceling it lowers the use count.
  std::shared_ptr<bool> request_token_ = std::make_shared<bool>();
  std::shared_ptr<bool> socket_token_ = std::make_shared<bool>();
  Clock::time_point sockets_idle_at_;  ///< in real time
};

}  // namespace sse::conformance
