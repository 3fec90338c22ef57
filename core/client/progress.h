#pragma once

#include <ostream>
#include <string>

#include "sse/loop.h"

namespace sse::client {

/// Prints the progress of a long command: a line every two seconds, which also suits the log of a scheduled job. Owned
/// by the command and used by its one thread.
class ProgressLines {
 public:
  explicit ProgressLines(std::ostream& out) : out_(out) {}

  void report(const std::string& line) {
    if (Clock::now() < due_) return;
    out_ << line << std::endl;
    due_ = Clock::now() + kInterval;
  }

 private:
  static constexpr Duration kInterval{2'000};

  std::ostream& out_;
  Clock::time_point due_ = Clock::now() + kInterval;
};

/// Returns a count with its noun, such as "1 event" or "2 events". [any]
inline std::string counted(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

}  // namespace sse::client
