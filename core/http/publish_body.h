#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::http {

/// The body of a publish, taken apart. Views point into the scanned text.
struct PublishBody {
  /// How many names `ignored` holds at most, and of how many bytes each.
  static constexpr std::size_t kMaxIgnored = 8;
  static constexpr std::size_t kMaxIgnoredName = 64;

  std::optional<std::string_view> data;  ///< of JSON exactly as it stood, without the white space around it
  std::optional<std::string> text;       ///< in place of `data`, decoded
  std::optional<std::string> id;
  std::optional<std::string> event;
  std::optional<std::string> channel;
  std::vector<std::string> channels;  ///< for one event in several
  bool restricted = false;
  std::optional<std::uint64_t> retry_ms;  ///< at most 2^53
  bool has_client = false;
  bool has_been_to = false;
  std::string_view been_to_span;     ///< the JSON value, whatever it is; empty without one
  std::vector<std::string> ignored;  ///< names of members that mean nothing here: the first ones, cut where too long

  /// Reads digits. An error says what was expected.
  Result<void> setRetry(std::string_view digits);
  /// Notes a member of a name that means nothing here.
  void ignore(std::string_view name);
  /// An error where there is nothing to publish.
  [[nodiscard]] Result<void> checkComplete() const;
};

/// What is wrong with a member of a publish.
[[nodiscard]] Error memberError(std::string_view member, std::string_view detail);

}  // namespace sse::http
