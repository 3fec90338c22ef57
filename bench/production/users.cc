#include "bench/production/users.h"

#include <iostream>
#include <set>
#include <stdexcept>

#include "bench/sockets.h"

namespace sse::bench {

void Users::open(size_t index, uint16_t port, std::function<void()> on_failure) {
  User& user = users_[index];
  const StreamRequest request = streamRequest(kind_, index, user.last_event_id);
  // A busy Centrifugo resets a stream if its first event does not follow the response headers within a second.
  const bool opens_with_event = on_failure && kind_ == ServerKind::Centrifugo;
  Browser::Callbacks callbacks{.on_open = [this] { --pending_; },
                               .on_line = [this, index](std::string_view line) { readLine(index, line); },
                               .on_failure = std::move(on_failure),
                               .opens_with_event = opens_with_event};
  ++pending_;
  user.browser = std::make_unique<Browser>(poller_, connectTo(port, index), tls_, request, std::move(callbacks));
}

void Users::connect(std::span<const size_t> group, uint16_t port, size_t concurrency) {
  for (const size_t index : group) {
    open(index, port);
    poller_.turn(0);  // events for the other users must not wait for the whole group
    awaitResponses(concurrency - 1);
  }
  awaitResponses(0);
}

void Users::connectAtOnce(std::span<const size_t> group, uint16_t port) {
  constexpr int kMaxAttempts = 3;
  std::set<size_t> missing(group.begin(), group.end());
  for (int attempt = 1; !missing.empty(); ++attempt) {
    const bool may_retry = !isSseCluster(kind_) && attempt < kMaxAttempts;
    for (const size_t index : std::exchange(missing, {})) {
      const auto retry = [this, &missing, index] { pending_ -= missing.insert(index).second ? 1 : 0; };
      open(index, port, may_retry ? retry : std::function<void()>());
    }
    awaitResponses(0);
    for (const size_t index : missing) users_[index].browser.reset();
    if (!missing.empty()) std::cerr << "  " << nameOf(kind_) << ": " << missing.size() << " users connect again\n";
  }
}

void Users::hangUp(std::span<const size_t> group) {
  for (const size_t index : group) users_[index].browser->hangUp();
}

void Users::awaitResponses(size_t max_pending) {
  if (!poller_.until([&] { return pending_ <= max_pending; }, [this] { return pending_; }, kStallTimeoutMs)) {
    throw std::runtime_error(std::to_string(pending_) + " users received no response");
  }
}

void Users::disconnect(std::span<const size_t> group) {
  for (const size_t index : group) users_[index].browser.reset();
}

Stamp Users::nextEvent(std::optional<size_t> user) {
  uint64_t& published = user ? users_[*user].private_published : shared_published_;
  return {user, published++, nowNs()};
}

void Users::awaitEvents(std::span<const size_t> group) {
  // Publishing may continue during the wait, so first record how many events each user must receive.
  std::vector<std::pair<size_t, uint64_t>> expected;
  expected.reserve(group.size());
  for (const size_t index : group) expected.emplace_back(index, users_[index].private_published);
  const auto is_complete = [&] {
    for (; !expected.empty(); expected.pop_back()) {
      const User& user = users_[expected.back().first];
      if (user.private_received < expected.back().second || user.shared_received < shared_published_) return false;
    }
    return true;
  };
  if (!poller_.until(is_complete, [&] { return expected.size(); }, kStallTimeoutMs)) {
    throw std::runtime_error("user " + std::to_string(expected.back().first) + " did not receive all events");
  }
}

void Users::readLine(size_t index, std::string_view line) {
  constexpr std::string_view kIdField = "id: ";
  User& user = users_[index];
  if (line.starts_with(kIdField)) user.last_event_id = line.substr(kIdField.size());
  if (line == "event: gap") throw std::runtime_error("user " + std::to_string(index) + " received a gap");
  const auto stamp = findStamp(line);
  if (!stamp) return;
  uint64_t& received = stamp->user ? user.private_received : user.shared_received;
  if (stamp->sequence != received || stamp->user.value_or(index) != index) {
    throw std::runtime_error("user " + std::to_string(index) + ": expected event " + std::to_string(received) +
                             " of its channel, got: " + std::string(line));
  }
  ++received;
  ++deliveries_;
  if (stamp->user && on_private_delivery_) {
    on_private_delivery_(index, static_cast<uint32_t>((nowNs() - stamp->sent_ns) / 1'000));
  }
}

}  // namespace sse::bench
