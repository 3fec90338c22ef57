#include "filter/schema/validator.h"

// Without this, valijson aborts the process instead of throwing.
#define VALIJSON_USE_EXCEPTIONS 1

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <valijson/adapters/nlohmann_json_adapter.hpp>
#include <valijson/schema.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validator.hpp>

namespace sse::schema {

struct Validator::Program {
  struct Step {
    Check check;
    std::unique_ptr<valijson::Schema> parsed;  ///< Check::fragment as parsed by valijson, or null if there is none
  };
  std::vector<std::vector<Step>> subschemas;
  std::size_t steps = 0;  ///< cost of running every check once, in the units of Evaluation::spend
};

namespace {

using Value = valijson::adapters::NlohmannJsonAdapter;
using Step = Validator::Program::Step;

constexpr std::size_t kBaseSteps = 256;
constexpr std::size_t kStepsPerByte = 8;
/// Maximum subschema depth: five for each of the 32 levels that data may have.
constexpr std::size_t kMaxNesting = 160;

/// Ends the whole validation. Merely failing the current subschema would make an enclosing `not` succeed.
struct TooComplex {};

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
      : program_(program), bytes_(bytes), steps_left_(kBaseSteps + program.steps + kStepsPerByte * bytes) {}

  /// Returns the first violation of the subschema, if any. Throws TooComplex if the step or nesting limit is exceeded.
  std::optional<Violation> evaluate(std::size_t subschema, const Value& value) {
    if (++nesting_ > kMaxNesting) throw TooComplex();
    const auto& steps = program_.subschemas[subschema];
    const auto string = !steps.empty() && value.isString() ? value.getString() : std::string();
    spend(1 + string.size() / kBlockBytes);
    std::optional<Violation> violation;
    for (auto step = steps.begin(); step != steps.end() && !violation; ++step) violation = run(*step, value, string);
    --nesting_;
    return violation;
  }

  /// Called by valijson for a subschema of the current check. If `value` is a field or an item of the value being
  /// checked, `key` is its name or index.
  bool descend(std::size_t subschema, const Value& value, std::optional<std::string_view> key) {
    if (key) spend(key->size() / kBlockBytes);
    auto& parent = *frame_;
    auto violation = evaluate(subschema, value);
    if (!violation) {
      ++parent.matches;
      return true;
    }
    if (key) {
      violation->text.insert(0, pointerSegment(*key));
      ++violation->depth;
    }
    const bool is_closer =
        parent.report == Check::Report::Closest && parent.cause && violation->rank() > parent.cause->rank();
    if (!parent.cause || parent.report == Check::Report::Last || is_closer) parent.cause = std::move(violation);
    return false;
  }

 private:
  /// What the subschemas of one running check have returned.
  struct Frame {
    Check::Report report = Check::Report::Own;
    std::optional<Violation> cause = {};
    std::size_t matches = 0;

    [[nodiscard]] bool reportsCause() const {
      if (!cause || report == Check::Report::Own) return false;
      return report != Check::Report::Closest || (matches == 0 && cause->rank() > 0);
    }
  };

  void spend(std::size_t steps) {
    if (steps > steps_left_) throw TooComplex();
    steps_left_ -= steps;
  }

  std::optional<Violation> run(const Step& step, const Value& value, const std::string& string) {
    const auto& check = step.check;
    const bool is_compared = check.compares_containers && (value.isArray() || value.isObject());
    spend(check.steps + check.steps_per_block * (is_compared ? bytes_ : string.size()) / kBlockBytes);
    Frame frame{.report = check.report};
    auto* const outer = std::exchange(frame_, &frame);
    const bool valid = passes(step, value, string);
    frame_ = outer;
    if (valid) return std::nullopt;
    if (frame.reportsCause()) return std::move(frame.cause);
    return Violation{check.problem, check.problem.starts_with('/') ? 1U : 0U, check.report == Check::Report::Mismatch};
  }

  bool passes(const Step& step, const Value& value, const std::string& string) {
    switch (step.check.kind) {
      case Check::Kind::String: return !value.isString() || step.check.accepts_string(string);
      case Check::Kind::Number: return !value.isNumber() || step.check.accepts_number(value.getNumber());
      case Check::Kind::UniqueItems: return !value.isArray() || hasUniqueItems(value);
      case Check::Kind::IntegerType:
        if (value.isNumber() && std::trunc(value.getNumber()) == value.getNumber()) return true;
        break;
      case Check::Kind::Library: break;
    }
    return library_.validate(*step.parsed, value, nullptr);
  }

  bool hasUniqueItems(const Value& array) {
    std::vector<std::string> items;
    for (const Value item : array.getArray()) appendCanonical(item, items.emplace_back());
    std::ranges::sort(items);
    return std::ranges::adjacent_find(items) == items.end();
  }

  /// Appends text that is the same for two values exactly if they are equal. Objects are already sorted by key.
  void appendCanonical(const Value& value, std::string& out) {
    spend(2);
    if (value.isString()) {
      appendCanonicalString(value.getString(), out);
    } else if (value.isNumber()) {
      std::array<char, 32> digits{};
      const double number = value.getNumber() + 0.0;  // turns -0 into 0
      out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
    } else if (value.isArray()) {
      out += '[';
      for (const Value item : value.getArray()) appendCanonical(item, out);
    } else if (value.isObject()) {
      out += '{';
      for (const auto& member : value.getObject()) {
        appendCanonicalString(member.first, out);
        appendCanonical(member.second, out);
      }
    } else {
      out += value.isNull() ? "null" : (value.getBool() ? "true" : "false");
    }
    out += ';';
  }

  void appendCanonicalString(const std::string& string, std::string& out) {
    spend(string.size() / kBlockBytes);
    out.append("s").append(std::to_string(string.size())).append(":").append(string);
  }

  const Validator::Program& program_;
  const std::size_t bytes_;
  std::size_t steps_left_;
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
    const auto* value = dynamic_cast<const Value*>(&target);
    if (value == nullptr) {  // for propertyNames, valijson passes the name in an adapter of another type
      const Json name = target.asString();
      return current_evaluation->descend(index_, Value(name), name.get_ref<const std::string&>());
    }
    // The context is "<root>", followed by "[key]" if valijson has moved on to a field or an item.
    if (context.size() == 1) return current_evaluation->descend(index_, *value, std::nullopt);
    const std::string_view key = context.back();
    return current_evaluation->descend(index_, *value, key.substr(1, key.size() - 2));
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
  try {
    for (auto& checks : schema) {
      auto& steps = program->subschemas.emplace_back();
      for (auto& check : checks) {
        auto parsed = check.fragment ? std::make_unique<valijson::Schema>() : nullptr;
        if (parsed) parser.populateSchema(Value(*check.fragment), *parsed);
        program->steps += 1 + check.steps;
        steps.push_back({std::move(check), std::move(parsed)});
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
    if (auto violation = evaluation.evaluate(0, Value(document))) result = invalid(std::move(violation->text));
  } catch (const TooComplex&) {
    result = invalid(": too complex to validate; send less deeply nested data, or simplify the schema");
  }
  current_evaluation = nullptr;
  return result;
}

}  // namespace sse::schema
