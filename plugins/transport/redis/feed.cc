#include "transport/redis/feed.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sse/pack.h"
#include "sse/units.h"
#include "transport/redis/batch.h"
#include "transport/redis/scripts.h"

namespace sse::redis {
namespace {

constexpr std::size_t kFirstReadCount = 16;
constexpr std::size_t kMaxReadCount = 1'000;
constexpr std::size_t kReadBytes = 1 << 20;  ///< the approximate size of a reply
/// Timeout of a blocking XREAD. FLUSHALL does not unblock the read, so the feed needs it to detect a deleted log.
constexpr const char* kWaitMs = "1000";
/// A stream ID is `<event number>-<time>`. This suffix gives the highest possible ID for an event number.
constexpr const char* kAnyTime = "-18446744073709551615";
/// A read has a fixed cost, so the feed pauses while small batches arrive faster than it reads them.
constexpr Duration kReadPause{2};
constexpr std::size_t kSmallRead = 256;
/// Events accumulate during a pause and cause the next one. This minimum ends that cycle at moderate publish rates.
constexpr std::size_t kMinEventsForPause = 4;

/// Returns the entries of one stream from the reply to XREAD, or null if it has none.
const redisReply* entriesOf(const redisReply& streams, std::string_view key) {
  for (const auto* const stream : itemsOf(streams)) {
    const auto parts = itemsOf(*stream);
    if (parts.size() == 2 && textOf(*parts[0]) == key) return parts[1];
  }
  return nullptr;
}

/// Parses the entries, and stops once their batches add up to kReadBytes, which limits the reply that fetches them.
std::vector<StoredEvent> parseEntries(const redisReply* entries) {
  std::vector<StoredEvent> parsed;
  if (entries == nullptr) return parsed;
  std::uint64_t bytes = 0;
  for (const auto* const entry : itemsOf(*entries)) {
    if (const auto stored = storedEventOf(*entry)) bytes += parsed.emplace_back(*stored).size;
    if (bytes >= kReadBytes) break;
  }
  return parsed;
}

/// Whether `tag`, a field of the log's metadata, contains the epoch `log`. The field may also have the prefix
/// `batches+` or the suffix `+packs`, which make older versions stop reading.
bool namesEpoch(std::string_view tag, const Tag& log) {
  constexpr std::string_view kBatches = "batches+";
  return tag.substr(tag.starts_with(kBatches) ? kBatches.size() : 0).starts_with(text(log));
}

bool lacksBytes(const StoredEvent& entry) { return entry.is_batch && entry.event.body.empty(); }

/// Removes the entries up to the last batch that is missing because the log has evicted the events up to `lost`.
void removeEvicted(std::vector<StoredEvent>& entries, std::uint64_t lost) {
  const auto is_evicted = [lost](const StoredEvent& entry) {
    return lacksBytes(entry) && entry.event.id.number <= lost;
  };
  entries.erase(entries.begin(), std::find_if(entries.rbegin(), entries.rend(), is_evicted).base());
}

}  // namespace

Feed::Feed(Host& host, const RedisConfig& config, Callbacks callbacks)
    : host_(host), config_(config), callbacks_(std::move(callbacks)), notices_(host, config), count_(kFirstReadCount) {}

void Feed::enter(const Tag& log, std::uint64_t after) {
  log_ = log;
  reached_ = after;
  newest_ = 0;
}

void Feed::follow(std::shared_ptr<Session> session, Layout layout, std::uint64_t upto) {
  session_ = std::move(session);
  layout_ = std::move(layout);
  upto_ = upto;
  current_ = false;
  pause_.cancel();
  const auto round = ++round_;
  if (!notices_.wanted()) return read();
  session_->ask({"XREVRANGE", config_.notices, "+", "-", "COUNT", "1"},
                [this, round, alive = alive_.watch()](const Result<Reply>& newest) {
                  if (alive.expired() || round != round_) return;
                  notices_.use(session_, newest);
                  read();
                });
}

/// Returns a callback that does nothing after the next `follow`, and ends the session on an error.
Connection::Done Feed::inThisRound(std::function<void(const Reply& reply)> then) {
  return [this, round = round_, alive = alive_.watch(), then = std::move(then)](const auto& reply) {
    if (alive.expired() || round != round_) return;
    reply ? then(*reply) : session_->fail(reply.error());
  };
}

std::string Feed::batchKey(std::uint64_t first) const {
  return config_.log.substr(0, config_.log.rfind(':') + 1) + layout_.born + ":batch:" + std::to_string(first);
}

/// Requests the next stream entries. The log's metadata is requested after the entries: it shows which log they belong
/// to, and explains missing numbers. The next batch is requested before it exists, so that a single event needs no
/// second round trip.
void Feed::read() {
  const auto from = std::to_string(reached_) + kAnyTime;
  const auto count = std::to_string(count_);
  const auto replies = std::make_shared<Replies>();
  std::vector<std::string_view> words{"XREAD", "COUNT", count};
  if (current_) words.insert(words.end(), {"BLOCK", kWaitMs});
  if (notices_.isRead()) {
    words.insert(words.end(), {"STREAMS", config_.log, config_.notices, from, notices_.last()});
  } else {
    words.insert(words.end(), {"STREAMS", config_.log, from});
  }
  const auto keep_streams = [replies](const Result<Reply>& reply) { replies->streams = reply; };
  session_->ask(words, keep_streams, Connection::Leave::WithNext);
  if (layout_.hasBatches()) {
    const auto key = batchKey(reached_ + 1);
    const std::string_view get[] = {"GET", key};
    const auto keep_batch = [replies](const Result<Reply>& reply) { replies->next_batch = reply; };
    session_->ask(get, keep_batch, Connection::Leave::WithNext);
  }
  session_->ask({"HMGET", config_.head, "tag", "lost", "batched"},
                inThisRound([this, replies](const Reply& head) { onEntries(replies, *head); }));
}

void Feed::onEntries(const Read& replies, const redisReply& head) {
  if (!replies->streams) return session_->fail(replies->streams.error());
  if (!namesEpoch(textAt(head, 0), log_) || textAt(head, 2) != layout_.batched) return callbacks_.changed();
  replies->lost = parseNumber<std::uint64_t>(textAt(head, 1)).value_or(0);
  replies->entries = parseEntries(entriesOf(**replies->streams, config_.log));
  const auto& entries = replies->entries;
  if (entries.empty() || entries.front().firstNumber() <= std::max(reached_, replies->lost) + 1) {
    return readBatches(replies);
  }
  // Events are missing beyond `lost`, the newest number known to be evicted, so an operator may have trimmed the log
  // since the last poll. Request an empty page, because the page script detects such trimming and returns the newest
  // evicted number.
  const auto format = std::to_string(kFormat);
  const std::string_view no_events[] = {format, text(log_), "0", "0", "1", "0"};
  session_->call(Script::Page, no_events, inThisRound([this, replies](const Reply& page) {
                   replies->lost = unsignedAt(*page, 1);
                   readBatches(replies);
                 }));
}

/// Fetches the Redis strings of the batches that the entries refer to. If a string is missing but was not evicted, each
/// of its events becomes an EventKind::Hole, so readers receive a gap.
void Feed::readBatches(const Read& replies) {
  std::vector<std::string> keys;
  for (auto& entry : replies->entries) {
    const bool is_next = entry.is_batch && entry.firstNumber() == reached_ + 1;
    if (is_next && replies->next_batch && *replies->next_batch) entry.event.body = textOf(**replies->next_batch);
    if (lacksBytes(entry)) keys.push_back(batchKey(entry.firstNumber()));
  }
  if (keys.empty()) return finishRead(replies);
  std::vector<std::string_view> words{"MGET"};
  words.insert(words.end(), keys.begin(), keys.end());
  session_->ask(words, inThisRound([this, replies](const Reply& batches) {
                  replies->other_batches = batches;
                  std::size_t index = 0;
                  for (auto& entry : replies->entries) {
                    if (lacksBytes(entry)) entry.event.body = textAt(*batches, index++);
                  }
                  std::ranges::any_of(replies->entries, lacksBytes) ? checkEviction(replies) : finishRead(replies);
                }));
}

/// Finds out whether the missing batches were evicted after their entries were read. In that case, only this node has
/// missed their events, whereas an EventKind::Hole would report that the log itself has lost data.
void Feed::checkEviction(const Read& replies) {
  session_->ask({"HMGET", config_.head, "tag", "lost"}, inThisRound([this, replies](const Reply& head) {
                  if (!namesEpoch(textAt(*head, 0), log_)) return callbacks_.changed();
                  replies->lost = parseNumber<std::uint64_t>(textAt(*head, 1)).value_or(0);
                  finishRead(replies);
                }));
}

void Feed::finishRead(const Read& replies) {
  // Publish the presence updates and lookups before the events. A client stream that starts between the two then
  // receives a presence join twice instead of missing it.
  if (const auto* const notices = entriesOf(**replies->streams, config_.notices)) notices_.receive(*notices);
  const auto entries = replies->entries.size();
  const bool has_read_all = entries < count_;
  removeEvicted(replies->entries, replies->lost);
  const auto [events, bytes] = deliver(replies);
  const auto round = round_;
  if (!current_ && (entries == 0 || reached_ >= upto_)) {
    current_ = true;
    callbacks_.current();
    if (round != round_) return;
  }
  const bool is_busy = entries > 1 && events >= kMinEventsForPause;
  if (layout_.hasBatches() && current_ && has_read_all && is_busy && events < kSmallRead && bytes < kReadBytes) {
    pause_ = host_.loop().after(kReadPause, [this] { read(); });
    return;
  }
  // Defer the next read, so that the journal first receives these events and publishers receive their responses.
  host_.loop().post([this, round, alive = alive_.watch()] {
    if (!alive.expired() && round == round_) read();
  });
}

/// Returns how many events and bytes were read.
std::pair<std::size_t, std::size_t> Feed::deliver(const Read& replies) {
  const auto& entries = replies->entries;
  PeerEvents message;
  message.peer = "redis";
  auto& events = message.batch.events;
  std::size_t bytes = 0;
  for (const auto& entry : entries) {
    bytes += entry.event.body.size() + entry.event.idempotency.size();
    callbacks_.entry(entry);
    entry.appendTo(events, log_);
  }
  pack::keepBetween(events, reached_, UINT64_MAX);
  const auto dropped = entries.empty() ? replies->lost : std::min(replies->lost, entries.front().firstNumber() - 1);
  if (dropped > reached_) message.hole = Identity{log_, reached_ = dropped};
  if (entries.empty() && !message.hole) return {0, 0};
  if (!entries.empty()) {
    reached_ = newest_ = entries.back().event.id.number;
    const auto fitting = kReadBytes * entries.size() / (bytes + 1);
    count_ = std::clamp(fitting, std::size_t{1}, std::min(4 * count_, kMaxReadCount));
  }
  const auto count = events.size();
  message.batch.storage = replies;
  callbacks_.read(message, reached_);
  if (layout_.hasBatches()) mergeHoles(events);
  if (count > 0 || message.hole) host_.bus().publish(std::move(message));
  callbacks_.delivered(reached_);
  return {count, bytes};
}

}  // namespace sse::redis
