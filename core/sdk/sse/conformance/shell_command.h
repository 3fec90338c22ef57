#pragma once

#include <optional>
#include <string>
#include <sys/types.h>

namespace sse::conformance {

/// Runs a command with `sh -c` in the background. Its output goes to this process's standard error. The destructor
/// kills a command that is still running. Not thread-safe.
class ShellCommand {
 public:
  ShellCommand(const std::string& command, const std::string& standard_input);
  ~ShellCommand();
  ShellCommand(const ShellCommand&) = delete;
  ShellCommand& operator=(const ShellCommand&) = delete;

  /// The exit status, or nothing while the command runs. 127 if it could not be started.
  std::optional<int> status();

 private:
  pid_t process_ = 0;
  std::optional<int> status_;
};

}  // namespace sse::conformance
