#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::kafka {

/// Builds a record's channel name from a template such as `tenants/{header.tenant}/orders/{key}`. Immutable. [any]
///
/// A producer cannot choose a channel outside of the template: values are percent-encoded, and each one follows a
/// separator that no encoded value contains. Different values therefore always result in different channels.
///
/// A placeholder such as `{raw:key}` inserts its value unchanged, as permissions do with `{sub}`. A value that contains
/// a separator is rejected. Encoding it would not be safe, because the result could be the ID of another user.
class ChannelTemplate {
 public:
  enum class Field : std::uint8_t { Topic, Key, Header };
  /// Returns a field of the record, or an empty string if it has none. `header` is the name of a Field::Header.
  using Lookup = std::function<std::string_view(Field field, const std::string& header)>;

  static Result<ChannelTemplate> parse(std::string_view text);

  /// Fails if the record lacks a field that the template uses, or if a raw value is not allowed.
  [[nodiscard]] Result<std::string> expand(const Lookup& lookup) const;
  /// Returns the channel with `filler` in place of every key and header.
  [[nodiscard]] std::string example(std::string_view topic, std::string_view filler) const;
  [[nodiscard]] bool uses(Field field) const;

 private:
  struct Placeholder {
    std::string prefix;  ///< the literal text before the placeholder
    Field field = Field::Key;
    std::string name;  ///< the header's name, or the path of a field in the key; empty for the whole key
    bool is_raw = false;
    bool is_json = false;  ///< whether the key is parsed as JSON
  };

  static std::optional<Placeholder> parsePlaceholder(std::string_view text);
  Result<void> append(std::string& channel, const Placeholder& placeholder, std::string_view value) const;

  std::vector<Placeholder> placeholders_;
  std::string suffix_;
  std::string reserved_ = "/*";  ///< the characters that a raw value must not contain
};

}  // namespace sse::kafka
