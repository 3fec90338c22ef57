// A log for all nodes. Appends are late, out of turn, stored twice or never; the log is away; nodes begin to read
// anywhere. A full log also evicts its oldest events.
//
// A log that evicts never contains two kinds of marks, because a node that lacks the evicted events can reach a
// different verdict on them (see docs/failures.md): a Begin whose node had not read the log's oldest event, and a chunk
// that is stored without the chunk before it.
#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "simulator/transport.h"
#include "sse/channel_pattern.h"

namespace sse::simulator {
namespace {

const Tag kLogTag{'l', 'o', 'g', '0', '0', '0', '0', '0'};

channel::WriterMark writerMarkOf(const channel::Entry& entry) {
  return std::get<channel::WriterMark>(channel::parseMark(entry.idempotency()));
}

/// Returns true if `entry` is a Begin whose node had not read event `number`.
bool isBeginDecidedBefore(const channel::Entry& entry, std::uint64_t number) {
  return entry.step() == channel::Step::Begin && writerMarkOf(entry).basis.read < number;
}

using WriterOffset = std::pair<std::uint64_t, std::uint64_t>;

WriterOffset endOfChunk(const channel::Entry& chunk) {
  const auto mark = writerMarkOf(chunk);
  return {mark.writer, mark.to};
}

class Log final : public Transport {
 public:
  explicit Log(const Parts& parts) : parts_(parts) {}

  void join(std::size_t index) override {
    Node& node = *parts_.nodes[index];
    node.followLog();
    if (parts_.evicts) evict();
    Follower& follower = followers_[index] = {.cursor = evicted_ + parts_.rng.below(events_.size() - evicted_ + 1)};
    parts_.rng.trace("  node ", index, " reads the log behind ", follower.cursor);
    node.registrations.push_back(node.bus.subscribe<EventsOffered>([this, index](const EventsOffered& message) {
      auto ticket = message.first;
      for (const auto& event : message.batch.events) {
        offers_.push_back({index, parts_.nodes[index]->journal.tag(), ticket++, channel::Entry::make(event)});
        parts_.checker.noteMade(*offers_.back().entry, {});
        if (event.isPiece()) unstored_chunks_.insert(endOfChunk(*offers_.back().entry));
      }
    }));
    node.registrations.push_back(node.bus.subscribe<OlderEventsWanted>(
        [&follower](const OlderEventsWanted& message) { follower.questions.push_back(message); }));
    node.receive(LogChanged{LogChanged::State::Entered, kLogTag, follower.cursor});
    while (follow(index)) {
    }
  }

  bool deliver() override {
    const auto index = parts_.rng.below(followers_.size());
    const auto what = parts_.rng.below(10);
    return what < 4 ? store() : what < 8 ? follow(index) : answer(index);
  }

  void trouble() override {
    if (parts_.evicts && parts_.rng.chance(50)) return evict();
    away_ = !away_ && parts_.rng.chance(50);
    parts_.rng.trace("the log is ", away_ ? "away" : "there");
    parts_.checker.noteLogAway(away_);
  }

  void heal() override {
    away_ = false;
    parts_.checker.noteLogAway(false);
    for (bool moved = true; moved;) {
      moved = store();
      for (std::size_t i = 0; i < followers_.size(); ++i) moved = follow(i) || answer(i) || moved;
    }
  }

  [[nodiscard]] bool mayStart(std::size_t /*index*/) const override { return !away_; }

 private:
  struct Offer {
    std::size_t index;
    Tag process;
    std::uint64_t ticket;
    channel::EntryRef entry;
  };
  struct Follower {
    std::uint64_t cursor = 0;
    std::deque<OlderEventsWanted> questions = {};
    std::deque<EventsTaken::Outcome> outcomes = {};  ///< each is told when the node has its event
  };

  [[nodiscard]] bool reaches(std::size_t index) const { return !away_ && !parts_.nodes[index]->cut; }
  [[nodiscard]] EventView eventAt(std::uint64_t number) const {
    auto event = events_[number - 1]->view();
    event.id = {kLogTag, number};
    return event;
  }

  /// Evicts the events before an accepted mark, even if nodes lag or appends are in flight. The newest accepted mark
  /// always remains, and stands for the writer's keep-alive.
  void evict() {
    if (accepted_marks_.empty()) return;
    Rng& rng = parts_.rng;
    const auto oldest = rng.chance(70) ? accepted_marks_.back() : accepted_marks_[rng.below(accepted_marks_.size())];
    for (auto number = oldest + 1; number <= events_.size(); ++number) {
      if (isBeginDecidedBefore(*events_[number - 1], oldest)) return;
    }
    evicted_ = std::max(evicted_, oldest - 1);
    rng.trace("the log has evicted events up to ", evicted_);
  }

  /// Returns true for the marks that the comment at the top of this file excludes.
  [[nodiscard]] bool canSplitVerdicts(const channel::Entry& entry) const {
    if (entry.step() != channel::Step::Piece) return evicted_ > 0 && isBeginDecidedBefore(entry, evicted_ + 1);
    const auto chunk = writerMarkOf(entry);
    return unstored_chunks_.contains({chunk.writer, chunk.from});
  }

