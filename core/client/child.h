#pragma once

#include <memory>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "sse/result.h"

namespace sse::client {

/// A program that this one has started, and whose standard output it reads. It has the same standard input and standard
/// error. If it still runs when this object goes, it gets SIGTERM. [one thread]
class Child {
 public:
  /// `words`: the program, which is looked for in PATH, and its arguments. No shell reads them.
  static Result<std::unique_ptr<Child>> start(std::vector<std::string> words);
  Child(pid_t process, int output) : process_(process), output_(output) {}
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  [[nodiscard]] int output() const { return output_; }
  /// Its exit status as a shell has it: 137 after SIGKILL. Nothing while it runs.
  std::optional<int> status();

 private:
  const pid_t process_;
  const int output_;
  std::optional<int> status_;
};

}  // namespace sse::client
