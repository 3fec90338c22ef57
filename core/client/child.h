#pragma once

#include <memory>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "sse/result.h"

namespace sse::client {

/// A child process whose standard output is read through a pipe. It inherits standard input and standard error. The
/// destructor sends SIGTERM if the process is still running. [one thread]
class Child {
 public:
  /// `words` holds the program, which is looked up in PATH, and its arguments. No shell is involved.
  static Result<std::unique_ptr<Child>> start(std::vector<std::string> words);
  Child(pid_t process, int output) : process_(process), output_(output) {}
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  [[nodiscard]] int output() const { return output_; }
  /// Returns the exit status as a shell would report it (137 after SIGKILL), or nullopt while the process is running.
  std::optional<int> status();

 private:
  const pid_t process_;
  const int output_;
  std::optional<int> status_;
};

}  // namespace sse::client
