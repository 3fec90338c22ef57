#include "transport/nats/chain.h"

#include <algorithm>
#include <utility>

#include "transport/nats/jetstream.h"

namespace sse::nats {
namespace {

constexpr const char* kExpected = "Nats-Expected-Last-Sequence";
constexpr std::uint64_t kMaxFilled = 8'192;  ///< maximum number of messages per call of fillClaim

}  // namespace

Chain::Chain(Connection& connection, std::string claim, std::uint64_t after, Done done)
    : connection_(connection),
      claim_(std::move(claim)),
      last_sent_(after),
      done_(std::move(done)),
      acknowledgements_(connection.openInbox([this](const auto& answers) { onAcknowledged(answers); })) {}

void Chain::add(const std::string& subject, std::string_view data) {
  messages_.emplace_back(subject, acknowledgements_.subject, data);
}

void Chain::repeat(const Message& message, std::uint64_t number) {
  add(std::string(message.subject()), message.data());
  messages_.back().set("Nats-Expected-Last-Subject-Sequence", std::to_string(number));
}

void Chain::send() {
  if (messages_.size() > 1) {
    messages_.emplace_front(claim_, acknowledgements_.subject, std::to_string(last_sent_ + messages_.size()));
  }
  sendNext(1);
}

void Chain::sendNext(std::size_t count) {
  std::vector<Message> step;
  for (; step.size() < count; messages_.pop_front()) {
    messages_.front().set(kExpected, std::to_string(last_sent_++));
    step.push_back(std::move(messages_.front()));
  }
  awaited_ = count;
  connection_.send(std::move(step));
}

void Chain::onAcknowledged(const std::vector<Message>& answers) {
  if (!done_) return;
  for (const auto& answer : answers) {
    const auto said = readAcknowledgement(answer);
    if (said.number == 0) return std::exchange(done_, nullptr)(said.problem);
    // Count only the next expected acknowledgement, because a new leader may acknowledge a message a second time.
    if (said.number + awaited_ == last_sent_ + 1) --awaited_;
  }
  if (awaited_ > 0) return;
  if (messages_.empty()) return std::exchange(done_, nullptr)(last_sent_);
  sendNext(std::max<std::size_t>(messages_.size() - 1, 1));
}

void fillClaim(Connection& connection, const std::string& subject, std::uint64_t after, std::uint64_t upto) {
  std::vector<Message> fillers;
  for (auto last = after; last < std::min(upto, after + kMaxFilled); ++last) {
    fillers.emplace_back(subject, "", "").set(kExpected, std::to_string(last));
  }
  connection.send(std::move(fillers));
}

}  // namespace sse::nats
