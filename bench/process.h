#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace sse::bench {

/// Pins the calling process to one CPU.
void pinTo(int cpu);

/// The CPUs this process may use, ascending.
std::vector<int> allowedCpus();

/// The CPU of the benchmark's clients, once this process is pinned.
inline int clientCpu() { return allowedCpus().front(); }

/// Lets this process open as many descriptors as the system grants.
void raiseDescriptorLimit();

/// From now on a signal that ends this process kills every server it has started.
void killServersOnSignals();

/// CPU time of this process so far, in nanoseconds.
int64_t ownCpuNs();

/// Allocates and frees this much memory. The host of a virtual machine may take back unused memory, and the next page
/// fault on it is then slow. That would add a varying cost to the servers that allocate the most.
void touchFreeMemory(size_t bytes);

/// A server under test: a process group of its own, pinned to one CPU and killed with this object, or with the bench.
class Process {
 public:
  /// Starts argv[0] (a path) with its output in `log_file`. Throws std::system_error.
  Process(const std::vector<std::string>& argv, int cpu, const std::string& log_file);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  pid_t pid() const { return pid_; }
  bool alive();

  /// Looks up the processes of the group again; call once all have been started.
  void refresh();

  /// Stops and continues the group.
  void hold() const;
  void release() const;

  /// CPU time of all threads of the group so far, in nanoseconds. Exact while they sleep.
  /// With `thread`, only of the first with this name: the threads of libraries inherit it.
  int64_t cpuNs(std::string_view thread = {}) const;

  /// `Anonymous` of smaps_rollup, in bytes, over the group.
  uint64_t anonymousBytes() const;

  /// Bytes that the process has passed to write calls: `wchar` of /proc/PID/io.
  uint64_t writtenBytes() const;

 private:
  pid_t pid_;
  std::vector<pid_t> group_;
};

}  // namespace sse::bench
