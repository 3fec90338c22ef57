#include "replica/catch_ups.h"

#include <utility>

namespace sse::replica {

CatchUps::CatchUps(const channel::Journal& journal, LogPages& pages, Bus& bus, Loop& control)
    : journal_(journal),
      pages_(pages),
      control_(control),
      on_events_(bus.subscribe<PeerEvents>([this](const PeerEvents& /*message*/) { checkProgress(); })) {}

void CatchUps::add(Done done) {
  next_.push_back(std::move(done));
  if (round_.empty()) begin();
}

void CatchUps::begin() {
  round_ = std::exchange(next_, {});
  if (round_.empty()) return;
  const auto until = control_.now() + LogPages::kCatchUpTimeout;
  pages_.newest(journal_.head(), [this, until](std::optional<std::uint64_t> position) {
    if (!position) return end(false);
    awaited_ = position;
    timer_ = control_.after(std::chrono::ceil<Duration>(until - control_.now()), [this] { end(false); });
    checkProgress();
  });
}

void CatchUps::checkProgress() {
  if (awaited_ && journal_.head() >= *awaited_) end(true);
}

void CatchUps::end(bool current) {
  awaited_.reset();
  timer_.cancel();
  for (const auto& done : round_) done(current);
  begin();
}

}  // namespace sse::replica
