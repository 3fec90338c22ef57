#include "channel/runs/run_state.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <random>

#include "channel/arrivals.h"
#include "channel/frame.h"
#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;
using test::kFar;
using test::kPeer;

namespace {

constexpr std::int64_t kSecondUs = 1'000'000;

/// Makes the marks of one request, for the body `text`.
struct Pen {
  Pen(std::uint64_t turn, std::string text, std::uint64_t run = 1)
      : text(std::move(text)), mark{.run = run, .writer = turn << 32U, .key = run, .timeout_ms = 3000} {}

  EntryRef step(Step step, const Identity& after = {}) {
    ++mark.count;
    auto made = mark;
    made.step = step;
    made.from = made.to;
    made.after = after;
    if (step == Step::End) made.ending = Ending::Done;
    return entryOf("run", made);
  }
  EntryRef piece(std::size_t from, std::size_t to) {
    ++mark.count;
    mark.step = Step::Piece;
    mark.from = from;
    mark.to = to;
    mark.digest = digestOn(kEmptyDigest, std::string_view(text).substr(0, to));
    return entryOf("run", mark, {}, std::string_view(text).substr(from, to - from));
  }

  std::string text;
  WriterMark mark;
};

/// A node that gets marks from its peers.
struct Listener {
  explicit Listener(const Limits& limits = {}) : book(limits) {}

  void get(const Identity& id, const EntryRef& entry) {
    auto event = entry->view();
    event.id = id;
    arrivals.take({}, {&event, 1}, true, book.now);
  }
  void get(const Tag& epoch, const EntryRef& entry) { get({epoch, ++numbers[epoch]}, entry); }
  void wait(std::int64_t us) {
    book.now += us;
    arrivals.tick(true, book.now);
    book.journal.sweep(book.now, SIZE_MAX);
  }
  /// What a reader gets from the start: the text, `|` for a gap, `!` for a discontinuity, `.` for the End.
  std::string read() {
    Log* logs[] = {book.join("run")};
    Query query;
    query.logs = logs;
    query.max_events = SIZE_MAX;
    std::vector<EntryRef> entries;
    std::string got = book.journal.read(query, entries).lost ? "|" : "";
    for (const auto& entry : entries) {
      if (entry->discontinuous()) got += "!";
      got += entry->kind() == EventKind::Hole ? "|" : entry->step() == Step::End ? "." : dataOf(entry->body());
    }
    book.journal.leave(logs[0], 0, book.now);
    return got;
  }
  [[nodiscard]] Run run() const { return book.journal.runs().state("run").run; }

  Book book;
  Arrivals arrivals{book.journal, 0};
  std::map<Tag, std::uint64_t> numbers;
};

EntryRef deletionOfRun() { return Entry::make(Draft{EventKind::DeleteChannel, "run", {}, {}, {}, {}, {}, {}}); }

}  // namespace

TEST_CASE("if a log rejects a chunk and accepts the next, neither is delivered until both are resent") {
  Listener node;
  node.book.journal.follow(kFar, 0, node.book.now);
  Pen first(1, "abc");
  Pen second(2, "abc");
  node.get(kFar, first.step(Step::Begin));
  node.get(kFar, first.piece(0, 1));
  const auto refused = first.piece(1, 2);
  node.get(kFar, first.piece(2, 3));
  node.get(kFar, second.step(Step::Open));
  node.get(kFar, refused);
  CHECK(node.run().body.bytes == 1);
  node.get(kFar, second.piece(1, 3));
  node.get(kFar, second.step(Step::End));
  CHECK(node.read() == "|abc.");  // the gap is that before the log's first event
  CHECK(node.book.journal.listing().totals().runs.left_out == 2);
}

TEST_CASE("a node that begins to read a log between two chunks accepts the next one") {
  Listener node;
  node.book.journal.follow(kFar, 0, node.book.now);
  Pen pen(1, "abc");
  pen.piece(0, 1);
  node.get(kFar, pen.step(Step::Alive));
  node.get(kFar, pen.piece(1, 3));
  node.get(kFar, pen.step(Step::End));
  CHECK((node.read() == "|!bc!." && !node.run().whole));
}

