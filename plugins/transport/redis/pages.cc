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

/// Redis searches each channel of a request, so a request for many channels is expensive even if its page is small.
constexpr std::size_t kMaxExtraSlotChannels = 8;

/// The limits are half of what page.lua accepts as small, so that similar pages are rarely requested twice.
bool isSmallPage(const OlderEventsRead& page) {
  constexpr std::size_t kMaxEvents = 32;
  constexpr std::size_t kMaxBytes = 8'192;
  std::size_t bytes = 0;
  for (const auto& event : page.batch.events) bytes += event.body.size();
  return !page.failed && page.batch.events.size() <= kMaxEvents && bytes <= kMaxBytes;
}

OlderEventsRead pageOf(std::uint64_t ticket, const Identity& after, const Result<Reply>& reply) {
  OlderEventsRead page{.ticket = ticket, .failed = true};
  if (reply && itemsOf(**reply).size() == 3) {
    page.batch = eventsOf(*itemsOf(**reply)[2], *reply, after.origin);
    page.upto = static_cast<std::uint64_t>(numberAt(**reply, 0));
    page.lost = static_cast<std::uint64_t>(numberAt(**reply, 1));
    page.failed = false;
    pack::keepBetween(page.batch.events, after.number, page.upto);
  }
  return page;
}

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
    while (!lane->waiting.empty() && (!session_ || lane->free_slots > 0)) startNext(*lane, lane->waiting);
  }
  while (mayUseExtraSlot()) startNext(extra_, full_.waiting);
}

bool Pages::mayUseExtraSlot() const {
  if (!was_page_small_ || extra_.free_slots == 0 || full_.waiting.empty()) return false;
  const auto& next = full_.waiting.front();
  const auto& channels = next.wanted.channels;
  return !next.is_follow_up && next.wanted.last == 0 && channels.size() <= kMaxExtraSlotChannels &&
         std::ranges::find(channels, kEveryChannel) == channels.end();
}

void Pages::startNext(Lane& lane, std::deque<Request>& queue) {
  const auto request = std::move(queue.front());
  queue.pop_front();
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
      finish(lane, std::move(step.page));
    } else if (log == log_) {
      followUp({std::move(*step.remainder), received});
    } else {
      host_.bus().publish(OlderEventsRead{.ticket = step.remainder->ticket, .failed = true});
    }
    startWaiting();
  };
  batches_->read(request.wanted, &lane != &full_, on_step);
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
    words.insert(words.end(), {after, until, kPageSize, &lane != &full_ ? "1" : "0"});
  }
  words.emplace_back("");  // broadcasts are listed under the empty channel name
  words.insert(words.end(), wanted.channels.begin(), wanted.channels.end());
  const auto on_reply = [this, &lane, request, log = log_, alive = alive_.watch()](const Result<Reply>& reply) {
    if (alive.expired()) return;
    ++lane.free_slots;
    if (auto rest = reply && log == log_ ? remainderOf(request, **reply) : std::nullopt) {
      followUp(std::move(*rest));
    } else {
      finish(lane, pageOf(request.wanted.ticket, {log, request.wanted.after}, reply));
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

void Pages::followUp(Request request) {
  was_page_small_ = false;
  request.is_follow_up = true;
  full_.waiting.push_back(std::move(request));
}

void Pages::finish(const Lane& lane, OlderEventsRead page) {
  if (&lane != &small_) was_page_small_ = isSmallPage(page);
  host_.bus().publish(std::move(page));
}

}  // namespace sse::redis
