#include "transport/relay/feed.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_journal.h"
#include "sse/conformance/fake_metrics.h"
#include "transport/relay/v1/feed.h"

using namespace sse;
using namespace sse::relay;
using conformance::tagOf;

namespace {

/// Frames as text: "lost 4, events 1 3 to 3".
struct FrameText {
  std::string operator()(const Events& events) const {
    std::string text = "events";
    for (const auto& event : events.events) text += " " + std::to_string(event.id.number);
    return text + " to " + std::to_string(events.next);
  }
  std::string operator()(const Lost& lost) const { return "lost " + std::to_string(lost.losses.at(0).upto.number); }
  std::string operator()(const Caught& caught) const {
    std::string text = caught.answers ? "caught" : "reached";
    for (const auto& id : caught.reached) text += std::string(" ") + id.origin[0] + ":" + std::to_string(id.number);
    return text;
  }
  std::string operator()(const CheckpointFrame& frame) const {
    return std::string("checkpoint ") + frame.checkpoint.node[0] + std::to_string(frame.checkpoint.position);
  }
  std::string operator()(const ReleasedFrame& frame) const { return std::visit(*this, *released::decode(frame)); }
  std::string operator()(const released::Hole& hole) const { return "hole " + std::to_string(hole.id.number); }
  std::string operator()(const released::Filled&) const { return "filled"; }
  std::string operator()(const Floors& floors) const { return "floors of " + std::to_string(floors.channels.size()); }
  std::string operator()(const auto&) const { return "?"; }
};

struct Sender {
  conformance::FakeJournal journal{tagOf("a")};
  conformance::FakeMetrics cells;
  Counters counters{cells};
  LastBatch last;
  VectorFeed feed{journal, counters, last};
  released::Feed old{journal, counters};
  Hello theirs;

  void publish(int events) {
    for (int i = 0; i < events; ++i) journal.append("news", "data: x\n");
  }
  void take(std::string_view epoch, std::uint64_t number) {
    journal.take(conformance::FakeJournal::Entry{.id = {tagOf(epoch), number}, .channel = "news"}.view());
  }
  static std::string sent(Feed& by) {
    std::string text;
    while (const auto batch = by.next()) {
      for (std::string_view rest = *batch->frames; !rest.empty();) {
        const auto head = **decodeHead(rest, {kMaxFrame});
        text += (text.empty() ? "" : ", ") +
                std::visit(FrameText(), *decodeBody(head.type, rest.substr(kFrameHead, head.size)));
        rest.remove_prefix(kFrameHead + head.size);
      }
    }
    return text;
  }
  std::string answer(const Want& want) {
    REQUIRE(feed.want(want, theirs));
    return sent(feed);
  }
  std::string answerV1(Scope scope) {
    std::string bytes;
    released::encode(bytes, released::Want{scope});
    REQUIRE(old.want(ReleasedFrame{FrameType::ReleasedWant, std::string_view(bytes).substr(kFrameHead)}, theirs));
    return sent(old);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Sender, "a peer receives the local events that it lacks, and then new ones") {
  publish(3);
  take("d", 7);
  CHECK(answer({Scope::Own, {{tagOf("a"), 1}}}) == "events 2 3 to 4, checkpoint a4, caught a:3");
  publish(1);
  CHECK(sent(feed) == "events 5 to 5");
}

TEST_CASE_FIXTURE(Sender, "a lost range precedes the retained events within it") {
  publish(5);
  journal.drop(2);
  journal.drop(4);
  CHECK(answer({}) == "lost 4, events 1 3 5 to 5, checkpoint a5, caught a:5");
}

TEST_CASE_FIXTURE(Sender, "if the newest local events are lost, the peer is notified that it need not wait for them") {
  answer({});
  publish(2);
  journal.forget(2);
  CHECK(sent(feed) == "lost 2, reached a:2");
}

TEST_CASE_FIXTURE(Sender, "a full sync has all epochs that the Want does not exclude, and no local event twice") {
  take("d", 5);
  publish(1);
  take("d", 6);
  take("c", 9);
  answer({});
  publish(1);
  CHECK(answer({Scope::All, {{tagOf("d"), 5}}, {tagOf("c")}}) == "events 6 5 to 5, checkpoint a5, caught a:5 d:6");
  take("d", 7);
  CHECK(sent(feed).empty());
}

TEST_CASE_FIXTURE(Sender, "checkpoints are forwarded with the events that they belong to, each once") {
  for (const std::uint64_t position : {3, 8}) journal.keepCheckpoint({tagOf("d"), position, {}});
  const Want rest{Scope::All, {{tagOf("d"), 5}}};
  CHECK(answer({}) == "checkpoint a0, caught a:0");
  CHECK(answer(rest) == "checkpoint d8, checkpoint a0, caught a:0");
  CHECK(answer(rest) == "checkpoint a0, caught a:0");
}

TEST_CASE_FIXTURE(Sender, "a second Want has to wait for the response to the first") {
  CHECK(feed.want(Want{}, theirs));
  CHECK_FALSE(feed.want(Want{}, theirs));
}

TEST_CASE_FIXTURE(Sender, "links that keep up share the same bytes") {
  VectorFeed other(journal, counters, last);
  answer({});
  other.want(Want{}, theirs);
  sent(other);
  publish(1);
  CHECK(feed.next()->frames == other.next()->frames);
}

TEST_CASE_FIXTURE(Sender, "an event that no peer would accept becomes a lost range") {
  journal.append("news", "data: no end of line");
  publish(1);
  CHECK(answer({}) == "lost 1, events 2 to 2, checkpoint a2, caught a:2");
}

// A v1 peer whose link breaks between two frames goes on behind the position that the first one names.
TEST_CASE_FIXTURE(Sender, "no frame for a v1 peer names a position beyond a hole that follows it") {
  SUBCASE("of events that are no longer kept") {
    publish(6);
    journal.drop(2);
    journal.drop(4);
    CHECK(answerV1(Scope::Own) == "events 1 3 to 3, hole 4, events 5 6 to 6, filled");
  }
  SUBCASE("of events that the peer cannot accept") {
    theirs.released.labels = false;
    publish(2);
    journal.append({.kind = EventKind::Several, .channel = "news", .body = "data: 3\n", .more_channels = "b\n"});
    publish(1);
    CHECK(answerV1(Scope::Own) == "events 1 2 to 2, hole 3, events 4 to 4, filled");
  }
}

TEST_CASE_FIXTURE(Sender, "a v1 peer that requests everything gets floors in parts, and checkpoints") {
  take("d", 7);
  journal.setFloors({{tagOf("d"), 3}}, 1500);
  journal.keepCheckpoint({tagOf("d"), 7, {}});
  CHECK(answerV1(Scope::All) == "events 7 to 1, floors of 1024, floors of 476, checkpoint d7, filled");
}

TEST_CASE("the root is omitted only for a starting v1 peer, so only that peer copies everything") {
  for (const bool starting : {true, false}) {
    Hello theirs;
    theirs.tag = tagOf("b");
    theirs.starting = starting;
    theirs.released.roots = true;
    Hello ours;
    released::answerHello(theirs, ours);
    CHECK(ours.released.root == (starting ? std::nullopt : std::optional(theirs.tag)));
  }
}
