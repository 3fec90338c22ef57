#include "transport/nats/versions.h"

#include <Poco/Exception.h>
#include <Poco/Net/StreamSocket.h>
#include <Poco/URI.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <nlohmann/json.hpp>

namespace sse::nats {
namespace {

constexpr Duration kAgain{60'000};
constexpr Duration kAgainIfUnknown{3'000};
constexpr int kSilentProbes = 3;  ///< failed probes before a warning, as servers may start together with the node
constexpr std::size_t kMaxText = 64 << 10;
const Poco::Timespan kPatience(2, 0);  ///< connect and read timeout for each server

/// Parses the major, minor and patch numbers of a version such as "2.12.4-RC.1".
std::array<int, 3> numbersOf(std::string_view version) {
  std::array<int, 3> numbers{};
  for (int& number : numbers) {
    const auto* const end = std::from_chars(version.data(), version.data() + version.size(), number).ptr;
    version.remove_prefix(std::min(version.size(), static_cast<std::size_t>(end - version.data()) + 1));
  }
  return numbers;
}

std::string greetingOf(const std::string& server) {
  try {
    const Poco::URI url(server);
    Poco::Net::StreamSocket socket;
    socket.connect(Poco::Net::SocketAddress(url.getHost(), url.getPort()), kPatience);
    socket.setReceiveTimeout(kPatience);
    std::string text;
    std::array<char, 4096> part{};
    while (text.find('\n') == std::string::npos && text.size() < kMaxText) {
      const int size = socket.receiveBytes(part.data(), part.size());
      if (size <= 0) break;
      text.append(part.data(), static_cast<std::size_t>(size));
    }
    return text;
  } catch (const Poco::Exception&) {
    return {};
  }
}

std::string memberOf(std::string_view greeting, const char* name) {
  const auto json =
      nlohmann::json::parse(greeting.substr(std::min(greeting.find('{'), greeting.size())), nullptr, false);
  const auto place = json.is_object() ? json.find(name) : json.end();
  return place != json.end() && place->is_string() ? place->get<std::string>() : "";
}

bool isGood(std::string_view version) { return numbersOf(version) >= numbersOf(kGoodVersion); }

}  // namespace

std::string tooOld(std::string_view greeting, bool has_values) {
  const auto version = memberOf(greeting, "version");
  if ((!has_values && memberOf(greeting, "cluster").empty()) || version.empty() || isGood(version)) return {};
  return memberOf(greeting, "server_name") + " " + version;
}

bool purgesSafely(std::string_view greeting) { return isGood(memberOf(greeting, "version")); }

Versions::Versions(Host& host, std::vector<std::string> servers, bool has_values, std::function<void(bool)> checked)
    : host_(host),
      servers_(std::move(servers)),
      has_values_(has_values),
      checked_(std::move(checked)),
      greetings_(servers_.size()) {
  ask();
}

void Versions::ask() {
  const auto greetings = std::make_shared<std::vector<std::string>>();
  const auto probe = [servers = servers_, greetings] {
    for (const auto& server : servers) greetings->push_back(greetingOf(server));
  };
  host_.offload(probe, [this, alive = alive_.watch(), greetings] {
    if (!alive.expired()) take(*greetings);
  });
}

void Versions::take(const std::vector<std::string>& greetings) {
  for (std::size_t i = 0; i < greetings.size(); ++i) {
    if (!memberOf(greetings[i], "version").empty()) greetings_[i] = greetings[i];
  }
  std::string old;
  std::string unknown;
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    if (const auto one = tooOld(greetings_[i], has_values_); !one.empty()) old += (old.empty() ? "" : ", ") + one;
    if (has_values_ && greetings_[i].empty()) unknown += (unknown.empty() ? "" : ", ") + servers_[i];
  }
  warn(old);
  warnUnknown(unknown);
  checked_(std::ranges::all_of(greetings_, purgesSafely));
  timer_ = host_.loop().after(unknown.empty() ? kAgain : kAgainIfUnknown, [this] { ask(); });
}

void Versions::warnUnknown(const std::string& servers) {
  const std::string id = "nats-values-not-purged";
  if (servers.empty()) return warnings_.withdraw(id, "");
  if (++silent_probes_ < kSilentProbes) return;
  const std::string text =
      "removed values are not purged, because some servers have not reported their version; start them, or remove "
      "them from nats.servers";
  if (silent_probes_ == kSilentProbes) host_.log().write(Level::Warning, id, text, {{"servers", servers}});
  warnings_.tell(host_, {id, text + ": " + servers, ""});
}

void Versions::warn(const std::string& found) {
  if (std::exchange(reported_, found) == found) return;
  const std::string id = "nats-servers-old";
  if (found.empty()) return warnings_.withdraw(id, "");
  const auto older = " are older than " + std::string(kGoodVersion);
  const auto text =
      has_values_
          ? "servers" + older + ": a crash may bring back old values, and a cluster may lose events"
          : "servers in the NATS cluster" + older + ": a network failure between them can lose or reorder events";
  host_.log().write(Level::Warning, id, text, {{"servers", found}});
  warnings_.tell(host_, {id, text + ": " + found, ""});
}

}  // namespace sse::nats
