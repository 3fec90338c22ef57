#include "client/child.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace sse::client {
namespace {

/// Returns 0 or an errno value.
int spawnInto(int output, std::vector<std::string>& words, pid_t& process) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  // This process ignores and blocks SIGPIPE, and the child must not inherit either setting.
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  ::sigaddset(&signals, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
  const int error = ::posix_spawnp(&process, arguments.front(), &actions, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  return error;
}

}  // namespace

Result<std::unique_ptr<Child>> Child::start(std::vector<std::string> words) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Error{Code::Unavailable, std::strerror(errno)};
  std::signal(SIGCHLD, SIG_DFL);  // waitpid returns no status while SIGCHLD is ignored
  pid_t process = 0;
  const int error = spawnInto(ends[1], words, process);
  ::close(ends[1]);
  if (error == 0) return std::make_unique<Child>(process, ends[0]);
  ::close(ends[0]);
  return invalid("cannot run \"" + words.front() + "\": " + std::strerror(error));
}

Child::~Child() {
  if (!status()) ::kill(process_, SIGTERM);
  ::close(output_);
}

std::optional<int> Child::status() {
  constexpr int kBySignal = 128;
  int how = 0;
  if (!status_ && ::waitpid(process_, &how, WNOHANG) == process_) {
    status_ = WIFEXITED(how) ? WEXITSTATUS(how) : kBySignal + WTERMSIG(how);
  }
  return status_;
}

}  // namespace sse::client
