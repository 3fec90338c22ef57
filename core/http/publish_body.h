#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::http {

/// The parsed body of a publish request. Its views point into the scanned text.
struct PublishBody {
  /// The maximum number of names in `ignored`, and the maximum size of each in bytes.
  static constexpr std::size_t kMaxIgnored = 8;
  static constexpr std::size_t kMaxIgnoredName = 64;

  std::optional<std::string_view> data;  ///< for JSON, the verbatim value without surrounding white space
  std::optional<std::string> text;       ///< a decoded string, used instead of `data`
  std::optional<std::string> id;
  std::optional<std::string> event;
  std::optional<std::string> channel;
  std::vector<std::string> channels;  ///< for an event with several channels
  bool restricted = false;
  std::optional<std::uint64_t> retry_ms;  ///< at most 2^53
  bool has_client = false;
  bool has_been_to = false;
  std::string_view been_to_span;     ///< raw JSON of `been_to`, which original nodes send; empty if absent
  std::vector<std::string> ignored;  ///< names of the first unknown members, truncated if too long

  /// Parses `digits` into `retry_ms`. The error describes the expected format.
  Result<void> setRetry(std::string_view digits);
  /// Records the name of an unknown member in `ignored`.
  void ignore(std::string_view name);
  /// Returns an error if there is nothing to publish.
  [[nodiscard]] Result<void> checkComplete() const;
};

/// Creates the error for an invalid member of a publish body.
[[nodiscard]] Error memberError(std::string_view member, std::string_view detail);

}  // namespace sse::http
