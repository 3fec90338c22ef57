#include "presence/exchange.h"

#include <algorithm>

#include <nlohmann/json.hpp>

namespace sse::presence {
namespace {

using Json = nlohmann::json;

Json rowsOf(const std::vector<PresentClient>& clients) {
  auto rows = Json::array();
  for (const auto& [channel, client, since, about] : clients) {
    auto& row = rows.emplace_back(Json{channel, client, since});
    if (!about.empty()) row.push_back(about);
  }
  return rows;
}

std::vector<PresentClient> clientsOf(const Json& notice, const char* name) {
  std::vector<PresentClient> clients;
  for (const auto& row : notice.value(name, Json::array())) {
    clients.push_back({row.at(0).get<std::string>(), row.at(1).get<std::string>(), row.at(2).get<std::uint64_t>(),
                       row.size() > 3 ? row[3].get<std::string>() : ""});
  }
  return clients;
}

Tag tagOf(const Json& json) {
  const auto text = json.get<std::string>();
  Tag tag{};
  std::copy_n(text.begin(), std::min(text.size(), tag.size()), tag.begin());
  return tag;
}

}  // namespace

std::string Notice::text() const {
  const auto named = [](const Tag& node) { return std::string(sse::text(node)); };
  Json json{{"by", named(by)}, {"number", number}};
  const std::pair<const char*, const std::vector<PresentClient>*> lists[] = {
      {"here", &here}, {"gone", &gone}, {"list", &list}};
  for (const auto& [name, clients] : lists) {
    if (!clients->empty()) json[name] = rowsOf(*clients);
  }
  const std::pair<const char*, bool> flags[] = {{"begins", begins}, {"ends", ends}, {"leaves", leaves}};
  for (const auto& [name, set] : flags) {
    if (set) json[name] = true;
  }
  for (const auto& node : wants) json["wants"].push_back(named(node));
  for (const auto& [node, last] : taken) json["taken"][named(node)] = last;
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<Notice> Notice::of(std::string_view text) {
  try {
    const auto json = Json::parse(text);
    Notice notice{.by = tagOf(json.at("by")), .number = json.at("number").get<std::uint64_t>()};
    notice.here = clientsOf(json, "here");
    notice.gone = clientsOf(json, "gone");
    notice.list = clientsOf(json, "list");
    notice.begins = json.value("begins", false);
    notice.ends = json.value("ends", false);
    notice.leaves = json.value("leaves", false);
    for (const auto& node : json.value("wants", Json::array())) notice.wants.push_back(tagOf(node));
    const auto taken = json.value("taken", Json::object());
    for (const auto& [node, last] : taken.items()) {
      notice.taken.push_back({tagOf(node), last.get<std::uint64_t>()});
    }
    return notice;
  } catch (const Json::exception&) {
    return std::nullopt;
  }
}

namespace {

constexpr Duration kSoon{5};      ///< delay that coalesces the responses to several notices
constexpr Duration kPace{10};     ///< interval between list parts, for all nodes combined
constexpr Duration kAnswer{250};  ///< time for running nodes to respond to a new one
constexpr Duration kListen{50};
/// If none of this node's own notices arrives for this long, the transport or this process has stalled.
constexpr Duration kStill{5'000};
constexpr int kUnheard = 5;  ///< undelivered heartbeats that are tolerated before a warning
constexpr const char* kWarning = "presence-unheard";

/// Returns as many clients as fit in one notice, starting at index `place`, and advances `place`.
std::vector<PresentClient> cut(const std::vector<PresentClient>& clients, std::size_t& place) {
  std::vector<PresentClient> some;
  for (std::size_t bytes = 0; place < clients.size() && bytes < Exchange::kPart; ++place) {
    const auto& client = some.emplace_back(clients[place]);
    bytes += client.channel.size() + client.client.size() + client.about.size() + 24;
  }
  return some;
}

auto keyOf(const PresentClient& client) { return std::tuple(client.about.empty(), client.channel, client.client); }

}  // namespace

Exchange::Exchange(Parts parts) : parts_(std::move(parts)) {
  auto& bus = parts_.bus;
  subscriptions_.push_back(bus.subscribe<LogChanged>([this](const LogChanged& message) {
    if (message.state == LogChanged::State::Current) begin();
  }));
  subscriptions_.push_back(bus.subscribe<PresenceChanged>([this](const PresenceChanged& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<NoticeArrived>([this](const NoticeArrived& message) { take(message); }));
  subscriptions_.push_back(bus.subscribe<NodeStateChanged>([this](const NodeStateChanged& message) {
    if (message.state == NodeStateChanged::State::Leaving) send({.leaves = true});
  }));
}

/// Called whenever the transport connects or reconnects.
void Exchange::begin() {
  if (begun_ == Clock::time_point()) {
    begun_ = parts_.control.now();
    settle();
  }
  beat();
}

void Exchange::beat() {
  if (is_leave_sent_) return;
  beat_ = parts_.control.after(kBeat, [this] { beat(); });
  if (++unheard_ > kUnheard) warn();
  send({});
}

void Exchange::warn() {
  const std::string problem =
      "presence on other nodes is unknown, because the transport is not delivering presence updates, not even this "
      "node's own";
  if (unheard_ == kUnheard + 1) parts_.log.write(Level::Warning, kWarning, problem);
  parts_.bus.publish(Warned{kWarning, problem, ""});
}

void Exchange::settle() {
  const auto now = parts_.control.now();
  const bool known = std::ranges::all_of(peers_, [](const auto& each) { return each.second.whole; });
  const bool answered = returned_ >= begun_ && now >= begun_ + kAnswer && known;
  if (!answered && now < std::min(std::max(begun_, last_part_) + kTimeout, begun_ + kMaxWait)) {
    start_ = parts_.control.after(kListen, [this] { settle(); });
    return;
  }
  settled_ = true;
  parts_.settled();
}

void Exchange::flush(Duration timeout, std::function<void()> done) {
  if (is_leave_delivered_ || peers_.empty()) return done();
  flushed_ = std::move(done);
  flush_timeout_ = parts_.control.after(timeout, [this] { endFlush(); });
}

void Exchange::endFlush() {
  if (const auto done = std::exchange(flushed_, nullptr)) done();
}

void Exchange::send(Notice notice) {
  // A later notice would make the peers treat this node as running again.
  if (is_leave_sent_) return;
  is_leave_sent_ = notice.leaves;
  notice.by = parts_.own;
  notice.number = ++number_;
  const auto now = parts_.control.now();
  for (auto& [node, peer] : peers_) {
    if (std::exchange(peer.owed, false)) notice.taken.push_back({node, peer.number});
    if (!peer.isWanted(now)) continue;
    notice.wants.push_back(node);
    peer.ask_at = now + kBeat;
  }
  parts_.bus.publish(NoticeSent{notice.text()});
}

void Exchange::sendSoon() {
  if (soon_.active()) return;
  soon_ = parts_.control.after(kSoon, [this] {
    soon_.cancel();
    send({});
  });
}

void Exchange::take(const PresenceChanged& message) {
  if (message.change.whole) {
    list_ = message.change.here;
    reported_ = 0;
    return sendPart();
  }
  const auto& [whole, here, gone] = message.change;
  for (std::size_t come = 0, left = 0; come < here.size() || left < gone.size();) {
    Notice notice{.here = cut(here, come)};
    if (come == here.size()) notice.gone = cut(gone, left);
    send(std::move(notice));
  }
  open_.emplace_back(number_, message.ticket);
  sendHeld();
}

/// Ignores requests while the list is being sent. A peer that missed the first part will request the list again.
void Exchange::sendList() {
  if (std::exchange(telling_, true)) return;
  // Building a large list blocks this thread, which the transport also needs, for longer than kAnswer. A new node must
  // first hear that there is a list to wait for, so takeOwn continues when this notice or a later one has returned.
  build_after_ = number_ + 1;
  send({});
}

void Exchange::sendPart() {
  Notice part{.begins = reported_ == 0};
  part.list = cut(list_, reported_);
  part.ends = reported_ == list_.size();
  telling_ = !part.ends;
  send(std::move(part));
  if (telling_) {
    pace_ = parts_.control.after(kPace * std::ssize(peers_), [this] { sendPart(); });
  } else {
    list_ = {};
  }
}

void Exchange::take(const NoticeArrived& message) {
  auto notice = Notice::of(message.text);
  if (!notice) return;
  const auto node = notice->by;
  if (node == parts_.own) return takeOwn(*notice);
  const auto [place, fresh] = peers_.try_emplace(node, Peer{.taken = number_});
  auto& peer = place->second;
  // After a reconnect, an older notice can arrive late.
  if (notice->number <= peer.number) return;
  if (fresh) parts_.presence.link(node);
  if (notice->number == 1) parts_.presence.arriving().noteKnown(node);
  if (notice->number != peer.number + 1) {
    peer.whole = false;
    peer.list.reset();
  }
  peer.number = notice->number;
  peer.heard = parts_.control.now();
  peer.owed = peer.owed || !notice->here.empty() || !notice->gone.empty();
  takeClients(peer, *notice);
  if (notice->number == 1 || std::ranges::count(notice->wants, parts_.own) > 0) sendList();
  for (const auto& [origin, number] : notice->taken) {
    if (origin == parts_.own) peer.taken = number;
  }
  if (notice->leaves) return lose(node, peer.heard);
  if (peer.owed || peer.isWanted(peer.heard)) sendSoon();
  sendHeld();
}

void Exchange::takeClients(Peer& peer, Notice& notice) {
  // Every node receives the lists that a new node has asked for. Collecting them again would double their memory.
  if (notice.begins && !peer.whole) peer.list.emplace();
  if (!peer.whole && !notice.list.empty()) last_part_ = parts_.control.now();
  if (peer.list && !notice.ends && !parts_.presence.arriving().admitPart(notice.by, notice.begins, notice.list)) {
    peer.list.reset();
  }
  if (peer.list) {
    for (auto& client : notice.list) peer.list->try_emplace(keyOf(client), client);
    for (const auto& client : notice.here) peer.list->insert_or_assign(keyOf(client), client);
    for (const auto& client : notice.gone) peer.list->insert_or_assign(keyOf(client), std::nullopt);
  }
  PresenceChange change{.here = std::move(notice.here), .gone = std::move(notice.gone)};
  if (peer.list && notice.ends) {
    change = {.whole = true};
    for (auto& [key, client] : *peer.list) {
      if (client) change.here.push_back(*std::move(client));
    }
    peer.list.reset();
    peer.whole = true;
  } else if (notice.ends) {
    peer.ask_at = {};
  }
  if (change != PresenceChange()) parts_.presence.take(PeerPresence{notice.by, std::move(change)});
}

/// Peers time out only here, when one of this node's own notices arrives. While those are not delivered, the peers'
/// notices cannot arrive either, so their silence proves nothing.
void Exchange::takeOwn(const Notice& notice) {
  if (notice.leaves) {
    is_leave_delivered_ = true;
    return endFlush();
  }
  if (build_after_ && notice.number >= *build_after_) {
    build_after_.reset();
    parts_.bus.publish(PresenceWanted{parts_.own});
  }
  if (std::exchange(unheard_, 0) > kUnheard) parts_.bus.publish(WarningEnded{kWarning, ""});
  const auto now = parts_.control.now();
  const bool still = now > std::exchange(returned_, now) + kStill;
  std::map<Tag, Clock::time_point> silent;
  for (auto& [node, peer] : peers_) {
    if (still) peer.heard = now;
    if (now > peer.heard + kSilence) silent[node] = peer.heard;
  }
  for (const auto& [node, heard] : silent) lose(node, heard);
}

void Exchange::lose(const Tag& node, Clock::time_point heard) {
  peers_.erase(node);
  parts_.presence.lose(node, heard);
  sendHeld();
}

void Exchange::sendHeld() {
  auto held = number_;
  for (const auto& [node, peer] : peers_) held = std::min(held, peer.taken);
  std::uint64_t ticket = 0;
  for (; !open_.empty() && open_.front().first <= held; open_.pop_front()) ticket = open_.front().second;
  if (ticket > 0) parts_.bus.publish(PresenceHeld{ticket});
}

}  // namespace sse::presence
