#include "transport/redis/pages.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/pack.h"
#include "transport/redis/event_texts.h"
#include "transport/redis/scripts.h"

namespace sse::redis {

namespace {

constexpr const char* kPageSize = "256";
constexpr std::size_t kMaxLastEvents = 10'000;  ///< upper limit of N in `?last=N`
constexpr Duration kMaxSearchTime{15'000};      ///< for `?last=N`; the node has stopped waiting by then

}  // namespace

void Pages::read(const OlderEventsWanted& wanted) {
  const bool is_first =
      wanted.after == 0 && wanted.last == 0 && wanted.channels.size() == 1 && wanted.channels.front() != kEveryChannel;
  // A query for the end of the log is cheap, and the node measures its lag with it, so it must not wait behind pages.
  const bool finds_end = wanted.last == 1 && wanted.channels.size() == 1 && wanted.channels.front() == kEveryChannel;
  auto& lane = (is_first || finds_end) && full_.free_slots == 0 ? small_ : full_;
  lane.waiting.push_back({wanted, host_.loop().now()});
  lane.waiting.back().wanted.last = std::min(wanted.last, kMaxLastEvents);
  startWaiting();
}

void Pages::use(std::shared_ptr<Session> session, const Tag& log, BatchLog* batches) {
  session_ = std::move(session);
  batches_ = batches;
  log_ = log;
  startWaiting();
}

void Pages::startWaiting() {
  for (Lane* lane : {&small_, &full_}) {
    while (!lane->waiting.empty() && (!session_ || lane->free_slots > 0)) {
      const auto request = std::move(lane->waiting.front());
      lane->waiting.pop_front();
      start(*lane, request);
    }
  }
}

void Pages::start(Lane& lane, const Request& request) {
  const auto& wanted = request.wanted;
  if (!session_ || (wanted.last > 0 && host_.loop().now() > request.received + kMaxSearchTime)) {
    host_.bus().publish(OlderEventsRead{.ticket = wanted.ticket, .failed = true});
    return;
  }
  --lane.free_slots;
  batches_ != nullptr && batches_->serves(wanted) ? readBatches(lane, request) : readEntries(lane, request);
}

void Pages::readBatches(Lane& lane, const Request& request) {
  const auto on_step = [this, &lane, received = request.received, log = log_,
                        alive = alive_.watch()](BatchLog::Step step) {
    if (alive.expired()) return;
    ++lane.free_slots;
    if (!step.remainder) {
      host_.bus().publish(std::move(step.page));
    } else if (log == log_) {
      full_.waiting.push_back({std::move(*step.remainder), received});
    } else {
      host_.bus().publish(OlderEventsRead{.ticket = step.remainder->ticket, .failed = true});
    }
    startWaiting();
  };
  batches_->read(request.wanted, &lane == &small_, on_step);
}

void Pages::readEntries(Lane& lane, const Request& request) {
  const auto& wanted = request.wanted;
  const auto format = std::to_string(kFormat);
  const auto after = std::to_string(wanted.after);
  const auto until = std::to_string(wanted.until);
  const auto last = std::to_string(wanted.last);
  std::vector<std::string_view> words{format, text(log_)};
  if (wanted.last > 0) {
    words.insert(words.end(), {until, last});
  } else {
    words.insert(words.end(), {after, until, kPageSize, &lane == &small_ ? "1" : "0"});
  }
  words.emplace_back("");  // broadcasts are listed under the empty channel name
  words.insert(words.end(), wanted.channels.begin(), wanted.channels.end());
  const auto on_reply = [this, &lane, request, log = log_, alive = alive_.watch()](const Result<Reply>& reply) {
    if (alive.expired()) return;
    ++lane.free_slots;
    if (auto rest = reply && log == log_ ? remainderOf(request, **reply) : std::nullopt) {
      full_.waiting.push_back(std::move(*rest));
    } else {
      publishPage(request.wanted.ticket, {log, request.wanted.after}, reply);
    }
    startWaiting();
  };
  session_->call(wanted.last > 0 ? Script::Last : Script::Page, words, on_reply);
}

std::optional<Pages::Request> Pages::remainderOf(Request request, const redisReply& reply) {
  if (itemsOf(reply).empty()) return request;
  const auto still_wanted = numberAt(reply, 3);
  if (still_wanted == 0) return std::nullopt;
  request.wanted.until = static_cast<std::uint64_t>(numberAt(reply, 0));
  request.wanted.last = static_cast<std::size_t>(still_wanted);
  return request;
}

void Pages::publishPage(std::uint64_t ticket, const Identity& after, const Result<Reply>& reply) {
  OlderEventsRead page{.ticket = ticket, .failed = true};
  if (reply && itemsOf(**reply).size() == 3) {
    page.batch = eventsOf(*itemsOf(**reply)[2], *reply, after.origin);
    page.upto = static_cast<std::uint64_t>(numberAt(**reply, 0));
    page.lost = static_cast<std::uint64_t>(numberAt(**reply, 1));
    page.failed = false;
    pack::keepBetween(page.batch.events, after.number, page.upto);
  }
  host_.bus().publish(std::move(page));
}

}  // namespace sse::redis
