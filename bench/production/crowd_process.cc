#include "bench/production/crowd_process.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <memory>
#include <numeric>
#include <sched.h>
#include <stdexcept>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "bench/production/users.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

using Action = CrowdProcess::Action;

constexpr int kActionTimeoutMs = 120'000;

/// The child's side of a CrowdProcess.
class CrowdUsers {
 public:
  CrowdUsers(const Server& server, const Tls* tls, size_t count)
      : port_(server.port()), tls_(tls), users_(poller_, server.kind(), tls, count), everyone_(count) {
    std::iota(everyone_.begin(), everyone_.end(), 0);
  }

  void perform(Action action) {
    switch (action) {
      case Action::Connect: return users_.connectAtOnce(everyone_, port_);
      case Action::AwaitBroadcast: return awaitShared(1);
      case Action::Disconnect: return users_.hangUp(everyone_);
      case Action::Resume: users_.connectAtOnce(everyone_, port_); return awaitShared(CrowdProcess::kBacklog);
      case Action::LoadValues: return loadValues();
      case Action::Release: return users_.disconnect(everyone_);
    }
  }

 private:
  /// Counts the events that the parent has published, and waits for them.
  void awaitShared(size_t count) {
    for (size_t i = 0; i < count; ++i) users_.nextEvent(std::nullopt);
    users_.awaitEvents(everyone_);
  }

  void loadValues() {
    const Browser::Callbacks callbacks{
        .on_open = [] {}, .on_line = [this](std::string_view line) { values_received_ += findStamp(line) ? 1 : 0; }};
    for (const size_t user : everyone_) {
      readers_.push_back(
          std::make_unique<Browser>(poller_, connectTo(port_, user), tls_, valuesRequest(user), callbacks));
    }
    const size_t expected = everyone_.size() * CrowdProcess::kBacklog;
    const auto received = [this] { return values_received_; };
    if (!poller_.until([&] { return received() == expected; }, received, kStallTimeoutMs)) {
      throw std::runtime_error("expected " + std::to_string(expected) + " values, got " + std::to_string(received()));
    }
  }

  uint16_t port_;
  const Tls* tls_;
  Poller poller_;
  Users users_;
  std::vector<size_t> everyone_;
  std::vector<std::unique_ptr<Browser>> readers_;
  size_t values_received_ = 0;
};

/// Responds to each action with the time at which it was complete, or with an error message.
[[noreturn]] void runCrowd(int fd, const Server& server, const Tls* tls, size_t count) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  try {
    const sched_param no_priority{};
    if (sched_setscheduler(0, SCHED_IDLE, &no_priority) != 0) {
      throw std::system_error(errno, std::generic_category(), "sched_setscheduler");
    }
    CrowdUsers users(server, tls, count);
    for (Action action{}; recv(fd, &action, sizeof action, 0) > 0;) {
      users.perform(action);
      sendAll(fd, std::to_string(nowNs()));
    }
  } catch (const std::exception& error) {
    const std::string message = std::string("the crowd: ") + error.what();
    send(fd, message.data(), message.size(), MSG_NOSIGNAL);
  }
  _exit(0);  // the objects that were copied from the parent must not be destroyed
}

}  // namespace

CrowdProcess::CrowdProcess(Poller& poller, const Server& server, const Tls* tls, size_t count) : poller_(poller) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw std::system_error(errno, std::generic_category(), "socketpair");
  }
  pid_ = fork();
  if (pid_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (pid_ == 0) runCrowd(ends[1], server, tls, count);
  close(ends[1]);
  fd_ = ends[0];
  poller.add(fd_, EPOLLIN, *this);
}

CrowdProcess::~CrowdProcess() {
  poller_.remove(fd_);
  close(fd_);
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

void CrowdProcess::start(Action action) {
  finished_ns_.reset();
  started_ns_ = nowNs();
  sendAll(fd_, std::string(1, static_cast<char>(action)));
}

double CrowdProcess::await() {
  poller_.until([this] { return finished_ns_.has_value(); }, [] { return 0; }, kActionTimeoutMs);
  if (!finished_ns_) throw std::runtime_error("the crowd timed out");
  return static_cast<double>(*finished_ns_ - started_ns_) / 1e6;
}

void CrowdProcess::ready(uint32_t) {
  std::array<char, 4'096> buffer{};
  const ssize_t size = recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (size < 0 && errno == EAGAIN) return;
  if (size <= 0) throw std::runtime_error("the crowd's process has exited");
  const std::string message(buffer.data(), static_cast<size_t>(size));
  if (message.find_first_not_of("0123456789") != std::string::npos) throw std::runtime_error(message);
  finished_ns_ = std::stoll(message);
}

}  // namespace sse::bench
