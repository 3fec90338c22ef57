#include "sse/conformance/shell_command.h"

#include <array>
#include <csignal>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace sse::conformance {

ShellCommand::ShellCommand(const std::string& command, const std::string& standard_input) : status_(127) {
  // Unlike a pipe, a file can neither block this process nor raise SIGPIPE.
  const int input = ::memfd_create("input", MFD_CLOEXEC);
  if (input < 0) return;
  const auto size = standard_input.size();
  if (::pwrite(input, standard_input.data(), size, 0) == static_cast<ssize_t>(size)) {
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    std::array<std::string, 3> words{"sh", "-c", command};
    const std::array<char*, 4> arguments{words[0].data(), words[1].data(), words[2].data(), nullptr};
    if (::posix_spawn(&process_, "/bin/sh", &actions, nullptr, arguments.data(), environ) == 0) status_.reset();
    ::posix_spawn_file_actions_destroy(&actions);
  }
  ::close(input);
}

ShellCommand::~ShellCommand() {
  if (status()) return;
  ::kill(process_, SIGKILL);
  ::waitpid(process_, nullptr, 0);
}

std::optional<int> ShellCommand::status() {
  int code = 0;
  if (!status_ && ::waitpid(process_, &code, WNOHANG) != 0)
    status_ = WIFEXITED(code) ? WEXITSTATUS(code) : 128 + WTERMSIG(code);
  return status_;
}

}  // namespace sse::conformance
