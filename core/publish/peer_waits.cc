#include "publish/peer_waits.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace sse::publish {
namespace {

constexpr const char* kLate = "publish.wait: the event was published, but some peers have not confirmed it yet";
constexpr const char* kUnread =
    "publish.wait: the event was published, but a peer was so far behind that its subscribers may receive a gap "
    "instead";

}  // namespace

PeerWaits::PeerWaits(Shared& shared, Loop& loop, Kind kind) : shared_(shared), loop_(loop), kind_(kind) {
  shared.peers.watch([this] {
    if (waiting_.load()) settleSoon();
  });
}

void PeerWaits::add(const Identity& event, Done done) {
  const bool is_newest =
      event.origin == shared_.journal.tag() && (in_order_.empty() || in_order_.back().event.number <= event.number);
  const auto timeout = kind_ == Kind::Brief ? kBriefTimeout : kTimeout;
  (is_newest ? in_order_ : repeats_).push_back({event, loop_.now() + timeout, std::move(done)});
  waiting_.store(true);
  if (!timer_.active() || isSatisfied(event)) settleSoon();
}

void PeerWaits::settleSoon() {
  if (!posted_.exchange(true)) loop_.post([this] { settle(); });
}

bool PeerWaits::isConfirmed(const Identity& event) const {
  if (event.origin != shared_.journal.tag()) return shared_.peers.holds(event);
  return event.number <= shared_.peers.acknowledged().load();
}

bool PeerWaits::isSatisfied(const Identity& event) const {
  const bool ignores_overdue = kind_ == Kind::Brief && event.origin == shared_.journal.tag();
  return isConfirmed(event) || (ignores_overdue && event.number <= shared_.peers.healthyAcknowledged());
}

void PeerWaits::startTimer() {
  auto next = Clock::time_point::max();
  if (!in_order_.empty()) next = in_order_.front().until;
  if (!repeats_.empty()) next = std::min(next, repeats_.front().until);
  timer_ = loop_.after(std::chrono::ceil<Duration>(next - loop_.now()), [this] {
    timer_.cancel();
    settleSoon();
  });
}

void PeerWaits::settle() {
  posted_.store(false);
  const auto is_over = [this](const Wait& wait) { return isSatisfied(wait.event) || wait.until <= loop_.now(); };
  std::vector<Wait> over;
  for (; !in_order_.empty() && is_over(in_order_.front()); in_order_.pop_front()) {
    over.push_back(std::move(in_order_.front()));
  }
  for (std::size_t left = repeats_.size(); left > 0; --left) {
    Wait wait = std::move(repeats_.front());
    repeats_.pop_front();
    if (is_over(wait)) {
      over.push_back(std::move(wait));
    } else {
      repeats_.push_back(std::move(wait));
    }
  }
  waiting_.store(!in_order_.empty() || !repeats_.empty());
  if (!waiting_.load()) {
    timer_.cancel();
  } else if (!timer_.active()) {
    startTimer();
  }
  if (over.empty()) return;
  const auto dropped = shared_.journal.listing().totals().lost;
  for (const auto& [event, until, done] : over) {
    const bool unread = event.origin == shared_.journal.tag() && dropped.leftOut(event.number, event.number);
    const char* problem = !isConfirmed(event) ? kLate : unread ? kUnread : nullptr;
    done(problem == nullptr ? Result<void>() : Error{Code::Unavailable, problem});
  }
}

}  // namespace sse::publish
