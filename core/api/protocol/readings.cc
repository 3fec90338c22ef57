#include "api/protocol/readings.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "api/protocol/event_selector.h"

namespace sse::api {
namespace {

void find(EventSelector& selector, const Snapshot& snapshot, std::span<const channel::EntryRef> entries, bool current) {
  const auto& journal = snapshot.journal;
  const bool has_new_epoch = journal.names().base() != snapshot.base;
  const auto log_loss = journal.runs().logLoss();
  // A bounded hole matters only if it has taken an event of this Reading.
  const bool is_affected =
      log_loss > snapshot.number && (journal.runs().unboundedLogLoss() > snapshot.number ||
                                     journal.runs().holeCovering(snapshot.base + selector.highestKnown()));
  selector.found.lost = selector.found.lost || has_new_epoch || is_affected;
  selector.take(entries, current, log_loss);
}

class ReadingPoll final : public Poll {
 public:
  using Then = std::function<void(const Request&, const Found&)>;
  ReadingPoll(const Parts& parts, const Reading& reading, const Snapshot& snapshot, Then then)
      : Poll(parts, reading.wait), selector_(reading.stretches), snapshot_(snapshot), then_(std::move(then)) {}

 private:
  std::optional<std::string> collect(std::span<const channel::EntryRef> entries, bool current) override {
    find(selector_, snapshot_, entries, current);
    return "";
  }
  bool isComplete(std::uint64_t /*cursor*/, bool current) override {
    return selector_.isOver() || hasEnough(selector_.bytes, current);
  }
  void answer(const Request& request) override { then_(request, selector_.found); }

  EventSelector selector_;
  const Snapshot snapshot_;
  const Then then_;
};

class ReadingTap final : public stream::Tap {
 public:
  ReadingTap(Reading reading, const Snapshot& snapshot)
      : bare_(reading.bare),
        last_(std::ranges::max(reading.stretches, {}, &Reading::Stretch::last).last),
        selector_(std::move(reading.stretches)),
        snapshot_(snapshot),
        first_(std::move(reading.head.body)),
        more_(std::move(reading.more)) {}

 private:
  std::optional<std::string> render(std::span<const channel::EntryRef> entries, bool current) override {
    auto text = std::exchange(first_, {});
    if (selector_.isOver() || failed_) return text;
    find(selector_, snapshot_, entries, current);
    auto& found = selector_.found;
    if (bare_) cutAtLast(found);
    try {
      if (selector_.isOver() || !found.events.empty() || found.current != was_current_) text += more_(found);
    } catch (const std::exception&) {
      failed_ = true;
    }
    was_current_ = found.current;
    found.events.clear();
    return text;
  }

  void cutAtLast(Found& found) {
    std::erase_if(found.events, [this](const Found::Event& event) { return event.number > last_; });
    has_last_ = !found.events.empty() && found.events.back().number == last_;
    found.current = has_last_;
  }

  bool isOver(std::uint64_t /*cursor*/, bool /*current*/) override {
    return selector_.isOver() || failed_ || has_last_;
  }
  [[nodiscard]] bool isBare() const override { return bare_; }
  [[nodiscard]] bool isWhole() const override { return has_last_ && !failed_; }

  const bool bare_;
  const std::uint64_t last_;
  EventSelector selector_;
  const Snapshot snapshot_;
  std::string first_;
  const std::function<std::string(const Found&)> more_;
  bool was_current_ = false;
  bool has_last_ = false;  ///< event `last_` has been read; tracked only if `bare_` is set
  bool failed_ = false;
};

}  // namespace

std::shared_ptr<Poll> pollOf(const Poll::Parts& parts, const Reading& reading, const Snapshot& snapshot,
                             std::function<void(const Request&, const Found&)> then) {
  return std::make_shared<ReadingPoll>(parts, reading, snapshot, std::move(then));
}

std::shared_ptr<stream::Tap> tapOf(Reading reading, const Snapshot& snapshot) {
  return std::make_shared<ReadingTap>(std::move(reading), snapshot);
}

}  // namespace sse::api