  bool store() {
    if (offers_.empty()) return false;
    Rng& rng = parts_.rng;
    auto place = offers_.begin() + static_cast<std::ptrdiff_t>(rng.below(offers_.size()));
    if (parts_.fault_free || rng.chance(95)) place = std::ranges::find(offers_, place->process, &Offer::process);
    const Offer offer = *place;
    const bool answered = parts_.nodes[offer.index]->journal.tag() == offer.process;
    if (!parts_.fault_free && answered && rng.chance(reaches(offer.index) ? 2 : 20)) {
      const Error silence{Code::Unavailable, "no answer"};
      parts_.nodes[offer.index]->receive(EventsTaken{{{.ticket = offer.ticket, .problem = silence}}});
      return true;
    }
    if (!reaches(offer.index)) return false;
    if (parts_.fault_free || rng.chance(97)) offers_.erase(place);
    auto outcome = !parts_.fault_free && rng.chance(2) ? EventsTaken::Outcome{.problem = {Code::Unavailable, "refused"}}
                                                       : append(offer.entry);
    outcome.ticket = offer.ticket;
    if (answered) followers_[offer.index].outcomes.push_back(outcome);
    return true;
  }

  /// It remembers the key of every mark but a piece, unless it is made to forget.
  EventsTaken::Outcome append(const channel::EntryRef& entry) {
    const auto event = entry->view();
    if (event.hasMark() && !event.isPiece()) {
      const auto [known, added] = keys_.try_emplace(std::string(event.idempotency.substr(0, 16)), events_.size() + 1);
      if (!added && (parts_.fault_free || parts_.rng.chance(80)))
        return {.id = {kLogTag, known->second}, .repeated = true};
    }
    if (parts_.evicts && canSplitVerdicts(*entry)) return {.problem = {Code::Unavailable, "refused"}};
    if (event.isPiece()) unstored_chunks_.erase(endOfChunk(*entry));
    events_.push_back(entry);
    const auto stored = eventAt(events_.size());
    parts_.checker.noteStored(channel::Entry::make(stored, stored.id.number));
    if (parts_.checker.storedRun().last == stored.id.number) accepted_marks_.push_back(stored.id.number);
    return {.id = stored.id};
  }

  bool follow(std::size_t index) {
    Follower& follower = followers_[index];
    Node& node = *parts_.nodes[index];
    if (!reaches(index)) return false;
    PeerEvents message;
    if (follower.cursor < evicted_) {
      parts_.rng.trace("  node ", index, " skips from ", follower.cursor, " to ", evicted_);
      follower.cursor = evicted_;
      message.hole = Identity{kLogTag, evicted_};
    }
    for (auto count = 1 + parts_.rng.below(3); count > 0 && follower.cursor < events_.size(); --count) {
      message.batch.events.push_back(eventAt(++follower.cursor));
    }
    EventsTaken taken;
    for (auto& due = follower.outcomes; !due.empty() && due.front().id.number <= follower.cursor; due.pop_front()) {
      taken.outcomes.push_back(due.front());
    }
    const bool moved = !message.batch.events.empty() || !taken.outcomes.empty();
    if (!message.batch.events.empty()) node.receive(std::move(message));
    if (!taken.outcomes.empty()) node.receive(std::move(taken));
    return moved;
  }

  bool answer(std::size_t index) {
    auto& questions = followers_[index].questions;
    if (questions.empty()) return false;
    const auto question = questions.front();
    questions.pop_front();
    OlderEventsRead page{.ticket = question.ticket, .failed = !reaches(index)};
    const auto until = std::min<std::uint64_t>(question.until, events_.size());
    if (question.last > 0) page.upto = events_.empty() ? 0 : events_.size() - 1;
    if (question.last == 0 && !page.failed) {
      const auto after = std::max(question.after, evicted_);
      const auto last = std::min(until, after + 1 + parts_.rng.below(40));
      page.lost = evicted_ > question.after ? evicted_ : 0;
      page.upto = last == until ? question.until : last;
      for (auto number = after + 1; number <= last; ++number) {
        const auto is_wanted = [&](const auto& name) {
          return name == kEveryChannel || name == eventAt(number).channel;
        };
        if (std::ranges::any_of(question.channels, is_wanted)) page.batch.events.push_back(eventAt(number));
      }
    }
    parts_.nodes[index]->receive(std::move(page));
    return true;
  }

  const Parts parts_;
  std::vector<channel::EntryRef> events_;
  std::vector<std::uint64_t> accepted_marks_;  ///< their event numbers
  std::map<std::string, std::uint64_t> keys_;
  std::deque<Offer> offers_;
  std::set<WriterOffset> unstored_chunks_;  ///< the ends of the chunks that were offered but not stored
  std::array<Follower, std::tuple_size_v<Nodes>> followers_;
  std::uint64_t evicted_ = 0;  ///< number of the newest event that can no longer be read
  bool away_ = false;
};

}  // namespace

std::unique_ptr<Transport> makeLog(const Transport::Parts& parts) { return std::make_unique<Log>(parts); }

}  // namespace sse::simulator
