// Seeded random work on three journals that pass events and values as the relay does, with a history of two events.
#include "channel/values/current_values.h"

#include <array>
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <random>
#include <string>

#include "channel/frame.h"
#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;

namespace {

using Map = std::map<std::string, std::string>;
constexpr std::int64_t kHourUs = 3'600'000'000;

Limits limitsOf(bool latest) {
  auto limits = test::limits(1);
  limits.channels = 2;
  limits.groups = match::PatternList({"*"});
  limits.policies = {{.events = 1, .latest = latest}};
  return limits;
}

struct Reader {
  Map map;
  ValueCursor cursor;

  /// Reads one change. True at `current`.
  bool step(channel::Journal& journal) {
    const std::array logs{journal.values()->join(kEveryChannel, 0).log};
    const auto changes = journal.values()->readChanges(logs, cursor, 1).value_or(CurrentValues::Changes());
    journal.leave(logs[0], 0, 0);
    if (changes.reset) map.clear();
    for (const auto& value : changes.values) {
      const std::string name(value.entry->channel());
      map.erase(name);
      if (!isRemoval(*value.entry)) map[name] = dataOf(value.entry->body());
    }
    return changes.current;
  }
};

struct Node {
  Node(int number, bool latest)
      : journal(test::tagNamed("n" + std::to_string(number) + "n"), limitsOf(latest), {[](unsigned) {}, {}, {}, {}}) {}

  Map map() {
    Reader fresh;
    while (!fresh.step(journal)) continue;
    return fresh.map;
  }

  void copyEvents(Node& from, Scope scope, std::size_t most, std::int64_t now) {
    const auto read = from.journal.readFor({scope, 0, 0, journal.versions()}, most, SIZE_MAX);
    journal.appendLosses(read.losses, false, now);
    journal.appendForeign(read.batch.events, now);
    if (!read.more && scope == Scope::All) journal.reach(from.journal.versions());
  }

  void copyValues(Node& from) {
    if (journal.values() == nullptr || from.journal.values() == nullptr) return;
    auto& after = passed[from.journal.tag()];
    const auto page = from.journal.values()->read(journal.values()->query(after));
    journal.values()->merge(page);
    after = page.next;
  }

  channel::Journal journal;
  std::map<Tag, std::uint64_t> passed;
};

class Simulation {
 public:
  /// With `mixed`, the last node keeps no values.
  Simulation(unsigned seed, bool mixed, bool syncs) : random_(seed), keeping_(mixed ? 2 : 3), syncs_(syncs) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) restart(i);
  }

  /// False if a reader had a wrong map, or nodes differ in the end.
  bool run() {
    for (auto steps = 20 + below(200); steps > 0; --steps) step();
    heal();
    return right_;
  }

 private:
  std::size_t below(std::size_t count) { return random_() % count; }
  void restart(std::size_t i) { nodes_.at(i) = std::make_unique<Node>(++starts_, i < keeping_); }

  void step() {
    const auto i = below(3);
    Node& node = *nodes_.at(i);
    Node& other = *nodes_.at((i + 1 + below(2)) % 3);
    const auto roll = below(100);
    if (roll < 30) return publish(node);
    if (roll < 55) return node.copyEvents(other, below(2) == 0 ? Scope::Own : Scope::All, 1 + below(3), now_);
    if (roll < 62) return syncs_ ? node.copyValues(other) : void();
    if (roll < 65) return node.passed.clear();
    if (roll < 68) return restart(i);
    if (roll < 70) return passHours();
    read();
  }

  void publish(Node& node) {
    const auto name = std::to_string(below(6));
    const auto data = std::to_string(random_());
    auto draft = test::draft(name, data);
    if (below(4) == 0) draft.event = kRemovalEvent;
    if (below(10) == 0) draft.kind = EventKind::DeleteChannel;
    std::array<Submission, 1> one{{{Entry::make(draft)}}};
    node.journal.append(one, now_);
    if (node.journal.values() == nullptr) return;
    right_ = right_ && node.map()[name] == (isRemoval(*one[0].entry) ? "" : data);
  }

  void read() {
    if (below(8) == 0) reads_at_ = below(keeping_);
    Node& node = *nodes_.at(reads_at_);
    for (auto steps = below(4); steps > 0; --steps) {
      if (reader_.step(node.journal)) right_ = right_ && reader_.map == node.map();
    }
  }

  void heal() {
    for (std::size_t turn = 0; turn < 27; ++turn) {
      Node& node = *nodes_.at(turn % 3);
      Node& other = *nodes_.at(turn / 3 % 3);
      if (&node == &other) continue;
      node.copyEvents(other, Scope::All, 100, now_);
      if (syncs_) node.copyValues(other);
    }
    for (std::size_t i = 1; i < keeping_; ++i) right_ = right_ && nodes_.at(i)->map() == nodes_[0]->map();
  }

  /// Without a cut, so that removals may be forgotten.
  void passHours() {
    heal();
    now_ += 2 * kHourUs;
    for (const auto& node : nodes_) node->journal.sweep(now_, 1000);
    right_ = right_ && nodes_[0]->journal.values()->totals().removals == 0;
  }

  std::mt19937 random_;
  const std::size_t keeping_;
  const bool syncs_;
  std::array<std::unique_ptr<Node>, 3> nodes_;
  Reader reader_;
  std::size_t reads_at_ = 0;
  int starts_ = 0;
  std::int64_t now_ = 1;
  bool right_ = true;
};

