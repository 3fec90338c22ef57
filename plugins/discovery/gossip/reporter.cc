#include "discovery/gossip/reporter.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "sse/messages.h"

namespace sse::gossip {
namespace {

constexpr std::array kStates = {"alive", "suspect", "dead", "left"};

/// An endpoint's text without its port, which is another one for each connection.
std::string hostOf(const std::string& endpoint) { return endpoint.substr(0, endpoint.rfind(':')); }

/// The reason as a label value: few, and none chosen by others.
const char* reasonOf(const Error& error) {
  switch (error.code) {
    case Code::Unauthenticated: return "key";
    case Code::PermissionDenied: return "label";
    case Code::LimitReached:
    case Code::TooLarge: return "limit";
    case Code::Timeout:
    case Code::Unavailable: return "incomplete";
    default: return "malformed";
  }
}

Counter& droppedOf(Metrics& metrics, const char* reason) {
  return metrics.counter("sse_gossip_packets_dropped_total", "UDP packets dropped", {{"reason", reason}});
}

Counter& refusedOf(Metrics& metrics, const char* reason) {
  return metrics.counter("sse_gossip_streams_refused_total",
                         "gossip TCP connections closed because of their content or for lack of capacity",
                         {{"reason", reason}});
}

constexpr const char* kReasons[] = {"key", "label", "limit", "incomplete", "malformed"};
constexpr const char* kUnsent = "unsent";

// Warnings that end when the node is there.
constexpr const char* kUnjoined = "gossip-join-failed";
constexpr const char* kUnswapped = "gossip-exchange-failed";
constexpr const char* kDead = "gossip-member-dead";

}  // namespace

Reporter::Reporter(Host& host) : host_(host) {
  // Rates do not see the first of what was not there.
  for (const auto* reason : kReasons) {
    (void)droppedOf(metrics_, reason);
    (void)refusedOf(metrics_, reason);
  }
  (void)droppedOf(metrics_, kUnsent);
  for (std::size_t i = 0; i < kStates.size(); ++i) {
    members_[i] = &metrics_.gauge("sse_gossip_members", "nodes known to discovery/gossip", {{"state", kStates[i]}});
    changes_[i] = &metrics_.counter("sse_gossip_changes_total", "node state changes", {{"state", kStates[i]}});
  }
}

bool Reporter::line(Level level, std::string_view id, std::string_view text, std::string name, std::string detail) {
  const auto now = host_.loop().now();
  auto& window = windows_.try_emplace(std::string(id)).first->second;
  if (window.lines == 0 || now - window.begun >= kWindow) window = {now, 0, window.left_out};
  if (++window.lines > kLines) {
    ++window.left_out;
    return false;
  }
  const auto left_out = std::exchange(window.left_out, 0);
  if (left_out > 0) detail += " (" + std::to_string(left_out) + " similar messages were suppressed)";
  host_.log().write(level, id, text, {{"name", std::move(name)}, {"detail", std::move(detail)}});
  return true;
}

void Reporter::warn(std::string_view id, std::string about, std::string text, std::string detail) {
  if (!line(Level::Warning, id, text, {}, detail)) return;
  host_.bus().publish(Warned{std::string(id), std::move(text) + ": " + std::move(detail), std::move(about)});
}

void Reporter::tell(const Event& event) {
  std::visit(
      [this](const auto& one) {
        using Told = std::decay_t<decltype(one)>;
        if constexpr (std::is_same_v<Told, MemberChanged>) tellChange(one);
        if constexpr (std::is_same_v<Told, NameConflict>) tellConflict(one);
        if constexpr (std::is_same_v<Told, ExchangeEnded>) tellExchange(one);
        if constexpr (std::is_same_v<Told, ProbeEnded>) tellProbe(one);
        if constexpr (std::is_same_v<Told, NameSettled>) {
          line(Level::Info, "gossip-own-name-settled", "other nodes now know this node's name at its current address",
               {}, {});
        }
        if constexpr (std::is_same_v<Told, Refuted>) {
          refutations_.add();
          line(Level::Info, "gossip-refuted", "refuted a claim about this node", {}, one.what);
        }
        if constexpr (std::is_same_v<Told, ExchangeRefused>) {
          warn("gossip-exchange-refused", {}, "rejected a node's membership list", one.error);
        }
        if constexpr (std::is_same_v<Told, TableFull>) {
          warn("gossip-table-full", {}, "the member table is full; additional nodes are ignored", one.name);
        }
      },
      event);
}

void Reporter::tellChange(const MemberChanged& change) {
  const auto& member = change.member;
  const auto where = text(member.endpoint);
  if (change.before != member.state) changes_[static_cast<std::size_t>(member.state)]->add();
  switch (member.state) {
    case NodeState::Alive:
      tellThere(where);
      if (change.before == NodeState::Alive) {
        line(Level::Info, "gossip-member-updated", "a node's metadata has changed", member.name, where);
        return;
      }
      if (change.before == NodeState::Suspect) {
        line(Level::Info, "gossip-member-refuted", "a suspect node is alive", member.name, where);
        return;
      }
      over(kDead, member.name);
      line(Level::Info, "gossip-member-joined", "a node has joined", member.name, where);
      return;
    case NodeState::Suspect:
      line(Level::Info, "gossip-member-suspect", "a node is not responding", member.name, where);
      return;
    case NodeState::Dead:
      if (!line(Level::Warning, kDead, "a node has become unreachable without leaving the cluster", member.name, where))
        return;
      host_.bus().publish(
          Warned{kDead,
                 "the node at " + where +
                     " has become unreachable without leaving the cluster: it crashed, or there is a network partition",
                 member.name});
      return;
    case NodeState::Left: line(Level::Info, "gossip-member-left", "a node has left", member.name, where); return;
  }
}

void Reporter::tellConflict(const NameConflict& conflict) {
  const auto where = text(conflict.known.endpoint) + " and " + text(conflict.claimed);
  if (conflict.ours) {
    const auto now = host_.loop().now();
    if (where == own_clash_ && now - own_clash_told_ < kClashAgain) return;
    own_clash_ = where;
    own_clash_told_ = now;
    const auto* what = "another node has this node's name, or had it until a recent crash";
    if (!line(Level::Error, "gossip-own-name-clash", what, conflict.known.name, where)) return;
    host_.bus().publish(Warned{"gossip-own-name-clash", std::string(what) + ": " + where, conflict.known.name});
  } else {
    line(Level::Warning, "gossip-name-clash",
         "two nodes have the same name, or a node has moved; the first address is used while it responds",
         conflict.known.name, where);
  }
}

void Reporter::tellExchange(const ExchangeEnded& exchange) {
  const auto where = text(exchange.with);
  if (exchange.error.empty()) {
    if (exchange.join) line(Level::Info, "gossip-joined", "joined the cluster through a host", {}, where);
    tellThere(where);
  } else if (exchange.join) {
    tellUnjoined(where, exchange.error);
  } else {
    warn(kUnswapped, where, "cannot exchange membership lists with a node", where + ": " + exchange.error);
  }
}

/// One line for each reason: a host may be gone for good, and is tried for as long as it is listed.
void Reporter::tellUnjoined(const std::string& where, const std::string& reason) {
  auto& told = unjoined_for_[where];
  if (told == reason) return;
  constexpr const char* kText = "cannot reach a host in gossip.hosts; retrying for as long as it is listed";
  if (!line(Level::Warning, kUnjoined, kText, {}, where + ": " + reason)) return;
  told = reason;
  unjoined_.tell(host_, {kUnjoined, std::string(kText) + ": " + where + ": " + reason, where});
}

/// A node answers at `where`, or is a member there.
void Reporter::tellThere(const std::string& where) {
  over(kUnswapped, where);
  if (unjoined_for_.erase(where) > 0) unjoined_.withdraw(kUnjoined, where);
}

void Reporter::hosts(const std::vector<Endpoint>& endpoints) {
  std::erase_if(unjoined_for_, [&](const auto& entry) {
    const auto& where = entry.first;
    if (std::ranges::find(endpoints, where, [](const auto& each) { return text(each); }) != endpoints.end())
      return false;
    unjoined_.withdraw(kUnjoined, where);
    return true;
  });
}

void Reporter::tellProbe(const ProbeEnded& probe) {
  if (!probe.ok) {
    failed_probes_.add();
  } else if (!probe.by_stream) {
    rtt_.observe(static_cast<std::uint64_t>(probe.rtt.count()));
  }
}

void Reporter::packet(std::size_t in, std::size_t out) {
  if (in > 0) packets_in_.add();
  if (out > 0) packets_out_.add();
  bytes_in_.add(in);
  bytes_out_.add(out);
}

void Reporter::stream(std::size_t in, std::size_t out) {
  stream_bytes_in_.add(in);
  stream_bytes_out_.add(out);
}

void Reporter::refused(const std::string& from, const Error& error) {
  droppedOf(metrics_, reasonOf(error)).add();
  warn("gossip-packet-dropped", hostOf(from), "dropped a gossip packet", from + ": " + error.text);
}

void Reporter::refusedStream(const std::string& from, const Error& error) {
  refusedOf(metrics_, reasonOf(error)).add();
  warn("gossip-stream-refused", hostOf(from), "rejected a gossip connection", from + ": " + error.text);
}

void Reporter::paused() {
  accept_paused_.add();
  warn("gossip-accept-paused", {}, "out of file descriptors for gossip connections", "retrying every 100 ms");
}

void Reporter::unsent() { droppedOf(metrics_, kUnsent).add(); }

void Reporter::open(const std::string& where) {
  if (where == open_) return;
  if (!open_.empty()) over("gossip-open", open_);
  open_ = where;
  if (open_.empty()) return;
  const auto* what =
      "gossip is unencrypted on a public address, so any host can join and read its messages; set gossip.secret_key, "
      "or set gossip.bind to a private address";
  line(Level::Warning, "gossip-open", what, {}, open_);
  host_.bus().publish(Warned{"gossip-open", what, open_, true});
}

void Reporter::members(const std::array<std::size_t, 4>& by_state) {
  for (std::size_t i = 0; i < by_state.size(); ++i) members_[i]->set(static_cast<std::int64_t>(by_state[i]));
}

}  // namespace sse::gossip
