#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "filter/schema/stamp.h"
#include "filter/schema/validator.h"
#include "sse/channel_pattern.h"
#include "sse/filter.h"

namespace sse::schema {

/// One entry of the rules file, which README.md describes. It has a schema validator, a *stamp* that writes the
/// publisher's identity into the data, or both. Immutable once it has been parsed. [any]
struct Rule {
  std::vector<std::string> channels;
  std::vector<ChannelPattern> patterns;
  std::vector<std::string> events = {"message"};  ///< allowed event names; "*" allows all but the node's own
  std::vector<std::string> trusted_users;         ///< contains no empty string
  std::vector<std::string> trusted_inputs;        ///< contains no empty string
  std::size_t max_bytes = 16UL * 1024;            ///< maximum size of the event's data, before stamping
  bool allow_id = false;
  bool allow_removal = false;
  bool allow_runs = false;
  std::optional<Stamp> stamp;
  std::optional<Validator> validator;
  std::vector<std::string> warnings;  ///< `POINTER: problem`, with a JSON Pointer relative to the rule

  /// Whether the event can reach one of the rule's channels, and its publisher is not trusted.
  [[nodiscard]] bool covers(const FilterEvent& event) const;
  /// Checks everything that does not require parsing the data. The error is meant for the publisher.
  [[nodiscard]] Result<void> admits(const FilterEvent& event) const;
};

}  // namespace sse::schema
