#include "transport/nats/appender.h"

#include <utility>
#include <vector>

#include "transport/nats/stored_event.h"

namespace sse::nats {
namespace {

constexpr Duration kResend{250};        ///< delay before sending again after the server has rejected an event
constexpr std::size_t kMaxSent = 4096;  ///< limit of unacknowledged messages; servers allow 10,000 in total

}  // namespace

Appender::Appender(Host& host, const StreamConfig& config, Duration timeout, Session& session, const Feed& feed,
                   Callbacks callbacks)
    : host_(host),
      config_(config),
      session_(session),
      feed_(feed),
      callbacks_(std::move(callbacks)),
      outbox_(LogOutbox::Terms{"nats", timeout, kMaxSent, kResend, config.layout.packs}) {}

void Appender::send(std::size_t reserved) {
  const auto now = host_.loop().now();
  const auto max_size = session_.connection()->maxPayload() - reserved;
  std::vector<Message> messages;
  while (const auto next = outbox_.next(now)) {
    const auto encode = outbox_.countOf(next->ticket) > 1 ? storedPack : stored;
    auto message = encode(config_.name, next->event, {host_.node().tag, next->ticket},
                          session_.connection()->replyTo(next->ticket));
    if (message.size() <= max_size) {
      messages.push_back(std::move(message));
    } else {
      outbox_.refused(
          next->ticket,
          {Code::TooLarge, "expected at most " + std::to_string(max_size) + " bytes including headers, got " +
                               std::to_string(message.size()) + "; the limit is the NATS server's max_payload"},
          now);
    }
  }
  if (!messages.empty()) session_.connection()->send(std::move(messages));
}

void Appender::onAcknowledgement(std::uint64_t ticket, const Message& response) {
  // Usually the feed has already delivered the event, which completed its publish.
  if (!outbox_.isOpen(ticket)) return;
  const auto ack = readAcknowledgement(response);
  if (ack.number == 0) {
    if (outbox_.refused(ticket, ack.problem, host_.loop().now())) callbacks_.rejected(ack.problem.text);
    return callbacks_.check_stream();
  }
  if (ack.repeated) return checkDuplicate(ticket, ack.number);
  if (ack.number <= feed_.last().number) return confirm(ticket, ack.number);
  outbox_.stored(ticket, idOf(ack.number), false);
}

/// Handles an acknowledgement for a number that the feed has already passed without delivering the event. Either the
/// event was deleted at once, or the stream was replaced and is reusing numbers. The epoch cannot distinguish these
/// cases, because a stream that was restored, or recreated from its saved configuration, keeps its epoch. So the
/// message is requested: if it exists, the stream was replaced.
void Appender::confirm(std::uint64_t ticket, std::uint64_t number) {
  session_.request("STREAM.MSG.GET", messageAt(number), [this, ticket, number](const Message& response) {
    const auto stored = readFound(response);
    if (!stored)
      return stored.error().code == Code::NotFound ? confirmDeleted(ticket, number) : callbacks_.check_stream();
    callbacks_.numbers_reused();
    session_.reconnect(Duration(0));
  });
}

/// Completes a publish whose event was acknowledged but is no longer in the stream. The publisher receives the event's
/// ID only if the stream has not been replaced.
void Appender::confirmDeleted(std::uint64_t ticket, std::uint64_t number) {
  session_.request("STREAM.INFO", "", [this, ticket, number, read = feed_.last().number](const Message& response) {
    const auto stream = readStream(response);
    if (!stream || stream->log != feed_.last().origin) return callbacks_.check_stream();
    if (stream->last < read) return session_.reconnect(Duration(0));
    outbox_.stored(ticket, idOf(number), false);
    reportOutcomes();
  });
}

/// Handles a duplicate idempotency key by checking whether the original event at `number` has the same content.
void Appender::checkDuplicate(std::uint64_t ticket, std::uint64_t number) {
  session_.request("STREAM.MSG.GET", messageAt(number), [this, ticket, number](const Message& response) {
    const auto first = readFound(response);
    if (first && !hasContent(first->message, outbox_.idempotency(ticket))) {
      outbox_.refused(ticket, {Code::Conflict, "the idempotency key was already used for a different event"},
                      host_.loop().now());
    } else if (!first && first.error().code != Code::NotFound) {
      // The original event cannot be read now and may have different content, so retry the publish until the two can be
      // compared.
      outbox_.refused(ticket, {Code::Unavailable, first.error().text}, host_.loop().now());
      callbacks_.check_stream();
    } else {
      outbox_.stored(ticket, idOf(number), true);
    }
    reportOutcomes();
  });
}

bool Appender::onPermissionError(std::string_view text) {
  const auto ticket =
      outbox_.findSent([&](const EventView& event) { return forbids(text, subjectOf(config_.name, event)); });
  const Error problem{Code::LimitReached, std::string(text)};
  if (outbox_.refused(ticket, problem, host_.loop().now())) callbacks_.rejected(problem.text);
  return ticket != 0;
}

void Appender::reportOutcomes() {
  if (auto taken = outbox_.outcomes()) host_.bus().publish(std::move(*taken));
}

/// Returns the ID of the last event of a message.
Identity Appender::idOf(std::uint64_t sequence) const {
  return {feed_.last().origin, config_.layout.numberOf(sequence)};
}

}  // namespace sse::nats
