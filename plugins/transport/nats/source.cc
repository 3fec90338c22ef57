#include "transport/nats/source.h"

#include <algorithm>
#include <utility>

namespace sse::nats {
namespace {

constexpr std::size_t kFew = 4;    ///< requests before a consumer is worth its cost
constexpr std::size_t kMany = 16;  ///< requests per fetch if no consumer may be used
/// A request returns its message as base64 in JSON, so a consumer is cheaper after one message of this size.
constexpr std::size_t kLargeMessage = 64 << 10;
/// A cluster may assign a consumer to a server that is down. Reading a whole stream with single requests is too slow,
/// so a source for all subjects uses a short timeout and tries many consumers. With one of three servers down, a third
/// of them fail, and a large stream needs hundreds.
constexpr int kTriesForAll = 12;
constexpr Duration kMinTimeout{250};

}  // namespace

Source::Source(const Asking& asking, std::string subject, std::uint64_t from)
    : asking_(asking),
      subject_(std::move(subject)),
      from_(from),
      timeout_(isAll() ? kMinTimeout : Turns::kTimeout),
      filtered_(!isAll()) {}

void Source::fetch(std::uint64_t until, std::size_t most, std::function<void()> done) {
  done_ = std::move(done);
  until_ = until;
  limit_ = failures_ < (isAll() ? kTriesForAll : 1) ? most : 0;
  if (std::exchange(long_, false) && limit_ > 0) return follow();
  left_ = limit_ > 0 ? kFew : kMany;
  ask();
}

void Source::ask() {
  asking_.ask(asking_.api("STREAM.MSG.GET"), nextOf(subject_, from_), [self = weak_from_this()](const Message& answer) {
    if (const auto source = self.lock()) source->answered(readFound(answer));
  });
}

void Source::answered(Result<Found> found) {
  if (!found) {
    failed_ = found.error().code != Code::NotFound;
    from_ = std::max(from_, until_ + 1);
    return end();
  }
  const bool is_large = found->message.data().size() > kLargeMessage;
  add(found->number, std::move(found->message));
  if (from_ > until_) return end();
  long_ = --left_ == 0 || is_large;
  long_ ? end() : ask();
}

/// Creates a consumer. Its messages are never acknowledged, so it stops after at most `limit_` of them. The server
/// deletes it once its inbox is closed.
void Source::follow() {
  const std::weak_ptr<Source> self = weak_from_this();
  if (asking_.turns->taken == Turns::kLimit) return asking_.turns->waiting.push_back(self);
  ++asking_.turns->taken;
  has_turn_ = true;
  sent_ = 0;
  inbox_ = asking_.open([self](std::vector<Message> messages) {
    if (const auto source = self.lock()) source->arrived(std::move(messages));
  });
  followed_at_ = asking_.loop.now();
  wait(timeout_);
  asking_.ask(asking_.api("CONSUMER.CREATE"),
              newPage(asking_.layout.nameOf(asking_.stream), filtered_ ? subject_ : "", inbox_.subject, from_, limit_),
              [self, subject = inbox_.subject](const Message& answer) {
                const auto source = self.lock();
                if (!source || source->inbox_.subject != subject) return;
                const auto pending = readPending(answer);
                if (!pending) return source->giveUp();
                if (*pending == 0) source->end();
              });
}

void Source::arrived(std::vector<Message> messages) {
  for (auto& message : messages) {
    const auto place = placeOf(message.reply());
    // This is a flow control request. The consumer sends nothing more without a response, so the fetch ends.
    if (!place && !message.reply().empty()) return end();
    if (!place) continue;
    if (place->sent != ++sent_) return end();
    if (sent_ == 1) onFirstMessage();
    // When any channel is deleted, NATS 2.9 advances unfiltered consumers to the deletion message, which is new and so
    // lies beyond `until_`. After such a jump, end the fetch without advancing `from_`. The next fetch then requests
    // the message that really comes next.
    if (!filtered_ && place->number > std::max(from_, until_)) return end();
    if (isAll() || message.subject() == subject_) {
      add(place->number, std::move(message));
    } else {
      from_ = place->number + 1;
    }
    if (place->pending == 0 || sent_ == limit_ || from_ > until_) return end();
  }
}

void Source::onFirstMessage() {
  failures_ = 0;
  const auto took = std::chrono::ceil<Duration>(asking_.loop.now() - followed_at_);
  if (isAll()) timeout_ = std::clamp(2 * took, kMinTimeout, Turns::kTimeout);
  wait(Turns::kSlow);
}

void Source::wait(Duration timeout) {
  timer_ = asking_.loop.after(timeout, [self = weak_from_this()] {
    if (const auto source = self.lock()) source->giveUp();
  });
}

/// Abandons a slow or failed consumer, and toggles filtering for the next one. For each message that matches a filter
/// near the end of the stream, NATS 2.9.10 counts all later messages, whereas an unfiltered consumer is fast.
void Source::giveUp() {
  if (sent_ == 0) ++failures_;
  timeout_ = std::min(2 * timeout_, Turns::kTimeout);
  if (!isAll()) filtered_ = !filtered_;
  end();
}

void Source::end() {
  inbox_ = {};
  timer_.cancel();
  endTurn();
  if (const auto done = std::exchange(done_, nullptr)) done();
}

void Source::endTurn() {
  if (!std::exchange(has_turn_, false)) return;
  auto& [taken, waiting] = *asking_.turns;
  --taken;
  while (!waiting.empty()) {
    const auto next = waiting.front().lock();
    waiting.pop_front();
    if (next) return next->follow();
  }
}

void Source::skip(std::uint64_t first) {
  from_ = std::max(from_, first);
  while (!messages_.empty() && messages_.front().number < first) messages_.pop_front();
}

void Source::add(std::uint64_t number, Message message) {
  from_ = number + 1;
  messages_.push_back({number, std::move(message)});
}

Asking Asking::by(const std::shared_ptr<Connection>& connection, std::string stream, Loop& loop, Layout layout) {
  const auto ask = [&connection](const std::string& subject, const std::string& body, Connection::Answer answer) {
    if (connection) connection->request(subject, body, std::move(answer));
  };
  const auto open = [&connection](std::function<void(std::vector<Message>)> arrived) {
    return connection ? connection->openInbox(std::move(arrived)) : Connection::Inbox();
  };
  return {std::move(stream), loop, ask, open, layout};
}

}  // namespace sse::nats