unsigned wrongOf(unsigned simulations, bool mixed, bool syncs) {
  unsigned wrong = 0;
  for (unsigned seed = 0; seed < simulations; ++seed) wrong += Simulation(seed, mixed, syncs).run() ? 0 : 1;
  return wrong;
}

}  // namespace

TEST_CASE("values: readers match their node at `current`, and nodes converge after partitions and restarts") {
  CHECK(wrongOf(400, false, true) == 0);
}

TEST_CASE("values: nodes also converge with a peer that assigns no timestamps") {
  CHECK(wrongOf(400, true, true) == 0);
}

TEST_CASE("values: events alone would not make nodes agree") { CHECK(wrongOf(100, false, false) > 50); }

TEST_CASE("values: a publish wins against a value from a clock that is a day ahead") {
  test::Book book(limitsOf(true));
  ValuePage page{.stamps = {stampOfNow() + 24 * kHourUs}};
  auto& event = page.batch.events.emplace_back();
  event.id = {test::kPeer, 1};
  event.channel = "a";
  event.body = "data: ahead\n";
  book.journal.values()->merge(page);
  Reader reader;
  reader.step(book.journal);
  CHECK(reader.map["a"] == "ahead");
  book.publish("a", "later");
  book.journal.values()->merge(page);
  reader.step(book.journal);
  CHECK(reader.map["a"] == "later");
}

TEST_CASE("values: a removal that a peer has forgotten is missed only if this node lacks events") {
  test::Book book(limitsOf(true));
  auto& values = *book.journal.values();
  const ValuePage page{.reached = {{test::kPeer, 7}}, .forgotten = {{test::kPeer, 5}}, .missed = stampOfNow() + 1};
  CHECK_FALSE(values.merge(page));
  CHECK(values.merge(page));
}

TEST_CASE("values: a peer's table does not bring back a node's own value whose removal is forgotten") {
  test::Book book(limitsOf(true));
  auto& values = *book.journal.values();
  book.publish("a", "old");
  const auto page = values.read({});
  REQUIRE(page.batch.events.size() == 1);
  auto draft = test::draft("a", "{}");
  draft.event = kRemovalEvent;
  std::array<Submission, 1> removal{{{Entry::make(draft)}}};
  book.journal.append(removal, kHourUs);
  book.journal.sweep(3 * kHourUs, 1000);
  REQUIRE(values.totals().removals == 0);
  values.merge(page);
  CHECK(values.totals().values == 0);
}
