#include "transport/redis/appender.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "sse/pack.h"
#include "transport/redis/scripts.h"

namespace sse::redis {
namespace {

constexpr std::size_t kMaxCallEvents = 256;  ///< limited because a script call blocks the Redis server
constexpr std::size_t kMaxCallBytes = std::size_t{256} * 1024;
constexpr int kMaxCalls = 2;      ///< limit of calls in flight; later publishes are grouped, which costs Redis less
constexpr Duration kExpiry{200};  ///< interval between checks for publishes that have timed out
/// The minimum interval between small batches while publishes arrive faster than they are stored. Each batch has a
/// fixed cost, and waiting makes the next one larger.
constexpr Duration kBatchInterval{2};
constexpr std::size_t kSmallBatch = 256;

}  // namespace

Appender::Appender(Host& host, const RedisConfig& config, Callbacks callbacks)
    : host_(host),
      config_(config),
      callbacks_(std::move(callbacks)),
      self_(std::string(text(host.node().tag)) + "."),
      outbox_({.name = "redis", .patience = config.timeout, .packs = config.packs}) {}

void Appender::offer(const EventsOffered& message) {
  outbox_.offer(message, host_.loop().now());
  ++offers_;
  if (!expiry_.active()) expiry_ = host_.loop().after(kExpiry, [this] { expire(); });
  send();
}

void Appender::open(std::shared_ptr<Session> session, const Tag& log, bool batches) {
  session_ = std::move(session);
  batches_ = batches;
  if (log != std::exchange(log_, log)) outbox_.changeLog();
  send();
}

void Appender::close(const std::string& problem) {
  session_.reset();
  problem_ = problem;
}

void Appender::send() {
  if (session_ && batches_ && calls_ == 0 && !pause_.active()) return sendBatch();
  if (calls_ == 0) has_input_in_flight_ = false;
  while (session_ && !batches_ && calls_ < kMaxCalls && !has_input_in_flight_) {
    if (!sendEntries()) return;
  }
}

/// Sends as many of the waiting publishes as fit into one call. Returns false if none is waiting.
bool Appender::sendEntries() {
  auto next = outbox_.next(host_.loop().now());
  if (!next) return false;
  Tickets tickets;
  std::deque<std::string> texts;
  const auto keep = [&texts](std::string text) -> std::string_view { return texts.emplace_back(std::move(text)); };
  std::vector<std::string_view> words{keep(std::to_string(kFormat)), text(log_),
                                      keep(std::to_string(config_.max_bytes))};
  for (std::size_t bytes = 0; next; next = outbox_.next(host_.loop().now())) {
    const auto& [ticket, event] = *next;
    const auto key = event.isPiece() ? std::string_view() : event.idempotency;
    const auto name = key.substr(0, kKeyNameSize);
    const auto count = words.size();
    words.insert(words.end(), {"", keep(hexOf(name)), keep(hexOf(key.substr(name.size())))});
    const auto by = keep(self_ + std::to_string(ticket));
    if (const auto pieces = outbox_.countOf(ticket); pieces > 1) {
      appendPackTexts(event, keep(std::to_string(pieces)), by, words);
    } else {
      appendTexts(event, by, words);
    }
    words[count] = keep(std::to_string(words.size() - count - 3));
    bytes += event.body.size() + event.idempotency.size();
    has_input_in_flight_ = has_input_in_flight_ || event.isOfInput();
    tickets.push_back(ticket);
    if (tickets.size() >= kMaxCallEvents || bytes >= kMaxCallBytes) break;
  }
  ++calls_;
  session_->call(Script::Append, words, [this, tickets, alive = alive_.watch()](const auto& reply) {
    if (!alive.expired()) onEntriesReply(tickets, reply);
  });
  return true;
}

/// For each event, the script returns its number, the negated number of an earlier event with the same idempotency key,
/// or 0 if that key was used for different content. An event that Redis has no memory for has an error text instead.
void Appender::onEntriesReply(const Tickets& tickets, const Result<Reply>& reply) {
  --calls_;
  if (!reply) onError(tickets, reply.error());
  for (std::size_t i = 0; reply && i < tickets.size(); ++i) {
    if (const auto error = textAt(**reply, i); !error.empty()) {
      onError({tickets[i]}, errorOf(error));
    } else if (const auto number = numberAt(**reply, i); number > 0) {
      outbox_.stored(tickets[i], {log_, static_cast<std::uint64_t>(number)}, false);
    } else {
      onDuplicate(tickets[i], static_cast<std::uint64_t>(-number));
    }
  }
  notifyPublishers();
  send();
}

void Appender::sendBatch() {
  OutgoingBatch batch(callbacks_.may_contain);
  while (!batch.isFull()) {
    const auto next = outbox_.next(host_.loop().now());
    if (!next || !addToBatch(*next, batch)) break;
  }
  if (batch.tickets().empty()) return;
  if (std::exchange(offers_, 0) > 1 && !batch.isFull() && batch.tickets().size() < kSmallBatch) {
    pause_ = host_.loop().after(kBatchInterval, [this] {
      pause_.cancel();
      send();
    });
  }
  const auto format = std::to_string(kFormat);
  const auto max_bytes = std::to_string(config_.max_bytes);
  std::vector<std::string_view> words{format, text(log_), max_bytes};
  batch.appendArguments(self_, words);
  ++calls_;
  session_->call(Script::AppendBatch, words,
                 [this, tickets = batch.tickets(), alive = alive_.watch()](const auto& reply) {
                   if (!alive.expired()) onBatchReply(tickets, reply);
                 });
}

/// Returns false if the event must wait for the next batch. A pack, which combines several chunks of a run (see
/// sse/pack.h), is split, and its chunks are stored as separate events. The outbox knows only the ticket of the last
/// one, and ignores the others.
bool Appender::addToBatch(const LogOutbox::Next& next, OutgoingBatch& batch) {
  const auto count = outbox_.countOf(next.ticket);
  if (count == 1) {
    if (batch.add(next.ticket, next.event)) return true;
    requeue(next.ticket);
    return false;
  }
  auto packed = next.event;
  packed.id.number = next.ticket;
  std::vector<EventView> chunks;
  pack::unpack(packed, chunks);
  return std::ranges::all_of(chunks, [&batch](const EventView& chunk) { return batch.add(chunk.id.number, chunk); });
}

void Appender::onBatchReply(const Tickets& tickets, const Result<Reply>& reply) {
  --calls_;
  if (!reply) {
    onError(tickets, reply.error());
  } else if ((*reply)->type == REDIS_REPLY_INTEGER) {
    auto number = static_cast<std::uint64_t>((*reply)->integer) - tickets.size();
    for (const auto ticket : tickets) outbox_.stored(ticket, {log_, ++number}, false);
  } else {
    onBatchRejected(tickets, **reply);
  }
  send();
  notifyPublishers();
}

/// Handles a rejected batch, of which Redis has stored nothing. The events for which it gives no reason are sent again.
void Appender::onBatchRejected(const Tickets& tickets, const redisReply& reasons) {
  Tickets without_memory;
  std::optional<Error> error;
  for (const auto* const reason : itemsOf(reasons)) {
    const auto index = unsignedAt(*reason, 0);
    if (index >= tickets.size()) continue;
    if (textAt(*reason, 1).empty()) {
      onDuplicate(tickets[index], unsignedAt(*reason, 1));
    } else {
      without_memory.push_back(tickets[index]);
      if (!error) error = errorOf(textAt(*reason, 1));
    }
  }
  if (error) onError(without_memory, *error);
  for (const auto ticket : tickets) requeue(ticket);
}

/// `original` is the number of the first event with the same idempotency key, or 0 if that event has a different
/// content.
void Appender::onDuplicate(std::uint64_t ticket, std::uint64_t original) {
  if (original == 0) return outbox_.reject(ticket, {Code::Conflict, "the key was used for different content"});
  outbox_.accept(ticket, {log_, original}, true);
}

void Appender::requeue(std::uint64_t ticket) { outbox_.refused(ticket, {Code::Unavailable, ""}, host_.loop().now()); }

void Appender::onError(const Tickets& tickets, const Error& error) {
  const bool retry = error.code == Code::Unavailable || error.code == Code::Conflict || error.code == Code::Unsupported;
  for (const auto ticket : tickets) {
    if (error.code == Code::Timeout) {
      outbox_.lose(ticket);
    } else if (retry) {
      outbox_.refused(ticket, {Code::Unavailable, error.text}, host_.loop().now());
    } else {
      outbox_.reject(ticket, {Code::Unavailable, error.text});
    }
  }
  if (error.code == Code::Timeout) return;
  if (retry) close(error.text);
  callbacks_.rejected(error);
}

void Appender::arrived(const StoredEvent& entry) {
  if (!entry.by.starts_with(self_)) return;
  // A batch lists the tickets of all its events, so numbering starts at its first event. A pack lists only the ticket
  // of its last chunk, which has the entry's own number.
  auto number = entry.is_batch ? entry.firstNumber() : entry.event.id.number;
  forEachTicket(entry.by.substr(self_.size()), entry.count,
                [&](std::uint64_t ticket) { outbox_.accept(ticket, {log_, number++}, false); });
}

void Appender::delivered(std::uint64_t number) {
  outbox_.delivered(number);
  notifyPublishers();
}

void Appender::rejectLost() {
  outbox_.rejectLost();
  notifyPublishers();
}

void Appender::notifyPublishers() {
  if (auto taken = outbox_.outcomes()) host_.bus().publish(std::move(*taken));
}

void Appender::expire() {
  outbox_.expire(host_.loop().now(), session_ ? "" : problem_);
  notifyPublishers();
  expiry_ = outbox_.empty() ? Registration() : host_.loop().after(kExpiry, [this] { expire(); });
}

}  // namespace sse::redis
