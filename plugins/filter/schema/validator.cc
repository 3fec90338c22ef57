#include "filter/schema/validator.h"

// Without this, valijson aborts the process instead of throwing.
#define VALIJSON_USE_EXCEPTIONS 1

#include <algorithm>
#include <cmath>
#include <map>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include <valijson/adapters/nlohmann_json_adapter.hpp>
#include <valijson/schema.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

#include "filter/schema/canonical_text.h"
#include "filter/schema/step_budget.h"

namespace sse::schema {

struct Validator::Program {
  std::vector<Subschema> subschemas;
  std::unordered_map<const LibraryTest*, valijson::Schema> parsed;
  std::size_t steps = 0;  ///< the cost of running every check once
};

namespace {

using Value = valijson::adapters::NlohmannJsonAdapter;

constexpr std::size_t kBaseSteps = 1024;
constexpr std::size_t kStepsPerByte = 16;
/// Maximum subschema depth: five for each of the 32 levels that data may have.
constexpr std::size_t kMaxNesting = 160;
/// The result of a reference is cached if it took at least this many steps.
constexpr std::size_t kMinCachedSteps = 16;
constexpr std::size_t kMaxCachedResults = 16'384;

/// Why a value is invalid.
struct Violation {
  std::string text;       ///< `POINTER: problem`, with a JSON Pointer relative to the value
  std::size_t depth = 0;  ///< how many levels below the value the invalid field is
  bool mismatch = false;  ///< the error suggests that the publisher meant another branch of anyOf or oneOf

  /// Ranks the failed branches of anyOf or oneOf: the higher the rank, the more likely the publisher meant that branch.
  /// Deeper errors rank higher. A mismatch in the value or one of its direct fields ranks lowest, because it usually
  /// concerns the field that selects the branch.
  [[nodiscard]] std::size_t rank() const { return mismatch && depth <= 1 ? depth : depth + 2; }
};

/// The state of one call to `validate`.
class Evaluation {
 public:
  Evaluation(const Validator::Program& program, std::size_t bytes)
      : program_(program), budget_(kBaseSteps + program.steps + kStepsPerByte * bytes) {}

  /// Returns the first violation of the subschema, if any. Throws TooComplex if the step or nesting limit is exceeded.
  std::optional<Violation> evaluate(std::size_t subschema, const Json& value) {
    budget_.spend(1);
    const auto& [checks, nullable] = program_.subschemas[subschema];
    if (nullable && value.is_null()) return std::nullopt;
    if (++nesting_ > kMaxNesting) throw TooComplex();
    std::optional<Violation> violation;
    for (auto check = checks.begin(); check != checks.end() && !violation; ++check) violation = run(*check, value);
    --nesting_;
    return violation;
  }

  /// The value of the innermost running check.
  [[nodiscard]] const Json& currentValue() const { return *frame_->value; }

  /// Evaluates a subschema of the current check. If `value` is a field or an item of the value being checked, `key` is
  /// its name or index.
  bool descend(std::size_t subschema, const Json& value, std::optional<std::string_view> key = std::nullopt) {
    if (key) budget_.spend(key->size() / kBlockBytes);
    auto violation = evaluate(subschema, value);
    if (violation && key) {
      violation->text.insert(0, pointerSegment(*key));
      ++violation->depth;
    }
    return frame_->record(std::move(violation));
  }

 private:
  /// What the subschemas of one running check have returned.
  struct Frame {
    const Json* value = nullptr;
    Check::Report report = Check::Report::Own;
    std::optional<Violation> cause = {};
    std::size_t matches = 0;

    /// Returns true if there is no violation.
    bool record(std::optional<Violation> violation) {
      if (!violation) {
        ++matches;
        return true;
      }
      const bool is_closer = report == Check::Report::Closest && cause && violation->rank() > cause->rank();
      if (!cause || report == Check::Report::Last || is_closer) cause = std::move(violation);
      return false;
    }

    [[nodiscard]] bool reportsCause() const {
      if (!cause || report == Check::Report::Own) return false;
      return report != Check::Report::Closest || (matches == 0 && cause->rank() > 0);
    }
  };