TEST_CASE("with a log, a mark that does not continue the body is discontinuous") {
  Listener node;
  node.book.journal.follow(kFar, 0, node.book.now);
  Pen first(1, "abcd");
  Pen second(2, "abcd");
  node.get(kFar, first.step(Step::Begin));
  node.get(kFar, first.piece(0, 2));
  node.get(kFar, second.step(Step::Open));
  SUBCASE("an overlapping chunk") {
    node.get(kFar, second.piece(0, 3));
    node.get(kFar, second.piece(3, 4));
    CHECK(node.read() == "|ab!abcd");
  }
  SUBCASE("a resent chunk, which is rejected") {
    node.get(kFar, second.piece(0, 2));
    node.get(kFar, second.piece(2, 4));
    CHECK(node.read() == "|ab|cd");
  }
  SUBCASE("another body before this one is complete") {
    Pen rival(3, "x");
    rival.mark.key = 5;
    node.get(kFar, rival.step(Step::Open));
    node.get(kFar, rival.piece(0, 1));
    CHECK(node.read() == "|ab!x");
  }
  SUBCASE("the End of different bytes") {
    second.text = "aX";
    node.get(kFar, second.piece(0, 2));
    node.get(kFar, second.step(Step::End));
    CHECK(node.read() == "|ab|!.");
  }
  SUBCASE("the Close of a shorter body, which readers do not see") {
    node.get(kFar, second.piece(0, 1));
    node.get(kFar, second.step(Step::Close));
    node.get(kFar, entryOf("run", {.step = Step::End, .ending = Ending::Done, .run = 1}));
    CHECK(node.read() == "|ab|!.");
  }
}

TEST_CASE("a chunk that was in flight during a deletion does not revive a run that the node never saw") {
  Listener node;
  SUBCASE("with a log") { node.book.journal.follow(kFar, 0, node.book.now); }
  SUBCASE("with the relay") {}
  Pen deleted(1, "ab");
  node.get(kFar, deletionOfRun());
  CHECK(node.run().deleted);
  node.get(kFar, deleted.piece(1, 2));
  CHECK(node.run().deleted);
  Pen next(1, "c", 2);
  node.get(kFar, next.step(Step::Begin));
  node.get(kFar, next.piece(0, 1));
  CHECK(node.read() == "|c");
}

TEST_CASE("a run whose Begin was lost after a deletion is accepted") {
  Listener node;
  SUBCASE("with a log") { node.book.journal.follow(kFar, 0, node.book.now); }
  SUBCASE("with the relay") {}
  node.get(kFar, deletionOfRun());
  node.book.journal.appendHole({kFar, ++node.numbers[kFar]}, false, node.book.now);
  node.get(kFar, Pen(1, "ab").piece(1, 2));
  CHECK(node.run().growing());
}

TEST_CASE("a node learns of a deletion from late history") {
  Listener node;
  const auto deletion = deletionOfRun();
  auto event = deletion->view();
  event.id = {kPeer, 7};
  const auto late = Entry::make(event);
  node.book.journal.appendLate({&late, 1}, node.book.now);
  CHECK(node.run().deleted);
}

TEST_CASE("with a log, no mark undoes a `lost`, whenever a node has begun to read") {
  Listener node;
  node.book.journal.follow(kFar, 0, node.book.now);
  Pen pen(1, "a");
  node.get(kFar, pen.step(Step::Alive));
  node.wait(5 * kSecondUs);
  node.get(kFar, node.book.journal.runs().takeOverdue().at(0));
  node.get(kFar, pen.piece(0, 1));
  CHECK(node.run().ending == Ending::Lost);
}

