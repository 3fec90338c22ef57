#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "filter/schema/strict_json.h"

namespace sse::schema {

/// In Check::fragment, `{"x-subschema": N}` stands for the subschema at index N of the CompiledSchema.
inline constexpr const char* kSubschemaKeyword = "x-subschema";

/// One condition of a schema: usually one keyword, or a few that only work together.
struct Check {
  /// The valijson library evaluates the kind Library, which covers most checks. The other kinds replace keywords that
  /// it evaluates wrongly or in unbounded time.
  enum class Kind : std::uint8_t {
    Library,      ///< evaluates `fragment`
    IntegerType,  ///< like Library, but also accepts any whole number, such as 1.0 or 1e30
    String,       ///< calls `accepts_string` if the value is a string
    Number,       ///< calls `accepts_number` if the value is a number
    UniqueItems,
  };
  /// Which error to report if the check fails.
  enum class Report : std::uint8_t {
    Own,       ///< this check's own `problem`
    Mismatch,  ///< `problem`; in a branch of anyOf or oneOf, it suggests that the publisher meant another branch
    First,     ///< the error of the first subschema that failed
    Last,      ///< the error of the last subschema that failed
    Closest,   ///< the error of the branch that came closest to matching
  };

  Kind kind = Kind::Library;
  Report report = Report::Own;
  std::shared_ptr<const Json> fragment = {};  ///< a draft 7 schema whose subschemas are all `kSubschemaKeyword`
  std::function<bool(std::string_view)> accepts_string = {};
  std::function<bool(double)> accepts_number = {};
  std::string problem = {};  ///< the error, as `POINTER: problem`; the JSON Pointer is relative to the checked value

  // The check's cost, excluding subschemas. A *step* is the unit of work with which Validator limits validation time.
  std::size_t steps = 1;
  std::size_t steps_per_block = 0;   ///< additional steps for every `kBlockBytes` of a string value
  bool compares_containers = false;  ///< `steps_per_block` also applies to arrays and objects
};

inline constexpr std::size_t kBlockBytes = 64;

/// A schema as a list of subschemas, each a list of checks. The first is the root. References are resolved, and no
/// subschema leads back to itself without descending into the value.
using CompiledSchema = std::vector<std::vector<Check>>;

}  // namespace sse::schema
