#include "kernel/node_api.h"

#include <utility>

#include "net/address.h"
#include "net/socket_stream.h"
#include "setup/channel_groups.h"
#include "setup/public_access.h"
#include "sse/transport.h"

namespace sse::kernel {
namespace {

access::UserRate::Config userRateOf(const config::Values& values) {
  if (!values.has("limits.user_rate")) return {};
  const auto rate = values.integer("limits.user_rate");
  const auto burst = values.has("limits.user_burst") ? values.integer("limits.user_burst") : 2 * rate;
  const auto& exempt = values.list("limits.user_exempt");
  return {static_cast<std::uint64_t>(rate), static_cast<std::uint64_t>(burst), {exempt.begin(), exempt.end()}};
}

}  // namespace

NodeApi::NodeApi(Parts parts)
    : parts_(std::move(parts)), log_(parts_.logs.logger("server")), counters_(parts_.metrics) {
  fill();
}

void NodeApi::fill() {
  const auto& values = parts_.values;
  shared_.info = &parts_.node;
  shared_.memory = &parts_.memory;
  shared_.journal = &parts_.publishing.journal;
  shared_.publishing = &parts_.publishing;
  shared_.clients = &clients_;
  shared_.others = &parts_.others;
  shared_.peers.counts = &parts_.peer_counts;
  shared_.presence = &parts_.presence;
  shared_.counters = &counters_;
  shared_.refusals.denials().registerMetrics(parts_.metrics);
  shared_.log = log_.get();
  shared_.cors = {values.boolean("http.cors.enabled"), values.list("http.cors.origins")};
  shared_.auth_cookie = values.string("auth.cookie");
  shared_.console = values.boolean("console.enabled");
  shared_.trusted_proxies = net::Networks::parse(values.list("http.trusted_proxies")).value();
  parts_.publishing.wait_for_peers = values.string("publish.wait") == "peers";
  parts_.publishing.waits_briefly = values.string("publish.wait") == "brief";
  const setup::ChannelGroups groups(values);
  shared_.publish_rates.of_channel.set(groups.patterns(), groups.rates());
  shared_.offload = parts_.offload;
  shared_.render.metrics = [this] { return parts_.metrics.render(); };
  shared_.render.status_parts = parts_.status;
  shared_.not_ready_reason = parts_.not_ready;
  shared_.upgrades.claims = [this](std::string_view protocol) { return isUpgrade(protocol); };
  shared_.upgrades.take = [this](std::string protocol, std::string address, std::string received,
                                 net::Connected socket) {
    upgrade(std::move(protocol), std::move(address), std::move(received), std::move(socket));
  };
}

void NodeApi::usePlugins() {
  const auto auths = parts_.plugins.auths();
  shared_.auth = access::AuthChain(auths, setup::limitedOpen(parts_.values, auths));
  const auto is_set = [this](const char* key) { return parts_.values.source(key) != "default"; };
  shared_.protocols = api::Protocols(parts_.plugins.protocols(), {is_set("limits.body"), is_set("limits.body_time")});
  shared_.transport = parts_.plugins.guarantees();
  upgrades_ = parts_.plugins.upgrades();
  const auto keeps_value = [&journal = parts_.publishing.journal](std::string_view channel) {
    return journal.values() != nullptr && journal.values()->groups().has(channel);
  };
  parts_.publishing.filters.start(
      {parts_.plugins.filters(), parts_.values.size("limits.body"), keeps_value, parts_.metrics, *log_});
}

void NodeApi::answerLookups(Bus& bus, std::function<std::shared_ptr<const cluster::ClusterView>()> cluster) {
  lookups_ = std::make_unique<api::Lookups>(api::Lookups::Parts{shared_, bus, parts_.control, std::move(cluster)});
  shared_.peers.lookups = lookups_.get();
}

void NodeApi::serveExports(Bus& bus, api::Scans::ReadLog read_log) {
  scans_ = std::make_unique<api::Scans>(
      api::Scans::Parts{shared_, bus, parts_.control, parts_.metrics, std::move(read_log)});
  shared_.scans = scans_.get();
}

void NodeApi::setPublishLimits(const config::Values& values, const setup::MemorySettings& memory) {
  const char* key = "limits.publish_rate";
  shared_.publish_rates.of_publisher.set(values.has(key) ? static_cast<std::uint64_t>(values.integer(key)) : 0);
  shared_.publish_rates.of_user.set(userRateOf(values));
  const auto bytes = memory.unfinished_lines;
  shared_.writer_quota.set({static_cast<std::size_t>(values.integer("limits.writers_per_identity")), bytes});
  // One client may use half of each of these, which must be enough for the largest body of a protocol plugin.
  constexpr std::size_t kMinForProtocols = 16 << 20;
  const bool has_lines = values.has("limits.unfinished_lines");
  shared_.body_quota.set({SIZE_MAX, has_lines ? bytes : std::max(bytes, kMinForProtocols)});
  shared_.edit_quota->set(
      {SIZE_MAX, std::max({memory.default_buffers, kMinForProtocols, 4 * values.size("limits.body")})});
  shared_.state_reserve.set(values.size(values.has("grow.state_budget") ? "grow.state_budget" : "history.budget"));
}

void NodeApi::upgrade(std::string protocol, std::string address, std::string received, net::Connected socket) {
  // Accept no peers while an import is incomplete. A peer would copy the imported values, and would not know that they
  // are incomplete if the events that mark the import as unfinished have expired.
  if (parts_.publishing.has_incomplete_import) return;
  const auto connection = std::make_shared<Upgraded>();
  connection->protocol = std::move(protocol);
  connection->remote_address = std::move(address);
  connection->received = std::move(received);
  if (const auto* shown = socket.tls ? socket.tls->clientCertificate() : nullptr) connection->certificate = *shown;
  connection->stream = std::make_unique<net::SocketStream>(std::move(socket));
  parts_.control.post([this, connection] { parts_.plugins.accept(std::move(*connection)); });
}

}  // namespace sse::kernel
