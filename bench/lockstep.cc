#include "bench/lockstep.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <deque>
#include <numeric>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "bench/sockets.h"

namespace sse::bench {

namespace {

// The first byte of each message between the parent and a child.
constexpr char kTurn = 't';
constexpr char kResult = 'r';
constexpr char kError = 'e';

/// Returns an empty string if the other process has closed the socket.
std::string receiveMessage(int fd) {
  std::array<char, 16'384> buffer{};
  const ssize_t size = recv(fd, buffer.data(), buffer.size(), 0);
  return {buffer.data(), size > 0 ? static_cast<size_t>(size) : 0};
}

std::string encodeResult(const RowResult& result) {
  const Tally& tally = result.tally;
  std::ostringstream text;
  text << tally.received << ' ' << tally.lost << ' ' << tally.repeated << ' ' << tally.disordered << ' ' << tally.ended;
  for (const auto& [name, value] : result.metrics) text << ' ' << name << ' ' << value;
  return text.str();
}

RowResult decodeResult(const std::string& encoded) {
  RowResult result;
  Tally& tally = result.tally;
  std::istringstream text(encoded);
  text >> tally.received >> tally.lost >> tally.repeated >> tally.disordered >> tally.ended;
  for (std::string name; text >> name;) text >> result.metrics[name];
  return result;
}

[[noreturn]] void runChild(int fd, size_t index, const LockstepWork& work) {
  prctl(PR_SET_PDEATHSIG, SIGTERM);  // the signal handler kills this child's servers
  const auto await_turn = [fd] {
    if (receiveMessage(fd).empty()) throw std::runtime_error("the benchmark was canceled");
  };
  const auto yield = [&] {
    sendAll(fd, {&kTurn, 1});
    await_turn();
  };
  std::string message;
  try {
    await_turn();
    message = kResult + encodeResult(work(index, yield));
  } catch (const std::exception& error) {
    message = kError + std::string(error.what());
  }
  send(fd, message.data(), message.size(), MSG_NOSIGNAL);
  _exit(0);  // the objects that were copied from the parent must not be destroyed
}

/// The parent's handle for a child process. Destroying it cancels the work, and waits until the child has cleaned up.
class Child {
 public:
  Child(size_t index, const LockstepWork& work) {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
      throw std::system_error(errno, std::generic_category(), "socketpair");
    }
    pid_ = fork();
    if (pid_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
    if (pid_ == 0) runChild(ends[1], index, work);
    close(ends[1]);
    fd_ = ends[0];
  }

  ~Child() {
    shutdown(fd_, SHUT_RDWR);  // closing is not enough, because the children have copies of the descriptor
    close(fd_);
    waitpid(pid_, nullptr, 0);
  }

  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  /// Returns true, and sets `result`, if the work finished in this turn.
  bool runTurn(RowResult& result) const {
    sendAll(fd_, {&kTurn, 1});
    const std::string message = receiveMessage(fd_);
    if (message.empty()) throw std::runtime_error("a load generator exited without a result");
    if (message.front() == kError) throw std::runtime_error(message.substr(1));
    if (message.front() == kTurn) return false;
    result = decodeResult(message.substr(1));
    return true;
  }

 private:
  pid_t pid_ = 0;
  int fd_ = -1;
};

}  // namespace

RowResults runInLockstep(size_t count, const LockstepWork& work) {
  std::deque<Child> children;
  for (size_t index = 0; index < count; ++index) children.emplace_back(index, work);
  RowResults results(count);
  std::vector<size_t> running(count);
  std::iota(running.begin(), running.end(), 0);
  std::minstd_rand random(std::random_device{}());
  while (!running.empty()) {
    std::ranges::shuffle(running, random);
    std::erase_if(running, [&](size_t index) { return children[index].runTurn(results[index]); });
  }
  return results;
}

}  // namespace sse::bench
