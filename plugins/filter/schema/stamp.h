#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "filter/schema/strict_json.h"
#include "sse/result.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace sse::schema {

/// Writes the publisher's identity into one top-level field of a JSON object. It edits the text instead of serializing
/// the document again, so large numbers and all other bytes stay as they were published. Owned by a Rule. Immutable.
/// [any]
class Stamp {
 public:
  explicit Stamp(std::string field);

  /// Returns `data` with the field added or replaced, and makes the same change to `document`, which must be the result
  /// of `parseStrictly` for `data`. The error is meant for the publisher.
  Result<std::string> apply(std::string_view data, Json& document, std::string_view identity) const;

 private:
  std::string field_;
  std::string quoted_field_;
  std::shared_ptr<const re2::RE2> any_case_;  ///< matches the field's name in any case
};

}  // namespace sse::schema
