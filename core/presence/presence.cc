#include "presence/presence.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "sse/presence_part.h"

namespace sse::presence {

std::size_t Roster::bytesOf(std::string_view channel, std::string_view client, std::string_view about) {
  // This includes the copies that are made when nodes exchange their full lists.
  constexpr std::size_t kOverhead = 450;
  return kOverhead + channel.size() + client.size() + about.size();
}

PresentClient Roster::rowOf(const std::string& channel, const Clients::value_type& client) {
  return {channel, client.first, client.second.since, client.second.about};
}

bool Roster::enter(const Tag& node, const PresentClient& client) {
  const std::lock_guard lock(mutex_);
  const auto [entry, fresh] = of(client)[client.channel].try_emplace(client.client);
  auto& seen = entry->second;
  if (fresh) {
    seen.since = client.since;
    seen.about = client.about;
    ++size_;
    bytes_ += bytesOf(client.channel, client.client, seen.about);
    ++versions_[versionIndex(client.channel)];
  }
  if (std::ranges::find(seen.nodes, node) == seen.nodes.end()) seen.nodes.push_back(node);
  return fresh;
}

bool Roster::leave(const Tag& node, const PresentClient& client) {
  const std::lock_guard lock(mutex_);
  auto& channels = of(client);
  const auto channel = channels.find(client.channel);
  if (channel == channels.end()) return false;
  const auto seen = channel->second.find(client.client);
  if (seen == channel->second.end() || std::erase(seen->second.nodes, node) == 0) return false;
  if (!seen->second.nodes.empty()) return false;
  bytes_ -= bytesOf(client.channel, client.client, seen->second.about);
  channel->second.erase(seen);
  if (channel->second.empty()) channels.erase(channel);
  --size_;
  ++versions_[versionIndex(client.channel)];
  return true;
}

std::vector<std::size_t> Roster::replace(const Tag& node, const std::vector<PresentClient>& clients) {
  const std::lock_guard lock(mutex_);
  for (const auto& client : of(node)) leave(node, client);
  std::vector<std::size_t> fresh;
  for (std::size_t index = 0; index < clients.size(); ++index) {
    if (enter(node, clients[index])) fresh.push_back(index);
  }
  return fresh;
}

Roster::Page Roster::page(std::string_view channel, std::string_view after, std::size_t most) const {
  const std::lock_guard lock(mutex_);
  Page page;
  const auto found = own_.find(channel);
  if (found == own_.end()) return page;
  page.total = found->second.size();
  auto next = found->second.upper_bound(after);
  if (after.empty()) next = found->second.begin();
  for (; next != found->second.end() && page.clients.size() < most; ++next) {
    page.clients.push_back(rowOf(found->first, *next));
  }
  page.more = next != found->second.end();
  return page;
}

std::vector<PresentClient> Roster::below(std::string_view beginning, std::size_t most) const {
  const std::lock_guard lock(mutex_);
  std::vector<PresentClient> found;
  for (auto channel = protocols_.lower_bound(beginning);
       channel != protocols_.end() && channel->first.starts_with(beginning); ++channel) {
    for (const auto& client : channel->second) {
      if (found.size() == most) return found;
      found.push_back(rowOf(channel->first, client));
    }
  }
  return found;
}

std::vector<PresentClient> Roster::of(const Tag& node) const {
  const std::lock_guard lock(mutex_);
  std::vector<PresentClient> found;
  for (const auto* channels : {&own_, &protocols_}) {
    for (const auto& [channel, clients] : *channels) {
      for (const auto& client : clients) {
        const auto& nodes = client.second.nodes;
        if (std::ranges::find(nodes, node) != nodes.end()) found.push_back(rowOf(channel, client));
      }
    }
  }
  return found;
}

bool Roster::has(const PresentClient& client, std::optional<Tag> node) const {
  const std::lock_guard lock(mutex_);
  const auto& channels = client.about.empty() ? own_ : protocols_;
  const auto found = channels.find(client.channel);
  if (found == channels.end()) return false;
  const auto seen = found->second.find(client.client);
  return seen != found->second.end() && (!node || std::ranges::count(seen->second.nodes, *node) > 0);
}

std::size_t Roster::count(const PresentClient& client) const {
  const std::lock_guard lock(mutex_);
  const auto& channels = client.about.empty() ? own_ : protocols_;
  const auto found = channels.find(client.channel);
  return found == channels.end() ? 0 : found->second.size();
}

std::size_t Roster::growthFor(const std::vector<PresentClient>& clients) const {
  const std::lock_guard lock(mutex_);
  std::size_t bytes = 0;
  for (const auto& client : clients) {
    if (!has(client)) bytes += bytesOf(client.channel, client.client, client.about);
  }
  return bytes;
}

std::size_t Roster::size() const {
  const std::lock_guard lock(mutex_);
  return size_;
}

namespace {

constexpr Duration kPollInterval{250};
/// A client that first appears in a peer's full list counts as a new join if it joined at most this many seconds ago.
constexpr std::int64_t kLatelyS = 60;
constexpr Duration kAgain{1'000};  ///< delay before retrying moves that could not be published

bool isTooLong(const PresentClient& client) {
  return client.channel.size() > 2048 || client.client.size() > 256 || client.about.size() > 8192;
}

std::size_t bytesOf(const std::vector<PresentClient>& clients) {
  std::size_t bytes = 0;
  for (const auto& each : clients) bytes += Roster::bytesOf(each.channel, each.client, each.about);
  return bytes;
}

}  // namespace

Presence::Presence(Parts parts)
    : parts_(std::move(parts)),
      clients_(parts_.metrics.gauge("sse_presence_clients",
                                    "clients present in channels with presence enabled, across all nodes")),
      unreported_(parts_.metrics.counter(
          "sse_presence_untold_total",
          "join and leave events suppressed because the channel has more than presence.events clients")) {
  for (const auto& text : parts_.channels) {
    if (auto pattern = ChannelPattern::wildcard(text)) {
      patterns_.push_back(*std::move(pattern));
    } else {
      names_.insert(text);
    }
  }
  shown_ = parts_.channels;
  shown_.insert(shown_.end(), parts_.groups.begin(), parts_.groups.end());
  auto& bus = parts_.bus;
  subscriptions_.push_back(bus.subscribe<PeerPresence>([this](const PeerPresence& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<PeerPresencePart>(
      [this](const PeerPresencePart& part) { arriving_.admitPart(part.node, part.is_first, part.clients); }));
  subscriptions_.push_back(bus.subscribe<PresenceWanted>([this](const PresenceWanted& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<PresenceHeld>([this](const PresenceHeld& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<LinkChanged>([this](const LinkChanged& message) { take(message); }));
}

bool Presence::hasPresence(std::string_view channel) const {
  const auto fits = [channel](const ChannelPattern& pattern) { return pattern.matches(channel); };
  if (names_.contains(channel) || std::ranges::any_of(patterns_, fits)) return true;
  return parts_.in_groups && parts_.in_groups(channel);
}

void Presence::setMemoryLimit(std::size_t bytes) {
  joins_.setMemoryLimit(bytes);
  joins_.release(confirmed_ticket_, parts_.control.now());
}

void Presence::note(std::vector<PresentClient> clients, bool here, bool chosen, std::function<void()> known) {
  // Peers would reject the whole message because of one oversized entry.
  std::erase_if(clients, isTooLong);
  if (here) joins_.noteQueued(bytesOf(clients));
  bool first = false;
  {
    const std::lock_guard lock(mutex_);
    first = noted_.empty();
    noted_.push_back({std::move(clients), here, chosen, std::move(known)});
  }
  if (first) parts_.control.post([this] { takeSoon(); });
}

/// An isolated move is processed immediately, and bursts are batched. In a burst, one message per client would cost
/// more than serving the client.
void Presence::takeSoon() {
  if (ended_) return;
  if (parts_.control.now() >= taken_at_ + kTogether) return takeNoted();
  soon_ = parts_.control.after(kTogether, [this] {
    soon_.cancel();
    takeNoted();
  });
}

/// Only the delayed leaves of protocol entries are flushed. An ordinary subscriber receives a new list when it
/// reconnects, but a protocol's subscribers would keep showing clients that have left.
void Presence::flush() {
  takeNoted();
  for (; !waiting_.empty(); waiting_.pop_front()) waiting_.front().known();
  if (!linked_.empty()) return;
  std::vector<Move> moves;
  for (auto& [client, at] : leaving_) {
    if (!client.about.empty()) moves.push_back({client, false});
  }
  change(std::move(moves));
}

void Presence::end() {
  flush();
  ended_ = true;
  for (auto* timer : {&soon_, &timer_, &sweep_}) timer->cancel();
}

void Presence::takeNoted() {
  taken_at_ = parts_.control.now();
  std::vector<Noted> noted;
  {
    const std::lock_guard lock(mutex_);
    noted.swap(noted_);
  }
  std::vector<Move> moves;
  std::size_t queued = 0;
  for (auto& [clients, here, chosen, known] : noted) {
    if (here) queued += bytesOf(clients);
    for (auto& client : clients) {
      const bool may_return = chosen || !client.about.empty();
      if (may_return && !here) {
        leaving_.push_back({std::move(client), parts_.control.now() + kReturn});
      } else if (!may_return || ++streams_[{client.channel, client.client}] == 1) {
        moves.push_back({std::move(client), here});
      }
    }
  }
  const std::size_t before = roster_.memoryUsage();
  change(std::move(moves));
  const std::size_t added = std::max(roster_.memoryUsage(), before) - before;
  joins_.noteStored(queued, added, last_ticket_, parts_.control.now());
  schedulePoll();
  for (auto& each : noted) {
    if (each.known) whenReplicated(std::move(each.known));
  }
}

void Presence::whenReplicated(std::function<void()> known) {
  if (linked_.empty() || !parts_.bus.wanted(PresenceChanged::kTopic)) return known();
  waiting_.push_back({last_ticket_, std::move(known), parts_.control.now() + kTimeout});
  expire();
}

void Presence::take(const PresenceWanted& message) {
  auto clients = roster_.of(parts_.own);
  // The list is copied once more on its way to the peers.
  if (parts_.memory.make_room) parts_.memory.make_room(bytesOf(clients) / 2);
  parts_.bus.publish(PresenceChanged{++last_ticket_, message.node, {.whole = true, .here = std::move(clients)}});
}

void Presence::take(const PresenceHeld& message) {
  confirmed_ticket_ = message.ticket;
  joins_.release(confirmed_ticket_, parts_.control.now());
  for (; !waiting_.empty() && waiting_.front().ticket <= message.ticket; waiting_.pop_front()) {
    waiting_.front().known();
  }
}

void Presence::expire() {
  for (; !waiting_.empty() && waiting_.front().until <= parts_.control.now(); waiting_.pop_front()) {
    waiting_.front().known();
  }
  if (waiting_.empty() || timeout_.active()) return;
  timeout_ = parts_.control.after(kTimeout, [this] {
    timeout_.cancel();
    expire();
  });
}

void Presence::schedulePoll() {
  if (ended_ || timer_.active() || (leaving_.empty() && lost_.empty() && unreported_moves_.empty())) return;
  timer_ = parts_.control.after(kPollInterval, [this] {
    timer_.cancel();
    poll();
    schedulePoll();
  });
}

void Presence::poll() {
  const auto now = parts_.control.now();
  std::vector<Move> moves;
  for (; !leaving_.empty() && leaving_.front().at <= now; leaving_.pop_front()) {
    auto& client = leaving_.front().client;
    const auto streams = streams_.find({client.channel, client.client});
    if (streams == streams_.end() || --streams->second > 0) continue;
    streams_.erase(streams);
    moves.push_back({std::move(client), false});
  }
  change(std::move(moves));
  for (; !unreported_moves_.empty() && unreported_moves_.front().at <= now; unreported_moves_.pop_front()) {
    publishIfCurrent(std::move(unreported_moves_.front().moves));
  }
  for (const auto& [node, lost] : std::map(lost_)) {
    if (lost.until <= now) forget(node, lost.heard);
  }
}

void Presence::change(std::vector<Move> moves) {
  if (moves.empty()) return;
  PresenceChanged message{.ticket = ++last_ticket_};
  std::vector<Move> news;
  std::vector<Move> protocol_news;
  for (auto& move : moves) {
    const auto& client = move.client;
    (move.here ? message.change.here : message.change.gone).push_back(client);
    const bool is_news = move.here ? roster_.enter(parts_.own, client) : roster_.leave(parts_.own, client);
    if (!is_news) {
      withheld_[{client.channel, client.client}] = {client, message.ticket, parts_.control.now()};
      continue;
    }
    show(move, parts_.control.now());
    (client.about.empty() ? news : protocol_news).push_back(std::move(move));
  }
  parts_.bus.publish(std::move(message));
  tell(std::move(news));
  // A protocol's client may subscribe at one node and then read the list from another. If it has subscribed too late
  // for an event, that list must already include the change.
  if (!protocol_news.empty()) whenReplicated([this, delayed = std::move(protocol_news)] { publishIfCurrent(delayed); });
  sweepWithheldLater();
}

void Presence::sweepWithheldLater() {
  if (ended_ || withheld_.empty() || sweep_.active()) return;
  sweep_ = parts_.control.after(kWithheld, [this, before = parts_.control.now()] {
    sweep_.cancel();
    std::erase_if(withheld_, [before](const auto& each) { return each.second.at <= before; });
    sweepWithheldLater();
  });
}

void Presence::correctEvents(const Move& of_peer, std::uint64_t known) {
  const auto found = withheld_.find({of_peer.client.channel, of_peer.client.client});
  if (found == withheld_.end()) return;
  auto& own = found->second;
  own.crossed = own.crossed || own.ticket > known;
  if (!own.crossed) return;
  const bool here = roster_.has(own.client);
  if (here && !of_peer.here && !roster_.has(own.client, parts_.own)) return;
  // Delay the correction so that it follows any event that the peer has published.
  const auto at = parts_.control.now() + kAgain;
  if (unreported_moves_.empty() || unreported_moves_.back().at != at) unreported_moves_.push_back({{}, at});
  unreported_moves_.back().moves.push_back({of_peer.here ? of_peer.client : own.client, here});
  schedulePoll();
}

void Presence::tell(std::vector<Move> moves) {
  clients_.set(static_cast<std::int64_t>(roster_.size()));
  const auto before = moves.size();
  std::erase_if(moves, [this](const Move& move) { return roster_.count(move.client) > parts_.max_reported; });
  unreported_.add(before - moves.size());
  if (!moves.empty() && !ended_) parts_.tell(moves);
}

void Presence::publishIfCurrent(std::vector<Move> moves) {
  std::erase_if(moves, [this](const Move& move) { return roster_.has(move.client) != move.here; });
  tell(std::move(moves));
}

void Presence::publishAgain(std::vector<Move> moves) {
  parts_.control.post([this, moves = std::move(moves)]() mutable {
    unreported_moves_.push_back({std::move(moves), parts_.control.now() + kAgain});
    schedulePoll();
  });
}

void Presence::take(const PeerPresence& message) {
  const auto& [whole, here, gone] = message.change;
  if (whole) {
    if (arriving_.admitList(message.node, here)) replace(message.node, here);
  } else {
    for (const auto& client : here) {
      if (!roster_.enter(message.node, client)) continue;
      if (watcher_ != nullptr) show({client, true}, parts_.control.now());
      if (!withheld_.empty()) correctEvents({client, true}, confirmed_ticket_);
    }
  }
  for (const auto& client : gone) {
    if (roster_.leave(message.node, client) && watcher_ != nullptr) show({client, false}, parts_.control.now());
    if (!withheld_.empty()) correctEvents({client, false}, confirmed_ticket_);
  }
  clients_.set(static_cast<std::int64_t>(roster_.size()));
}

/// Applies a peer's full client list. The peer has already published its clients' joins. They are published again only
/// if this node published their leaves while the peer was lost.
void Presence::replace(const Tag& node, const std::vector<PresentClient>& clients) {
  const auto now = parts_.control.now();
  const auto forgotten = forgotten_.extract(node);
  std::vector<PresentClient> before;
  std::set<std::pair<std::string_view, std::string_view>> known;
  if (watcher_ != nullptr || !withheld_.empty()) before = roster_.of(node);
  for (const auto& client : before) {
    if (client.about.empty()) known.emplace(client.channel, client.client);
  }
  const bool were_reported_gone = forgotten && forgotten.mapped().told;
  std::vector<Move> returned;
  for (const std::size_t index : roster_.replace(node, clients)) {
    const Move move{clients[index], true};
    if (were_reported_gone) returned.push_back(move);
    if (known.contains({move.client.channel, move.client.client})) continue;
    correctEvents(move, confirmed_ticket_);
    const bool lately = static_cast<std::int64_t>(move.client.since) + kLatelyS >= std::time(nullptr);
    show(move, forgotten ? forgotten.mapped().heard : lately ? std::optional(now) : std::nullopt);
  }
  for (const auto& client : before) {
    if (!roster_.has(client)) show({client, false}, Clock::time_point::min());
    if (!roster_.has(client, node)) correctEvents({client, false}, 0);
  }
  if (were_reported_gone) tell(std::move(returned));
}

void Presence::show(const Move& move, std::optional<Clock::time_point> known_from) const {
  if (watcher_ != nullptr && move.client.about.empty()) watcher_->moved(move, known_from);
}

bool Presence::hasSenior(Clock::time_point since) const {
  return std::ranges::any_of(linked_,
                             [&](const auto& other) { return other.first < parts_.own && other.second <= since; });
}

void Presence::take(const LinkChanged& message) {
  // An empty key denotes an outbound link, over which the peer reads from this node. No updates arrive on it.
  if (message.key.empty() || message.tag == Tag{}) return;
  if (message.state == LinkChanged::State::Connected) link(message.tag);
  if (message.state == LinkChanged::State::Broken) lose(message.tag, parts_.control.now());
}

void Presence::link(const Tag& node) {
  linked_.try_emplace(node, parts_.control.now());
  lost_.erase(node);
  joins_.setPeers(linked_.size());
}

void Presence::lose(const Tag& node, Clock::time_point heard) {
  arriving_.forget(node);
  if (linked_.erase(node) == 0) return;
  joins_.setPeers(linked_.size());
  lost_[node] = {heard, parts_.control.now() + kGrace};
  if (watcher_ != nullptr) watcher_->lost();
  schedulePoll();
}

void Presence::forget(const Tag& node, Clock::time_point heard) {
  lost_.erase(node);
  std::vector<Move> news;
  for (const auto& client : roster_.of(node)) {
    if (roster_.leave(node, client)) show(news.emplace_back(Move{client, false}), heard);
  }
  clients_.set(static_cast<std::int64_t>(roster_.size()));
  if (news.empty()) return;
  // A node that was linked later, perhaps to replace the lost one, never knew the lost node's clients.
  const bool tells = !hasSenior(heard);
  forgotten_[node] = {heard, tells};
  if (tells) return tell(std::move(news));
  // Another node publishes these leaves, but it may have skipped a client that it still listed as present on this node.
  for (const auto& move : news) correctEvents(move, 0);
}

}  // namespace sse::presence
