#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "members.h"
#include "sse/config.h"
#include "sse/sdk.h"

namespace consul {
namespace {

using Members = std::vector<sse::Member>;

constexpr std::array kOptions = {
    sse::Option{.key = "consul.url",
                .type = sse::OptionType::String,
                .default_text = "http://127.0.0.1:8500/v1/health/service/sse-cluster?passing=true",
                .help = "health endpoint of the service that the nodes are registered as"},
    sse::Option{.key = "consul.token",
                .type = sse::OptionType::String,
                .default_text = nullptr,
                .help = "ACL token that may read nodes and services",
                .secret = true},
    sse::Option{.key = "consul.ca_file",
                .type = sse::OptionType::String,
                .default_text = nullptr,
                .help = "PEM file of CA certificates used to verify Consul; defaults to the system trust store",
                .path = true},
    sse::Option{.key = "consul.interval",
                .type = sse::OptionType::Duration,
                .default_text = "5s",
                .help = "time between requests to Consul",
                .min = 100},
};

/// Polls Consul for the members of the cluster. Runs on the control thread.
class ConsulDiscovery final : public sse::Discovery {
 public:
  sse::Result<void> configure(sse::Host& host, std::string_view settings_json) override {
    host_ = &host;
    const sse::Settings settings(settings_json);
    interval_ = settings.duration("consul.interval");
    request_.url = settings.string("consul.url");
    const auto url = sse::urlOf(request_.url);
    if (!url) return sse::invalid("consul.url: " + url.error().text);
    shown_url_ = url->shown();
    if (settings.has("consul.token")) request_.headers = {{"X-Consul-Token", settings.string("consul.token")}};
    sse::HttpClientSettings client_settings;
    if (url->tls) {
      auto tls = host.tlsClient({.options = "consul", .ca_file = settings.string("consul.ca_file")});
      if (!tls) return tls.error();
      client_settings.tls = *tls;
    }
    auto http = host.httpClient(client_settings);
    if (!http) return http.error();
    http_ = std::move(*http);
    return {};
  }

  sse::Result<void> start() override {
    poll();
    return {};
  }

  void stop() override {
    http_.reset();
    timer_.cancel();
  }

  [[nodiscard]] sse::Readiness ready() const override {
    if (members_) return {};
    return {false, problem_.empty() ? shown_url_ + " has not responded yet" : shown_url_ + ": " + problem_};
  }

 private:
  void poll() {
    http_->send(request_, [this](const sse::Result<sse::HttpAnswer>& response) {
      updateMembers(response ? membersOf(*response) : response.error());
      timer_ = host_->loop().after(interval_, [this] { poll(); });
    });
  }

  void updateMembers(sse::Result<Members> members) {
    if (!members) return reportProblem(members.error().text);
    problem_.clear();
    if (members_ && isUnchanged(*members)) return;
    members_ = std::move(*members);
    host_->bus().publish(sse::MembershipChanged{"consul", *members_});
  }

  /// Logs `problem` unless it repeats the last one. The previous member list stays in use; without one, the node waits.
  void reportProblem(const std::string& problem) {
    if (!members_ && problem_.empty()) host_->bus().publish(sse::MembershipChanged{"consul", {}, true});
    if (std::exchange(problem_, problem) == problem) return;
    host_->log().write(sse::Level::Warning, "consul-unavailable",
                       "cannot get the nodes from Consul; keeping the previous list",
                       {{"url", shown_url_}, {"what", problem}});
  }

  [[nodiscard]] bool isUnchanged(const Members& members) const {
    return std::equal(
        members.begin(), members.end(), members_->begin(), members_->end(),
        [](const auto& a, const auto& b) { return a.address == b.address && a.http_port == b.http_port; });
  }

  sse::Host* host_ = nullptr;
  sse::HttpRequest request_;
  std::string shown_url_;  ///< the URL without its query, for log and status messages
  sse::Duration interval_{};
  std::unique_ptr<sse::HttpClient> http_;
  sse::Registration timer_;
  std::optional<Members> members_;  ///< the members in the last valid response
  std::string problem_;             ///< why the last request failed; empty if it succeeded
};

}  // namespace
}  // namespace consul

SSE_DEFINE_PLUGIN(consul::ConsulDiscovery, sse::Kind::Discovery, "consul", "1.0.0", "discovers nodes through Consul",
                  consul::kOptions);
