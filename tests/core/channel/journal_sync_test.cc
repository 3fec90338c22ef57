// What a journal gives a peer that says what it has.
#include <deque>
#include <doctest/doctest.h>
#include <map>
#include <random>
#include <set>

#include "channel/arrivals.h"
#include "core/channel/book.h"

using namespace sse;
using test::Book;
using test::kHere;
using test::kPeer;

namespace {

/// "lost a 2, 3, 4"
std::string lackingOf(const Book& book, const Lacking& peer) {
  const auto got = book.journal.readFor(peer, 100, 1 << 20);
  std::string text;
  for (const auto& loss : got.losses) text += "lost " + loss.channel + " " + std::to_string(loss.upto.number) + ", ";
  for (const auto& event : got.batch.events) text += std::to_string(event.id.number) + ", ";
  return text.substr(0, text.size() < 2 ? 0 : text.size() - 2);
}

/// Journals that send each other what they lack, in small steps, over links that break at any time.
class Swarm {
 public:
  explicit Swarm(unsigned seed) : random_(seed) {
    for (const auto* name : {"a", "b", "c"}) nodes_.emplace_back(test::tagNamed(name), test::limits(1 + upto(4)));
  }

  void step() {
    now_ += 1'000'000;
    const auto to = upto(3);
    const auto from = (to + 1 + upto(2)) % 3;
    const auto what = upto(20);
    if (what < 7) return publish(nodes_[to]);
    if (what == 7) return static_cast<void>(nodes_[to].journal.sweep(now_ + upto(2) * 600'000'000L, 100));
    auto& link = links_[{to, from}];
    if (what == 8 || !link) link = {upto(2) == 0 ? Scope::Own : Scope::All, 0, 0, nodes_[to].journal.versions()};
    send(nodes_[from], *link, nodes_[to]);
  }

  /// Each event up to a node's version vector has been there, or a client that lacks it is told so.
  void check() {
    for (auto& node : nodes_) {
      const auto versions = node.journal.versions();
      for (const auto& [id, channel] : published_) {
        if (id.number > highestOf(versions, id.origin) || node.came.contains(id)) continue;
        auto had = versions;
        std::ranges::find(had, id.origin, &Identity::origin)->number = id.number - 1;
        auto* log = node.journal.join(channel, 0, now_).log;
        REQUIRE(node.journal.history().misses(log, had));
        node.journal.leave(log, 0, now_);
        ++losses;
      }
    }
  }

  std::size_t losses = 0;

 private:
  struct Node {
    Node(Tag tag, const channel::Limits& limits) : journal(tag, limits, {[](unsigned) {}, {}, {}, {}}) {}
    channel::Journal journal;
    channel::Arrivals arrivals{journal, 0};
    std::set<Identity> came;
  };

  unsigned upto(unsigned count) { return random_() % count; }

  void publish(Node& node) {
    const std::string channel(1, static_cast<char>('x' + upto(3)));
    channel::Submission one;
    one.entry = channel::Entry::make(test::draft(channel, "1"));
    node.journal.append({&one, 1}, now_);
    published_.emplace_back(one.identity, channel);
    node.came.insert(one.identity);
  }

  void send(const Node& from, Lacking& link, Node& to) const {
    const auto got = from.journal.readFor(link, 2, 1 << 20);
    link.after = got.next;
    link.losses_after = got.losses_next;
    const auto before = to.journal.versions();
    to.arrivals.take(got.losses, got.batch.events, true, now_);
    for (const auto& event : got.batch.events) {
      if (event.id.number > highestOf(before, event.id.origin)) to.came.insert(event.id);
    }
    if (got.more) return;
    auto reached = from.journal.versions();
    std::erase_if(reached, [&](const auto& id) { return link.scope == Scope::Own && id.origin != from.journal.tag(); });
    to.arrivals.caught(reached, now_);
  }

  std::mt19937 random_;
  std::int64_t now_ = 0;
  std::deque<Node> nodes_;
  std::map<std::pair<unsigned, unsigned>, std::optional<Lacking>> links_;
  std::vector<std::pair<Identity, std::string>> published_;
};

}  // namespace

TEST_CASE("a peer receives losses only for channels that have evicted events that it lacks") {
  Book book(test::limits(1));
  for (const auto* channel : {"quiet", "quiet", "a", "a", "b"}) book.publish(channel);
  CHECK(lackingOf(book, {Scope::Own, 0}) == "lost quiet 1, lost a 3, 2, 4, 5");
  CHECK(lackingOf(book, {Scope::Own, 2}) == "lost a 3, 4, 5");
  CHECK(lackingOf(book, {Scope::Own, 3}) == "4, 5");
}

TEST_CASE("events of other epochs are sent only on request, starting at the peer's version vector") {
  Book book(test::limits(2));
  for (const std::uint64_t number : {11, 12, 13}) book.fromPeer(kPeer, number, "a");
  book.publish("b");
  CHECK(lackingOf(book, {Scope::Own}) == "4");
  CHECK(lackingOf(book, {Scope::All}) == "lost a 11, 12, 13, 4");
  CHECK(lackingOf(book, {Scope::All, 0, 0, {{kHere, 4}, {kPeer, 12}}}) == "13");
}

TEST_CASE("a lost range from a peer is forwarded, wherever the search begins") {
  Book book;
  const Loss loss{"a", {kPeer, 7}};
  book.journal.appendLosses({&loss, 1}, false, book.now);
  CHECK(lackingOf(book, {Scope::All, book.journal.head(), 0, {{kPeer, 6}}}) == "lost a 7");
  CHECK(lackingOf(book, {Scope::All, 0, 0, {{kPeer, 7}}}).empty());
}

TEST_CASE("the losses of an evicted channel apply to all channels") {
  Book book;
  book.publish("a");
  book.journal.sweep(book.now + 3'600'000'000, 100);
  CHECK(lackingOf(book, {}) == "lost  1");
}

TEST_CASE("a long list of losses is sent in parts before the first event, without duplicates") {
  Book book(test::limits(1));
  for (int i = 0; i < 6000; ++i) book.publish("c" + std::to_string(i / 2));
  Lacking peer;
  std::size_t losses = 0;
  int parts = 0;
  for (; peer.after == 0; ++parts) {
    const auto got = book.journal.readFor(peer, 10, 1 << 20);
    losses += got.losses.size();
    peer = {Scope::Own, got.next, got.losses_next};
  }
  CHECK(losses == 3000);
  CHECK(parts > 1);
  CHECK(book.journal.readFor(peer, 10, 1 << 20).losses.empty());
}

TEST_CASE("a forwarded event's age includes the time that it spent on this node") {
  Book book(test::limits(1));
  EventView event;
  event.channel = "a";
  event.age_ms = 5000;
  for (event.id = {kPeer, 1}; event.id.number <= 2; ++event.id.number)
    book.journal.appendForeign({&event, 1}, book.now);
  book.journal.sweep(book.now + 2'000'000, 1);
  const auto got = book.journal.readFor({Scope::All}, 10, 1000);
  CHECK(got.losses == std::vector<Loss>{{"a", {kPeer, 1}, 7000}});
  CHECK(got.batch.events.at(0).age_ms == 7000);
}

TEST_CASE("after any link failures and evictions, every event has arrived or is recorded as lost") {
  std::size_t losses = 0;
  for (unsigned seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    Swarm swarm(seed);
    for (int i = 1; i <= 200; ++i) {
      swarm.step();
      if (i % 20 == 0) swarm.check();
    }
    losses += swarm.losses;
  }
  CHECK(losses > 1000);
}
