#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/result.h"

namespace sse::kafka {

/// Builds a record's channel name from a template such as `tenants/{header.tenant}/orders/{key}`. Immutable. [any]
///
/// A producer cannot choose a channel outside of the template: values are percent-encoded, and each one follows a
/// separator that no encoded value contains. Different values therefore always result in different channels.
class ChannelTemplate {
 public:
  enum class Field : std::uint8_t { Topic, Key, Header };
  /// Returns a field of the record, or an empty string if it has none. `header` is the name of a Field::Header.
  using Lookup = std::function<std::string_view(Field field, const std::string& header)>;

  static Result<ChannelTemplate> parse(std::string_view text);

  /// Fails if the record lacks a field that the template uses.
  [[nodiscard]] Result<std::string> expand(const Lookup& lookup) const;

 private:
  struct Placeholder {
    std::string prefix;  ///< the literal text before the placeholder
    Field field;
    std::string header;
  };

  std::vector<Placeholder> placeholders_;
  std::string suffix_;
};

}  // namespace sse::kafka