  std::optional<Violation> run(const Check& check, const Json& value) {
    budget_.spend(1);
    Frame frame{.value = &value, .report = check.report};
    auto* const outer = std::exchange(frame_, &frame);
    const bool valid = std::visit([&](const auto& test) { return this->passes(test, value); }, check.test);
    frame_ = outer;
    if (valid) return std::nullopt;
    if (frame.reportsCause()) return std::move(frame.cause);
    return Violation{check.problem, check.problem.starts_with('/') ? 1U : 0U, check.report == Check::Report::Mismatch};
  }

  bool passes(const LibraryTest& test, const Json& value) {
    if (test.accepts_whole_numbers && value.is_number() && std::trunc(value.get<double>()) == value.get<double>())
      return true;
    return library_.validate(program_.parsed.at(&test), Value(value), nullptr);
  }

  bool passes(const StringTest& test, const Json& value) {
    return !value.is_string() || test(value.get_ref<const std::string&>(), budget_);
  }

  static bool passes(const NumberTest& test, const Json& value) {
    return !value.is_number() || test(value.get<double>());
  }

  bool passes(const EnumTest& test, const Json& value) { return test.values.contains(comparable(value, test.longest)); }

  bool passes(const UniqueItemsTest& /*test*/, const Json& value) {
    if (!value.is_array()) return true;
    budget_.spend(2 * value.size());
    std::vector<std::string> items;
    items.reserve(value.size());
    for (const auto& item : value) items.push_back(comparable(item, std::string::npos));
    std::ranges::sort(items);
    return std::ranges::adjacent_find(items) == items.end();
  }

  bool passes(const ContainsTest& test, const Json& value) {
    if (!value.is_array()) return true;
    std::size_t count = 0;
    for (const auto& item : value) {
      if (count >= test.min && !test.max) break;
      if (descend(test.subschema, item)) ++count;
    }
    return count >= test.min && count <= test.max.value_or(count);
  }

  /// Checks the named fields first, because their errors say more about which branch of a union was meant.
  bool passes(const FieldsTest& test, const Json& value) {
    if (!value.is_object()) return true;
    const auto& fields = value.get_ref<const Json::object_t&>();
    budget_.spend(fields.size() / 4);
    for (const auto& [name, field] : fields) {
      const auto named = test.named.find(name);
      if (named != test.named.end() && !descend(named->second, field, name)) return false;
    }
    for (const auto& [name, field] : fields) {
      bool is_additional = !test.named.contains(name);
      budget_.spend(test.patterns.size());
      for (const auto& [matches, subschema] : test.patterns) {
        if (!matches(name, budget_)) continue;
        if (!descend(subschema, field, name)) return false;
        is_additional = false;
      }
      if (is_additional && !descend(test.additional, field, name)) return false;
    }
    return true;
  }

  /// Without the cache, each branch of a recursive union would validate the same children again, in exponential time.
  bool passes(const ReferenceTest& test, const Json& value) {
    // The address of a scalar does not identify it, because propertyNames checks temporary strings.
    if (!value.is_structured()) return descend(test.target, value);
    const std::pair key(&value, test.target);
    if (const auto cached = results_.find(key); cached != results_.end()) return frame_->record(cached->second);
    const auto steps_before = budget_.left();
    auto violation = evaluate(test.target, value);
    if (steps_before - budget_.left() >= kMinCachedSteps) {
      if (results_.size() == kMaxCachedResults) results_.clear();
      results_.emplace(key, violation);
    }
    return frame_->record(std::move(violation));
  }

  bool passes(const UnionTest& test, const Json& value) {
    const auto try_branches = [&](const std::vector<std::size_t>& branches) {
      const std::size_t decisive = test.exactly_one ? 2 : 1;
      for (auto branch = branches.begin(); branch != branches.end() && frame_->matches < decisive; ++branch)
        descend(*branch, value);
    };
    if (test.tagged.empty() || (test.tag_field && !value.contains(*test.tag_field))) {
      try_branches(test.branches);
      return frame_->matches == 1;
    }
    const auto tagged =
        test.tagged.find(comparable(test.tag_field ? value.at(*test.tag_field) : value, test.longest_tag));
    if (tagged != test.tagged.end()) {
      try_branches(tagged->second);
    } else if (test.tag_field) {
      frame_->record(Violation{pointerSegment(*test.tag_field) +
                                   ": expected a value that selects one of the schemas in " +
                                   (test.exactly_one ? "oneOf" : "anyOf"),
                               1, true});
    }
    try_branches(test.untagged);
    return frame_->matches == 1;
  }

