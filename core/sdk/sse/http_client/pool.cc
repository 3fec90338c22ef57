#include "sse/http_client/pool.h"

#include <algorithm>
#include <utility>

namespace sse::http_client {
namespace {

/// An intermediary may silently drop a connection that is idle for longer than this.
constexpr Duration kMostIdle = std::chrono::seconds(30);

}  // namespace

Pool::Pool(Host& host, Server server, const Terms& terms)
    : host_(host), server_(std::move(server)), terms_(terms), resolver_(host, server_.host, terms.names) {}

Pool::~Pool() { count(-static_cast<std::int64_t>(lanes_.size())); }

bool Pool::full() const { return queue_.size() >= terms_.settings.waiting && !mayOpen() && idleLane() == nullptr; }

void Pool::send(Message message, Duration timeout, Done done) {
  const auto end = host_.loop().now() + timeout;
  auto call = std::make_unique<Call>(Call{std::move(message), std::move(done), timeout, end});
  call->timer = host_.loop().after(timeout, [this, raw = call.get()] { expire(raw); });
  queue_.push_back(std::move(call));
  dispatch();
}

void Pool::dispatch() {
  while (!queue_.empty()) {
    Lane* const lane = laneFor();
    if (lane == nullptr) return;
    lane->call = std::move(queue_.front());
    queue_.pop_front();
    lane->connection->send(lane->call->message, lane->call->end,
                           [this, lane](Result<HttpAnswer> answer) { finished(lane, std::move(answer)); });
  }
}

/// Returns an idle connection or a new one, or nullptr if all are busy.
Pool::Lane* Pool::laneFor() {
  if (auto* const idle = idleLane()) return idle;
  return mayOpen() ? &open() : nullptr;
}

/// Returns the most recently used idle connection, which is the least likely to have been closed, or nullptr.
Pool::Lane* Pool::idleLane() const {
  Lane* best = nullptr;
  for (const auto& lane : lanes_) {
    if (!lane->call && (best == nullptr || lane->idle_since > best->idle_since)) best = lane.get();
  }
  return best;
}

Pool::Lane& Pool::open() {
  auto& lane = *lanes_.emplace_back(std::make_unique<Lane>());
  lane.connection = std::make_unique<Connection>(host_, server_, resolver_, terms_.settings.answer_size,
                                                 [this, raw = &lane] { remove(raw); });
  count(1);
  return lane;
}

void Pool::finished(Lane* lane, Result<HttpAnswer> answer) {
  auto call = std::move(lane->call);
  const auto after = lane->connection->after();
  lane->idle_since = host_.loop().now();
  if (after != Connection::After::Reusable) remove(lane);
  if (after == Connection::After::Stale && call->message.repeatable && !std::exchange(call->repeated, true)) {
    while (const auto* idle = idleLane()) remove(idle);
    queue_.push_front(std::move(call));
    return dispatch();
  }
  call->timer.cancel();
  dispatch();
  if (!tidying_.active()) tidy();
  if (!answer.ok() && answer.error().code == Code::TooLarge) terms_.answers_refused.add();
  call->done(std::move(answer));
}

void Pool::expire(const Call* call) {
  const auto is = [call](const auto& owner) { return owner.get() == call; };
  std::unique_ptr<Call> ended;
  if (const auto queued = std::find_if(queue_.begin(), queue_.end(), is); queued != queue_.end()) {
    ended = std::move(*queued);
    queue_.erase(queued);
  }
  for (const auto& lane : lanes_) {
    if (lane->call.get() != call) continue;
    ended = std::move(lane->call);
    resolver_.avoid(lane->connection->address());
    remove(lane.get());
    break;
  }
  if (!ended) return;
  dispatch();
  ended->done(Error{Code::Timeout, "no response within " + std::to_string(ended->timeout.count()) + " ms"});
}

void Pool::remove(const Lane* lane) {
  const auto gone = std::erase_if(lanes_, [lane](const auto& owner) { return owner.get() == lane; });
  count(-static_cast<std::int64_t>(gone));
}

void Pool::count(std::int64_t connections) {
  if (terms_.settings.open != nullptr) terms_.settings.open->add(connections);
}

/// Closes connections that have been idle for too long, and sets the timer for the next one to expire.
void Pool::tidy() {
  tidying_.cancel();
  const auto now = host_.loop().now();
  auto next = Clock::time_point::max();
  for (std::size_t i = lanes_.size(); i-- > 0;) {
    const Lane* const lane = lanes_[i].get();
    if (lane->call) continue;
    if (lane->idle_since + kMostIdle <= now) {
      remove(lane);
    } else {
      next = std::min(next, lane->idle_since + kMostIdle);
    }
  }
  if (next == Clock::time_point::max()) return;
  tidying_ = host_.loop().after(std::chrono::ceil<Duration>(next - now), [this] { tidy(); });
}

}  // namespace sse::http_client
