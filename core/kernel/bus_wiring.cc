#include "kernel/bus_wiring.h"

#include "sse/log_status.h"
#include "sse/messages.h"
#include "stream/revoked_credentials.h"

namespace sse::kernel {
namespace {

void wireWarnings(Bus& bus, const Subscribers& parts, std::vector<Registration>& wired) {
  wired.push_back(bus.subscribe<Warned>([&board = parts.warnings, &control = parts.control](const Warned& warned) {
    board.tell(warned, control.now());
  }));
  wired.push_back(
      bus.subscribe<WarningEnded>([&board = parts.warnings](const WarningEnded& ended) { board.end(ended); }));
}

void setLogCompatible(api::Node& api, HttpLoops& loops, bool compatible) {
  api.can_read_log = compatible;
  // Do not start a second drain during a shutdown, which is already closing the streams and waiting for that to finish.
  if (compatible || api.state.load() >= publish::NodeState::Closing) return;
  loops.onEach([](NodeLoop& each) { each.streamer.drain([](std::uint64_t /*position*/) {}, nullptr); });
}

}  // namespace

std::vector<Registration> wireBus(Bus& bus, const Subscribers& parts) {
  std::vector<Registration> wired;
  wireWarnings(bus, parts, wired);
  wired.push_back(bus.subscribe<OriginalNodes>(
      [&api = parts.api](const OriginalNodes& message) { api.original_nodes.replace(message.addresses); }));
  wired.push_back(bus.subscribe<CredentialsRevoked>([&loops = parts.loops](const CredentialsRevoked& message) {
    const stream::RevokedCredentials revoked(message.credentials);
    loops.onEach([revoked](NodeLoop& each) { each.api.revoke(revoked); });
  }));
  wired.push_back(bus.subscribe<LogCompatibilityChanged>(
      [&api = parts.api, &loops = parts.loops](const LogCompatibilityChanged& message) {
        setLogCompatible(api, loops, message.compatible);
      }));
  return wired;
}

}  // namespace sse::kernel