TEST_CASE("an End that is older than grow.remember no longer closes its channel") {
  Listener node;
  node.book.journal.follow(kFar, 0, node.book.now);
  node.get(kFar, entryOf("run", {.step = Step::End, .ending = Ending::Done, .run = 1, .ended_ms = 1000}));
  CHECK(node.run().ended());
  node.wait(0);
  CHECK(!node.run().begun());
}

TEST_CASE("a value is not reported as empty if its channel was evicted after the caller's snapshot") {
  Limits limits;
  limits.channels = 1;
  Book book(limits);
  const Runs& runs = book.journal.runs();
  const auto values = valuesText({{"type", "text/plain"}});
  const EditMark mark{.run = 1, .count = 1, .keep_ms = 60'000, .read = runs.state("s").head, .values = values};
  Submission creation{entryOf("s", mark, EventKind::Channel, {})};
  book.journal.append({&creation, 1}, book.now);
  const auto before = runs.state("s");
  CHECK(runs.value("s", "type", before) == "text/plain");
  CHECK(runs.value("s", "other", before) == "");

  book.publish("another");
  CHECK_FALSE(runs.value("s", "type", before).has_value());
  CHECK(runs.value("s", "type", runs.state("s")) == "");
}

TEST_CASE("the text is delivered exactly once, however the events of a writer's two nodes interleave") {
  const std::string text = "abcdefghijklmnopqrstuvwxyz";
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    const auto write = [&](Pen& pen, std::size_t from, std::size_t upto, std::vector<EntryRef>& out) {
      for (; from < upto; from = pen.mark.to)
        out.push_back(pen.piece(from, std::min<std::size_t>(upto, from + 1 + random() % 4)));
    };
    Pen first(1, text);
    Pen second(2, text);
    std::vector<EntryRef> of_first{first.step(Step::Begin)};
    write(first, 0, random() % 20, of_first);
    // The second node has only some of these when the writer comes.
    const std::size_t known = 1 + random() % of_first.size();
    second.mark.to = std::get<WriterMark>(parseMark(of_first[known - 1]->idempotency())).to;
    std::vector<EntryRef> of_second{second.step(Step::Open, {kPeer, known})};
    write(second, second.mark.to, text.size(), of_second);
    of_second.push_back(second.step(Step::End));
    Listener node;
    for (std::size_t i = 0, j = 0; i < of_first.size() || j < of_second.size();) {
      const bool takes_first = j == of_second.size() || (i < of_first.size() && random() % 2 == 0);
      takes_first ? node.get(kPeer, of_first[i++]) : node.get(kFar, of_second[j++]);
    }
    CHECK_MESSAGE(node.read() == text + ".", "seed ", seed);
  }
}

TEST_CASE("chunks that never arrive cause a gap, and the buffered chunks follow it") {
  Listener node;
  Pen first(1, "abc");
  Pen second(2, "abc");
  node.get(kPeer, first.step(Step::Begin));
  node.get(kPeer, first.piece(0, 1));
  node.get(kFar, second.step(Step::Open, {kPeer, 3}));
  node.get(kFar, second.piece(2, 3));
  node.arrivals.caught({{kFar, 2}}, node.book.now);
  node.wait(Arrivals::kLongestWaitUs - 1);
  CHECK((node.read() == "a" && node.arrivals.waiting() == 2));
  node.wait(1);
  CHECK((node.read() == "a|c" && node.arrivals.waiting() == 0));
}

TEST_CASE("an overlapping chunk that cannot be split causes a gap") {
  Listener node;
  Pen first(1, "a\r\nb");
  Pen second(2, "a\r\nb");
  node.get(kPeer, first.step(Step::Begin));
  node.get(kPeer, first.piece(0, 1));
  node.get(kFar, second.step(Step::Open, {kPeer, 1}));
  node.get(kFar, second.piece(0, 4));
  CHECK(node.read() == "a|a\nb");
}

