#pragma once

#include <cstddef>
#include <memory>

#include "filter/schema/compiled_schema.h"
#include "sse/result.h"

namespace sse::schema {

/// Validates documents against one schema with valijson, in bounded time and stack. Owned by a Rule. Immutable. [any]
///
/// valijson receives one LibraryTest (compiled_schema.h) at a time, and calls back for each subschema. Every subschema
/// counts toward a StepBudget and a nesting limit, so these hold for any combination of `$ref`, `anyOf` and `oneOf`. A
/// document that exceeds them is invalid.
class Validator {
 public:
  static Result<Validator> create(CompiledSchema schema);

  /// `document` must come from `parseStrictly`. The allowed number of steps grows linearly with `bytes`, the size of
  /// its text. The error points to the first field that is invalid.
  [[nodiscard]] Result<void> validate(const Json& document, std::size_t bytes) const;

  struct Program;

 private:
  explicit Validator(std::shared_ptr<const Program> program);

  std::shared_ptr<const Program> program_;
};

}  // namespace sse::schema
