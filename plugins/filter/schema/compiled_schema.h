#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "filter/schema/regex.h"
#include "filter/schema/strict_json.h"

namespace sse::schema {

/// In a LibraryTest, `{"x-subschema": N}` stands for the subschema at index N of the CompiledSchema.
inline constexpr const char* kSubschemaKeyword = "x-subschema";

/// Keywords that valijson evaluates. The other tests cover those that it lacks, or evaluates wrongly or too slowly.
/// They refer to subschemas by index.
struct LibraryTest {
  std::shared_ptr<const Json> fragment;  ///< a draft 7 schema whose subschemas are all `kSubschemaKeyword`
  bool accepts_whole_numbers = false;    ///< for the type `integer`, which includes 1.0 and 1e30
};

using NumberTest = std::function<bool(double)>;

/// `enum` or `const`.
struct EnumTest {
  std::set<std::string> values;  ///< as `canonicalText`
  std::size_t longest = 0;       ///< the size of the longest of them
};

struct UniqueItemsTest {};

/// `contains`, `minContains` and `maxContains`.
struct ContainsTest {
  std::size_t subschema = 0;
  std::size_t min = 1;
  std::optional<std::size_t> max = {};
};

/// `properties`, `patternProperties` and `additionalProperties`.
struct FieldsTest {
  std::map<std::string, std::size_t> named;
  std::vector<std::pair<StringTest, std::size_t>> patterns;
  std::size_t additional = 0;
};

struct ReferenceTest {
  std::size_t target = 0;
};

/// `anyOf` or `oneOf`. A *tag* is a constant that a branch requires, such as the value of a field `type`.
struct UnionTest {
  std::vector<std::size_t> branches;
  bool exactly_one = false;

  // Set by `indexUnions`.
  std::optional<std::string> tag_field = {};                    ///< if absent, the tag is the value itself
  std::map<std::string, std::vector<std::size_t>> tagged = {};  ///< branches by the `canonicalText` of their tags
  std::vector<std::size_t> untagged = {};
  std::size_t longest_tag = 0;
};

/// One condition of a schema: usually one keyword, or a few that only work together.
struct Check {
  /// Which error to report if the check fails.
  enum class Report : std::uint8_t {
    Own,       ///< this check's own `problem`
    Mismatch,  ///< `problem`; in a branch of anyOf or oneOf, it suggests that the publisher meant another branch
    First,     ///< the error of the first subschema that failed
    Last,      ///< the error of the last subschema that failed
    Closest,   ///< the error of the branch that came closest to matching
  };

  std::variant<LibraryTest, StringTest, NumberTest, EnumTest, UniqueItemsTest, ContainsTest, FieldsTest, ReferenceTest,
               UnionTest>
      test;
  Report report = Report::Own;
  std::string problem = {};  ///< the error, as `POINTER: problem`; the JSON Pointer is relative to the checked value
};

struct Subschema {
  std::vector<Check> checks;
  bool nullable = false;  ///< null is valid regardless of the checks
};

struct CompiledSchema {
  /// The first is the root. No subschema leads back to itself without descending into the value.
  std::vector<Subschema> subschemas;
  std::vector<std::string> warnings;  ///< the parts of the schema that have no effect, as `POINTER: problem`
};

}  // namespace sse::schema
