#pragma once
// The hot paths of a node of ours, cut into turns, so that two versions can take turns with each.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/row.h"
#include "bench/server.h"

namespace sse::bench {

/// One kind of work for one node, with the clients that ask for it.
class Workload {
 public:
  explicit Workload(Server& server) : server_(server) {}
  virtual ~Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  /// Works for about `seconds` and returns how many events, publishes or subscribers that were. Throws
  /// std::runtime_error if the node goes silent or an event is lost.
  virtual uint64_t turn(double seconds) = 0;

  /// What all turns so far have taken: CPU in microseconds, or bytes.
  virtual double spent() const { return static_cast<double>(server_.process().cpuNs()) / 1e3; }

 protected:
  Server& server_;
};

struct HotPath {
  std::string name;
  std::string unit;  ///< of what a turn takes, divided by what it returns
  std::unique_ptr<Workload> (*begin)(Server& server, const Sizes& sizes);
  bool of_floor = false;  ///< the floor can do this work, too
};

/// Every hot path; where a row of the table measures the same, they share its name.
const std::vector<HotPath>& hotPaths();

}  // namespace sse::bench