  /// Returns the value's `canonicalText`, and charges for it.
  std::string comparable(const Json& value, std::size_t max_bytes) {
    auto canonical = canonicalText(value, max_bytes);
    budget_.spend(canonical.size() / (value.is_structured() ? 4 : kBlockBytes));
    return canonical;
  }

  const Validator::Program& program_;
  StepBudget budget_;
  std::map<std::pair<const Json*, std::size_t>, std::optional<Violation>> results_;  ///< by value and subschema
  std::size_t nesting_ = 0;
  Frame* frame_ = nullptr;  ///< the subschema results of the innermost running check
  valijson::Validator library_;
};

/// valijson passes no state to custom constraints. This is set for the duration of `validate`.
thread_local Evaluation* current_evaluation = nullptr;

/// Handles the `{"x-subschema": N}` placeholders of a compiled schema by calling back into the current Evaluation.
class SubschemaConstraint final : public valijson::constraints::PolyConstraint {
 public:
  explicit SubschemaConstraint(std::size_t index) : index_(index) {}

  bool validate(const valijson::adapters::Adapter& target, const std::vector<std::string>& context,
                valijson::ValidationResults* /*results*/) const override {
    // For propertyNames, valijson passes the name in an adapter of another type.
    if (dynamic_cast<const Value*>(&target) == nullptr) {
      const Json name = target.asString();
      return current_evaluation->descend(index_, name, name.get_ref<const std::string&>());
    }
    // An adapter does not expose its value. The context is "<root>", followed by "[index]" for an item of an array.
    const auto& value = current_evaluation->currentValue();
    if (context.size() == 1) return current_evaluation->descend(index_, value);
    const auto item = context.back().substr(1, context.back().size() - 2);
    return current_evaluation->descend(index_, value.at(std::stoul(item)), item);
  }

 private:
  Constraint* cloneInto(void* memory) const override { return new (memory) SubschemaConstraint(index_); }
  [[nodiscard]] std::size_t sizeOf() const override { return sizeof(SubschemaConstraint); }

  std::size_t index_;
};

class SubschemaConstraintBuilder final : public valijson::ConstraintBuilder {
 public:
  [[nodiscard]] valijson::constraints::Constraint* make(const valijson::adapters::Adapter& index) const override {
    return new SubschemaConstraint(static_cast<std::size_t>(index.getInteger()));
  }
};

}  // namespace

Validator::Validator(std::shared_ptr<const Program> program) : program_(std::move(program)) {}

Result<Validator> Validator::create(CompiledSchema schema) {
  valijson::SchemaParser parser(valijson::SchemaParser::kDraft7);
  parser.addConstraintBuilder(kSubschemaKeyword, new SubschemaConstraintBuilder());  // the parser deletes it
  auto program = std::make_shared<Program>();
  program->subschemas = std::move(schema.subschemas);
  try {
    for (const auto& subschema : program->subschemas) {
      program->steps += 2 * subschema.checks.size();
      for (const auto& check : subschema.checks) {
        if (const auto* test = std::get_if<LibraryTest>(&check.test))
          parser.populateSchema(Value(*test->fragment), program->parsed[test]);
      }
    }
  } catch (const std::runtime_error& error) {
    return invalid(std::string(": ") + error.what());
  }
  return Validator(std::move(program));
}

Result<void> Validator::validate(const Json& document, std::size_t bytes) const {
  Evaluation evaluation(*program_, bytes);
  Result<void> result;
  current_evaluation = &evaluation;
  try {
    if (auto violation = evaluation.evaluate(0, document)) result = invalid(std::move(violation->text));
  } catch (const TooComplex&) {
    result = invalid(": too complex to validate; send less deeply nested data, or simplify the schema");
  }
  current_evaluation = nullptr;
  return result;
}

}  // namespace sse::schema
