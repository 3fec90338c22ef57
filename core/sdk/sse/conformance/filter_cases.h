#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sse/conformance/subject.h"
#include "sse/filter.h"

namespace sse::conformance {

/// A FilterEvent that owns its strings, so it can be copied and stored.
struct FilterCase {
  FilterEvent::Type type = FilterEvent::Type::Event;
  std::vector<std::string> channels = {};
  std::string client = {};
  std::string id = {};
  std::string event = {};
  std::string data = {};
  std::string identity = {};
  std::string input = {};
  bool may_rewrite = true;
  bool sets_retry = false;

  /// Returns a FilterEvent that points into this object and into `channel_views`, which this function fills.
  FilterEvent view(std::vector<std::string_view>& channel_views) const;
  /// Describes the event for the message of a failed check.
  [[nodiscard]] std::string describe() const;
};

/// Converts a sample to an ordinary event that the user "alice" publishes.
FilterCase caseOfSample(const SampleEvent& sample);

/// Events of every type that a node can pass to a filter, with unusual data, names and recipients. They use the
/// channels of the samples and include variations of their data. All text is valid UTF-8. [any]
std::vector<FilterCase> filterCases(const std::vector<SampleEvent>& samples);

}  // namespace sse::conformance
