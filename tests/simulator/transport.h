#pragma once

#include <array>
#include <functional>
#include <memory>

#include "simulator/checker.h"
#include "simulator/node.h"
#include "simulator/rng.h"

namespace sse::simulator {

using Nodes = std::array<std::unique_ptr<Node>, 3>;

/// What carries events between the nodes of a simulation. It keeps the promises that the SDK asks of a transport, and
/// no others.
class Transport {
 public:
  struct Parts {
    Nodes& nodes;
    Rng& rng;
    Checker& checker;
    Metrics& metrics;
    bool fault_free;  ///< it is only slow
    bool evicts;      ///< an event log evicts its oldest events
  };
  virtual ~Transport() = default;

  /// The node at `index` is a new process. It gets what there is.
  virtual void join(std::size_t index) = 0;
  /// One message arrives somewhere. False: it has found none.
  virtual bool deliver() = 0;
  /// The node at `index` has new events of its own.
  virtual void onAppended(std::size_t /*index*/) {}
  /// A fault that only this kind has, or its end.
  virtual void trouble() {}
  /// An event log changes its server.
  virtual void failOver(bool /*loses_events*/) {}
  /// Ends these faults, and delivers all that is on its way.
  virtual void heal() = 0;
  /// Whether a node can start now.
  [[nodiscard]] virtual bool mayStart(std::size_t /*index*/) const { return true; }
};

[[nodiscard]] std::unique_ptr<Transport> makeLog(const Transport::Parts& parts);
[[nodiscard]] std::unique_ptr<Transport> makeRelay(const Transport::Parts& parts);

}  // namespace sse::simulator
