#include "transport/relay/hub.h"

#include <algorithm>
#include <utility>

#include "transport/relay/proof.h"

namespace sse::relay {

Hub::Hub(Host& host, Duration timeout, PeerTls tls, AllowedOriginals originals)
    : host(host),
      timeout(timeout),
      tls(std::move(tls)),
      counters(host.metrics()),
      originals_(std::move(originals)),
      started_(host.loop().now()) {}

Duration Hub::age() const { return std::chrono::duration_cast<Duration>(host.loop().now() - started_); }

Hello Hub::hello(std::uint64_t version) const {
  const auto& node = host.node();
  Hello hello;
  hello.version = version;
  hello.starting = starting() || first_sync;
  hello.secret = !node.cluster_secret.empty();
  hello.runs = version != kReleasedVersion;
  hello.values = version != kReleasedVersion && host.journal().values() != nullptr;
  hello.handover = hello.values;
  hello.lookups = version != kReleasedVersion;
  hello.tag = node.tag;
  hello.head = host.journal().ownHead();
  hello.name = node.name;
  hello.nonce = freshNonce();
  hello.age = age().count();
  return hello;
}

std::string Hub::refusalOf(const Hello& theirs, std::uint64_t version) const {
  if (theirs.version != version) {
    return "expected relay version " + std::to_string(version) + ", got " + std::to_string(theirs.version);
  }
  const auto& node = host.node();
  if (!node.guarded || !node.cluster_secret.empty() || tls.mutual()) return {};
  return "auth asks for credentials, so nodes need some too: set cluster.secret on every node, or relay.client_names "
         "where they link by TLS alone";
}

std::optional<Duration> Hub::olderBy(std::optional<std::uint64_t> age) const {
  constexpr std::uint64_t kLimit = std::uint64_t{1} << 48;
  if (!age) return std::nullopt;
  return Duration(static_cast<Duration::rep>(std::min(*age, kLimit))) - this->age();
}

void Hub::refused(const std::string& address, const std::string& reason) {
  counters.refused_connections.add();
  const auto count = refusals_.pass(host.loop().now());
  if (count == 0) return;
  host.log().write(Level::Warning, "relay-refused", "an incoming relay connection closed before it was accepted",
                   {{"address", address}, {"reason", reason}, {"count", std::to_string(count)}});
  host.bus().publish(Warned{"relay-refused", "an incoming relay connection was rejected: " + reason, address});
}

void Hub::ask(const CheckpointWanted& wanted, const std::vector<Link*>& links) {
  const Asks::Key key{wanted.node, wanted.position};
  const auto added = asks_.add(key, {links.begin(), links.end()}, host.loop().now() + timeout);
  if (added == Asks::Added::Full) tellUnknown({key});
  if (added != Asks::Added::Yes) return;
  for (auto* link : links) link->say(Ask{wanted.node, wanted.position});
}

bool Hub::take(Link& link, const Frame& frame) {
  if (const auto* ask = std::get_if<Ask>(&frame)) {
    link.say(Answer{ask->node, ask->position, host.journal().checkpointOf(ask->node, ask->position)});
    return true;
  }
  const auto* answer = std::get_if<Answer>(&frame);
  if (answer == nullptr) return std::holds_alternative<Ping>(frame);
  const auto& [node, position, checkpoint] = *answer;
  const bool known = checkpoint && checkpoint->node == node && checkpoint->position <= position;
  if (!asks_.answered({node, position}, &link, known)) return true;
  if (known) {
    host.bus().publish(CheckpointReceived{*checkpoint, position});
  } else {
    tellUnknown({{node, position}});
  }
  return true;
}

void Hub::tellUnknown(const std::vector<Asks::Key>& keys) {
  for (const auto& [node, position] : keys) host.bus().publish(CheckpointUnknown{node, position});
}

}  // namespace sse::relay