TEST_CASE("a writer is lost after its timeout, and a little later if its node is silent") {
  Listener node;
  Pen pen(1, "a");
  node.get(kPeer, pen.step(Step::Begin));
  node.wait(4 * kSecondUs);
  CHECK(node.book.journal.runs().takeOverdue().empty());
  node.wait(kSecondUs);
  const auto early = node.book.journal.runs().takeOverdue();
  REQUIRE(early.size() == 1);
  node.get(kPeer, pen.step(Step::Away));
  node.get(kFar, early[0]);
  CHECK(node.run().growing());
  node.wait(3 * kSecondUs);
  node.get(kFar, node.book.journal.runs().takeOverdue().at(0));
  CHECK(node.run().ending == Ending::Lost);
}

TEST_CASE("an End outlives the history for a day, and does not delay the eviction of other events") {
  Listener node;
  Pen pen(1, "a");
  node.get(kPeer, pen.step(Step::Begin));
  node.get(kPeer, pen.piece(0, 1));
  node.get(kPeer, pen.step(Step::End));
  node.book.publish("news");
  node.wait(599 * kSecondUs);
  CHECK(node.read() == "a.");
  node.book.publish("news");
  node.wait(2 * kSecondUs);
  CHECK((node.read() == "|." && node.book.journal.listing().totals().events == 2));
  const auto copied = node.book.journal.readFor({Scope::All}, 10, SIZE_MAX);
  CHECK(stepOf(copied.batch.events.at(0).idempotency) == Step::End);
  node.wait(85'000 * kSecondUs);
  CHECK(node.book.publish("run") == 0);
  node.wait(1'000 * kSecondUs);
  CHECK(node.book.publish("run") != 0);
}

TEST_CASE("a node that begins to read a log inside a run validates no mark until it has recovered the channel") {
  Listener node;
  node.book.journal.follow(kFar, 5, node.book.now);
  node.numbers[kFar] = 5;
  Pen pen(1, "ab");
  const auto begin = pen.step(Step::Begin);
  node.get(kFar, pen.piece(0, 1));
  auto& runs = node.book.journal.runs();
  CHECK((!node.run().begun() && runs.takeSkipped() == std::vector<std::string>{"run"}));
  RecoveredState found;
  found.run_state.addFromLog(parseMark(begin->idempotency()), {begin, 2, {kFar, 1}}, {}, 1);
  runs.recover("run", found, node.book.now);
  CHECK((node.run().whole && !runs.isSkipped("run")));
}

TEST_CASE("consecutive rejected marks form one range, and the oldest range is forgotten") {
  RejectedRanges rejected;
  for (std::uint64_t position = 10; position < 50'000; ++position) rejected.add(position, 2);
  rejected.endRange();
  rejected.add(50'001, 2);
  CHECK((rejected.contains(10) && !rejected.contains(50'000) && rejected.forgotten() == 0));
  rejected.endRange();
  rejected.add(50'003, 2);
  CHECK((rejected.forgotten() == 49'999 && rejected.contains(50'001)));
}

TEST_CASE("different bytes with the same key cause a gap") {
  Listener node;
  Pen first(1, "abc");
  Pen second(2, "aXc");
  node.get(kPeer, first.step(Step::Begin));
  node.get(kPeer, first.piece(0, 2));
  node.get(kFar, second.step(Step::Open, {kPeer, 1}));
  node.get(kFar, second.piece(0, 3));
  CHECK(node.read() == "ab|aXc");
}

TEST_CASE("a gap that the rules add leaves the checkpoints before it exact") {
  Listener node;
  Pen first(1, "a");
  Pen rival(1, "b", 2);
  node.get(kPeer, first.step(Step::Begin));
  node.get(kPeer, first.piece(0, 1));
  node.get(kFar, rival.step(Step::Begin));
  REQUIRE(node.read() == "a|");
  const auto checkpoint = node.book.journal.history().checkpointAt(1);
  REQUIRE(checkpoint);
  CHECK((highestOf(checkpoint->highest, kPeer) == 1 && highestOf(checkpoint->highest, kFar) == 0));
}
