#include "setup/advice.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "base/joined.h"
#include "config/units.h"
#include "setup/channel_groups.h"
#include "setup/exposure.h"
#include "setup/public_access.h"

namespace sse::setup {
namespace {

/// The options that choose plugins, by the kind in the owner's name "<kind>/<name>".
constexpr std::array kChoosing = {"auth", "discovery", "input", "protocol", "transport"};

std::vector<std::string> chosen(const config::Values& values, const std::string& kind) {
  if (kind == "transport") return {values.string(kind)};
  return values.list(kind);
}

bool isChosen(const config::Values& values, const std::string& kind, const std::string& name) {
  const auto names = chosen(values, kind);
  return std::ranges::find(names, name) != names.end();
}

/// True if there is such an option, and the configuration sets it.
bool isSet(const config::Values& values, const char* key) {
  return values.registry().find(key) != nullptr && values.source(key) != "default" && values.has(key);
}

/// The options that are set, by the plugin that they belong to. For a secret from a file that is the option that names
/// the file.
std::map<std::string, std::vector<std::string>> setKeys(const config::Values& values) {
  std::map<std::string, std::vector<std::string>> keys;
  std::set<std::string> in_files;
  for (const auto& row : values.registry().rows()) {
    if (!row.file_of.empty() && isSet(values, row.key.c_str())) in_files.insert(row.file_of);
  }
  for (const auto& row : values.registry().rows()) {
    if (isSet(values, row.key.c_str()) && !in_files.contains(row.key)) keys[row.owner].push_back(row.key);
  }
  return keys;
}

/// Nothing else shows that the list alone does not turn CORS on.
void adviseOnOrigins(const config::Values& values, std::vector<Advice>& advice) {
  if (!values.has("http.cors.origins") || values.boolean("http.cors.enabled")) return;
  advice.push_back(
      {Level::Warning, "cors-off",
       "http.cors.origins counts for nothing without http.cors.enabled: set that as well, or remove the list"});
}

void adviseOnGroups(const config::Values& values, std::vector<Advice>& advice) {
  for (auto& text : unusedGroups(values)) advice.push_back({Level::Warning, "group-unused", std::move(text)});
}

/// A node for its own host is meant to be open.
void adviseOnOpenAuth(const config::Values& values, std::vector<Advice>& advice) {
  const bool meant = isLoopback(values.string("http.address")) && values.list("auth").size() == 1;
  if (meant || !PublicAccess::of(values).everything()) return;
  advice.push_back({Level::Warning, "auth-open",
                    "auth: open lets everybody do everything; set open.subscribe to let everybody only read"});
}

void adviseOnUnused(const config::Values& values, std::vector<Advice>& advice) {
  const bool everything = PublicAccess::of(values).everything();
  for (const auto& [owner, keys] : setKeys(values)) {
    const auto slash = owner.find('/');
    const auto kind = owner.substr(0, slash);
    const auto name = slash == std::string::npos ? std::string() : owner.substr(slash + 1);
    if (std::ranges::find(kChoosing, kind) == kChoosing.end() || isChosen(values, kind, name)) continue;
    std::string text = base::joined(keys, ", ");
    text.append(": no effect, because ").append(kind).append(" (").append(base::joined(chosen(values, kind), ", "));
    text.append(") does not name ").append(name);
    text.append(everything && kind == "auth" ? ", so everybody may do everything" : "");
    text.append("; add ").append(name).append(" to ").append(kind).append(", or remove ");
    text.append(keys.size() == 1 ? "the option" : "the options");
    advice.push_back({Level::Warning, "options-unused", std::move(text)});
  }
}

void adviseOnNeverAsked(const config::Values& values, std::vector<Advice>& advice) {
  if (!PublicAccess::of(values).everything()) return;
  const auto auth = values.list("auth");
  const std::vector<std::string> behind(std::next(std::ranges::find(auth, "open")), auth.end());
  if (behind.empty()) return;
  advice.push_back({Level::Warning, "auth-never-asked",
                    "auth: open lets everybody do everything, so " + base::joined(behind, ", ") +
                        " behind it is never asked; set open.subscribe to let everybody only read, or take open out"});
}

/// The option that names other nodes; nullptr: none does.
const char* namingPeers(const config::Values& values) {
  constexpr std::array<std::pair<const char*, const char*>, 3> kPeers = {
      {{"hosts", "hosts.peers"}, {"gossip", "gossip.hosts"}, {"dns", "dns.name"}}};
  const auto named = std::ranges::find_if(kPeers, [&](const auto& each) {
    return isChosen(values, "discovery", each.first) && isSet(values, each.second);
  });
  return named != kPeers.end() ? named->second : nullptr;
}

void adviseOnSecret(const config::Values& values, std::vector<Advice>& advice) {
  constexpr std::size_t kLeast = 8;
  const auto secret = values.string("cluster.secret");
  if (secret.empty() || secret.size() >= kLeast) return;
  advice.push_back({Level::Warning, "secret-short",
                    "cluster.secret: expected at least 8 bytes, got " + std::to_string(secret.size()) +
                        "; whoever guesses it takes part as a node. Make one by: openssl rand -hex 32"});
}

/// A secret of several lines, such as a PEM key, normally ends with a line break.
void adviseOnWhiteSpace(const config::Values& values, std::vector<Advice>& advice) {
  for (const auto& row : values.registry().rows()) {
    if (!row.secret || row.type != OptionType::String) continue;
    const auto secret = values.string(row.key);
    const auto length = secret.find_last_not_of(" \t\r\n") + 1;
    if (length == secret.size() || secret.find('\n') < length) continue;
    advice.push_back({Level::Warning, "secret-white-space",
                      row.key + ": ends with white space, which counts as part of the secret; remove it (" +
                          std::string(values.source(row.key)) + ") unless the secret's other users include it too"});
  }
}

void adviseOnPeers(const config::Values& values, std::vector<Advice>& advice) {
  if (!isChosen(values, "transport", "relay") || namingPeers(values) == nullptr) return;
  const bool proven = values.has("cluster.secret") || isSet(values, "relay.client_names");
  if (!proven && !PublicAccess::of(values).everywhere()) {
    advice.push_back(
        {Level::Warning, "peers-without-secret",
         "cluster.secret: not set, and auth asks clients for credentials, so this node links with no other; "
         "set the same secret on every node"});
  }
  if (isSet(values, "relay.tls") && values.string("relay.tls") == "on" && !values.has("tls.certificate")) {
    advice.push_back(
        {Level::Warning, "relay-tls-one-sided",
         "relay.tls: on, so peers are dialed by TLS, and this node has no tls.certificate, so its own port "
         "speaks none: nodes that are set up alike do not reach each other; set tls.certificate and tls.key"});
  }
}

}  // namespace

std::vector<Advice> adviceOn(const config::Values& values, bool open_auth) {
  std::vector<Advice> advice;
  adviseOnOrigins(values, advice);
  adviseOnGroups(values, advice);
  if (open_auth) adviseOnOpenAuth(values, advice);
  adviseOnUnused(values, advice);
  adviseOnNeverAsked(values, advice);
  adviseOnSecret(values, advice);
  adviseOnWhiteSpace(values, advice);
  adviseOnPeers(values, advice);
  return advice;
}

std::string whyNotAlone(const config::Values& values) {
  const char* option = namingPeers(values);
  if (option == nullptr) return {};
  return "transport: " + values.string("transport") + " keeps the events of one node, and " + option +
         " names other nodes, which would not get them; for a cluster use transport nats or redis, else remove " +
         option;
}

std::string whyNoEdits(const config::Values& values, const Guarantees& guarantees) {
  const char* option = namingPeers(values);
  if (guarantees.log ? guarantees.marks : option == nullptr) return {};
  const auto needs = "protocol: " + base::joined(values.list("protocol"), ", ") +
                     " needs one order of all changes, and transport " + values.string("transport");
  if (guarantees.log) return needs + " does not keep them; use disk, nats or redis";
  return needs + " has that on one node only; for a cluster use transport nats or redis, else remove " + option;
}

Advice adviceOnKeeping(const config::Values& values, const Guarantees& guarantees) {
  const auto transport = values.string("transport");
  const auto size = [](std::uint64_t bytes) { return config::formatSize(static_cast<std::int64_t>(bytes)); };
  if (!guarantees.log) {
    return {Level::Warning, "protocol-keeps",
            "the channels of protocol plugins are in memory alone: a restart loses them, and their oldest events go "
            "beyond " +
                size(values.size("grow.max_bytes")) + " of one (grow.max_bytes) or " +
                size(values.size("history.budget")) +
                " of all (history.budget); to keep them, use transport disk, nats or redis"};
  }
  const auto limits = guarantees.max_age == Duration()
                          ? "by its own limits"
                          : "after " + config::formatDuration(guarantees.max_age.count()) + ", or beyond " +
                                size(guarantees.max_bytes) + " for all channels together";
  return {Level::Warning, "protocol-keeps",
          "transport " + transport + " drops the events of protocol plugins' channels " + limits + "; the options " +
              transport + ".* change that"};
}

std::string askingForPresence(const config::Values& values, bool protocol) {
  if (!values.list("presence.channels").empty()) return "presence.channels";
  if (!ChannelGroups(values).withPresence().empty()) return "channels[].presence";
  return protocol ? "a protocol" : "";
}

std::string whyNoPresence(const config::Values& values, const Guarantees& guarantees, const std::string& asking) {
  if (asking.empty() || guarantees.presence || guarantees.one_node) return {};
  return asking + ": presence has to reach all nodes, and transport " + values.string("transport") +
         " does not do that; use relay, nats or redis, or remove " +
         (asking == "a protocol" ? "the protocol's option for it" : asking);
}

std::vector<Advice> adviceOnTransport(const config::Values& values, const Guarantees& guarantees) {
  const auto protocols = base::joined(values.list("protocol"), ", ");
  std::vector<Advice> advice;
  const auto refuse = [&](const std::string& events) {
    advice.push_back({Level::Warning, "transport-limits",
                      "transport: " + values.string("transport") + " carries no events " + events +
                          ", so publishes of them by protocol " + protocols +
                          " are refused; if your applications send some, use relay, disk, nats or redis"});
  };
  if (protocols.empty()) return advice;
  if (!guarantees.several) refuse("for several channels");
  if (!guarantees.restricted) refuse("for some clients only");
  return advice;
}

void tellAdvice(const config::Values& values, Logger& log, bool open_auth) {
  for (const auto& each : adviceOn(values, open_auth)) log.write(each.level, each.id, each.text);
}

}  // namespace sse::setup
