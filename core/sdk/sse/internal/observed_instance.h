#pragma once

#include <functional>

#include "sse/conformance/instance.h"
#include "sse/internal/observed_host.h"

namespace sse::conformance {

/// An Instance whose simulated clock waits for the network. `Instance::pass` alone would let every request time out
/// before a real server can respond. Only auth and discovery plugins are observed; the checks of inputs and transports
/// wait for their servers themselves. Belongs to one check and its thread.
class ObservedInstance {
 public:
  ObservedInstance(Check& check, const Subject& subject);

  Instance& instance() { return instance_; }
  [[nodiscard]] const ObservedHost& network() const { return host_; }
  [[nodiscard]] bool usesNetwork() const { return host_.traffic().attempts > 0; }

  /// Configures and starts the plugin, and waits for its first responses. Returns whether it has started.
  bool run();

  /// Runs the loop in real time while a response is expected, but for at most two seconds.
  void awaitResponses();

  /// Advances the clock in small steps, and waits for responses after each. Returns false if `done` is still false
  /// after ten simulated minutes or `Subject::timeout` of real time, or if the plugin's service is unreachable.
  bool advanceUntil(const std::function<bool()>& done);

  /// Marks the check as skipped if the plugin has contacted a service, but received no response. Returns whether it
  /// did.
  bool skipIfUnreachable();

 private:
  bool configure();

  const Subject& subject_;
  ObservedHost host_;  ///< declared first, because the destructor of `instance_` still runs the plugin's callbacks
  Instance instance_;
};

}  // namespace sse::conformance
