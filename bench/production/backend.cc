#include "bench/production/backend.h"

#include <cerrno>
#include <stdexcept>
#include <sys/timerfd.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace sse::bench {

namespace {

constexpr size_t kPoolSize = 64;

}  // namespace

Backend::Backend(Poller& poller, const Server& server, const Tls* tls, Users& users, std::vector<size_t> recipients)
    : poller_(poller), kind_(server.kind()), users_(users), recipients_(std::move(recipients)), pool_(kPoolSize) {
  for (Connection& connection : pool_) {
    connection.publisher = std::make_unique<Publisher>(poller, server.port(), tls);
    // Servers soon close a connection that has never sent a request.
    connection.publisher->send("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n", 1);
  }
  awaitResponses();
  timer_ = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
  if (timer_ < 0) throw std::system_error(errno, std::generic_category(), "timerfd_create");
  poller.add(timer_, EPOLLIN, *this);
}

Backend::~Backend() { close(timer_); }

void Backend::broadcast() {
  if (!tryPublish(std::nullopt)) throw std::logic_error("backend: no idle connection for a broadcast");
  awaitResponses();
}

void Backend::start(long per_second) {
  due_ = sent_;
  setInterval(1'000'000'000 / per_second);
}

void Backend::awaitSent(uint64_t count) {
  const uint64_t total = sent_ + count;
  if (!poller_.until([&] { return sent_ >= total; }, [this] { return sent_; }, kStallTimeoutMs)) {
    throw std::runtime_error("backend: the server stopped responding");
  }
}

void Backend::stop() {
  setInterval(0);
  awaitResponses();
}

void Backend::ready(uint32_t) {
  uint64_t ticks = 0;
  if (read(timer_, &ticks, sizeof ticks) < 0) return;
  due_ += ticks;
  while (sent_ < due_ && tryPublish(recipients_[sent_ % recipients_.size()])) ++sent_;
}

/// Returns false if no connection is idle, or if the event could overtake an earlier one of the same channel.
bool Backend::tryPublish(std::optional<size_t> user) {
  Connection* idle = nullptr;
  for (Connection& connection : pool_) {
    if (connection.publisher->outstanding() == 0) {
      idle = &connection;
    } else if (connection.user == user) {
      return false;
    }
  }
  if (idle == nullptr) return false;
  idle->user = user;
  idle->publisher->send(publishRequest(kind_, users_.nextEvent(user)), 1);
  return true;
}

void Backend::setInterval(long ns) const {
  const itimerspec schedule{.it_interval = {0, ns}, .it_value = {0, ns}};
  timerfd_settime(timer_, 0, &schedule, nullptr);
}

void Backend::awaitResponses() {
  for (const Connection& connection : pool_) {
    const auto outstanding = [&] { return connection.publisher->outstanding(); };
    if (!poller_.until([&] { return outstanding() == 0; }, outstanding, kStallTimeoutMs)) {
      throw std::runtime_error("backend: a request timed out");
    }
  }
}

}  // namespace sse::bench
