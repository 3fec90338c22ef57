#pragma once

#include <map>
#include <string>
#include <vector>

#include "sse/descriptor.h"
#include "sse/loop.h"
#include "sse/result.h"

namespace sse::conformance {

/// Values of options by key, as on a command line. `{port}` in a value becomes a free port, another one for each
/// instance.
using Values = std::map<std::string, std::string>;

/// An event that a filter under test accepts.
struct SampleEvent {
  std::string channel;
  std::string data;
};

/// The plugin under test. A value; the descriptor outlives it.
struct Subject {
  const PluginDescriptor* descriptor = nullptr;
  Values values;     ///< the others have their defaults
  std::string file;  ///< name of the library; empty: none
  /// For an input: a shell command that adds one event to the source for each line of its standard input.
  std::string produce = {};
  std::vector<SampleEvent> samples = {};  ///< for a filter
  Duration timeout{30'000};               ///< how long to wait for a response from an event log or an input
};

/// Opens a library for good and finds its descriptor, reading nothing of it. The error is in the linker's words. [any]
Result<const PluginDescriptor*> openPlugin(const std::string& file);

}  // namespace sse::conformance
