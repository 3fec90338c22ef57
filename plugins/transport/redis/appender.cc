#include "transport/redis/appender.h"

#include <charconv>
#include <deque>
#include <utility>

#include "transport/redis/event_texts.h"
#include "transport/redis/scripts.h"

namespace sse::redis {
namespace {

constexpr std::size_t kMaxCallEvents = 256;  ///< Redis does nothing else during a call
constexpr std::size_t kMaxCallBytes = std::size_t{256} * 1024;
constexpr int kMaxCalls = 2;          ///< in flight; later publishes are batched, which costs Redis less
constexpr std::size_t kKeyName = 16;  ///< bytes of a key that name it; those behind them tell the content
constexpr Duration kExpiry{200};      ///< between checks for publishes that have waited too long

}  // namespace

Appender::Appender(Host& host, const Terms& terms, std::function<void(const Error& error)> trouble)
    : host_(host),
      terms_(terms),
      trouble_(std::move(trouble)),
      self_(std::string(text(host.node().tag)) + "."),
      outbox_({.name = "redis", .patience = terms.timeout, .packs = terms.packs}) {}

void Appender::offer(const EventsOffered& message) {
  outbox_.offer(message, host_.loop().now());
  if (!timer_.active()) timer_ = host_.loop().after(kExpiry, [this] { expire(); });
  send();
}

void Appender::open(std::shared_ptr<Session> session, const Tag& log) {
  session_ = std::move(session);
  if (log != std::exchange(log_, log)) outbox_.changeLog();
  send();
}

void Appender::close(const std::string& problem) {
  session_.reset();
  problem_ = problem;
}

void Appender::send() {
  while (session_ && calls_ < kMaxCalls) {
    if (!sendGroup()) return;
  }
}

/// Sends as many of the waiting publishes as one call takes. False if none waits.
bool Appender::sendGroup() {
  auto next = outbox_.next(host_.loop().now());
  if (!next) return false;
  Tickets tickets;
  std::deque<std::string> texts;
  const auto keep = [&texts](std::string text) -> std::string_view { return texts.emplace_back(std::move(text)); };
  std::vector<std::string_view> words{keep(std::to_string(kFormat)), text(log_),
                                      keep(std::to_string(terms_.max_bytes))};
  for (std::size_t bytes = 0; next; next = outbox_.next(host_.loop().now())) {
    const auto& [ticket, event] = *next;
    const auto key = event.isPiece() ? std::string_view() : event.idempotency;
    const auto name = key.substr(0, kKeyName);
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
    tickets.push_back(ticket);
    if (tickets.size() >= kMaxCallEvents || bytes >= kMaxCallBytes) break;
  }
  ++calls_;
  session_->call(Script::Append, words, [this, tickets, alive = std::weak_ptr<bool>(alive_)](const auto& reply) {
    if (!alive.expired()) answered(tickets, reply);
  });
  return true;
}

/// The script answers each event with its number, with minus the number of an earlier one of its key, or with 0.
/// An event that Redis has no memory for has an error text instead.
void Appender::answered(const Tickets& tickets, const Result<Reply>& reply) {
  --calls_;
  if (!reply) refused(tickets, reply.error());
  for (std::size_t i = 0; reply && i < tickets.size(); ++i) {
    if (const auto items = itemsOf(**reply); i < items.size() && items[i]->type == REDIS_REPLY_STRING) {
      refused({tickets[i]}, errorOf(textOf(*items[i])));
      continue;
    }
    const auto number = numberAt(**reply, i);
    if (number > 0) outbox_.stored(tickets[i], {log_, static_cast<std::uint64_t>(number)}, false);
    if (number < 0) outbox_.accept(tickets[i], {log_, static_cast<std::uint64_t>(-number)}, true);
    if (number == 0) outbox_.reject(tickets[i], {Code::Conflict, "the key has another content"});
  }
  tell();
  send();
}

void Appender::refused(const Tickets& tickets, const Error& error) {
  const bool again = error.code == Code::Unavailable || error.code == Code::Conflict || error.code == Code::Unsupported;
  for (const auto ticket : tickets) {
    if (error.code == Code::Timeout) {
      outbox_.lose(ticket);
    } else if (again) {
      outbox_.refused(ticket, {Code::Unavailable, error.text}, host_.loop().now());
    } else {
      outbox_.reject(ticket, {Code::Unavailable, error.text});
    }
  }
  if (error.code == Code::Timeout) return;
  if (again) close(error.text);
  trouble_(error);
}

void Appender::arrived(std::string_view by, std::uint64_t number) {
  if (!by.starts_with(self_)) return;
  std::uint64_t ticket = 0;
  std::from_chars(by.data() + self_.size(), by.data() + by.size(), ticket);
  outbox_.accept(ticket, {log_, number}, false);
}

void Appender::delivered(std::uint64_t number) {
  outbox_.delivered(number);
  tell();
}

void Appender::rejectLost() {
  outbox_.rejectLost();
  tell();
}

void Appender::tell() {
  if (auto taken = outbox_.outcomes()) host_.bus().publish(std::move(*taken));
}

void Appender::expire() {
  outbox_.expire(host_.loop().now(), session_ ? "" : problem_);
  tell();
  timer_ = outbox_.empty() ? Registration() : host_.loop().after(kExpiry, [this] { expire(); });
}

}  // namespace sse::redis
