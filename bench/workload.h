#pragma once
// Workloads for a node's hot paths. They run in short turns, so that a comparison can alternate between two builds.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/row.h"
#include "bench/server.h"

namespace sse::bench {

/// One workload for one node, including the clients that generate it.
class Workload {
 public:
  explicit Workload(Server& server) : server_(server) {}
  virtual ~Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  /// Runs for about `seconds` and returns the number of events, publishes or subscribers handled. Throws
  /// std::runtime_error if the node stops responding or an event is lost.
  virtual uint64_t turn(double seconds) = 0;

  /// Returns the resources used so far: CPU time in microseconds, or memory in bytes.
  virtual double spent() const { return static_cast<double>(server_.process().cpuNs()) / 1e3; }

 protected:
  Server& server_;
};

struct HotPath {
  std::string name;
  std::string unit;  ///< unit of Workload::spent divided by the count that Workload::turn returns
  std::unique_ptr<Workload> (*begin)(Server& server, const Sizes& sizes);
  bool of_floor = false;  ///< the baseline server, sse-bench-floor, also supports this workload
};

/// Returns all hot paths. One that measures the same thing as a benchmark row has that row's name.
const std::vector<HotPath>& hotPaths();

}  // namespace sse::bench
