#include "filter/schema/schema_compiler.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "filter/schema/formats.h"
#include "filter/schema/references.h"
#include "filter/schema/regex.h"
#include "filter/schema/union_index.h"
#include "filter/schema/value_keywords.h"

namespace sse::schema {
namespace {

using Report = Check::Report;

/// The keywords that SchemaCompiler handles itself. Most contain or refer to subschemas.
constexpr std::array<std::string_view, 29> kStructuralKeywords = {
    "$schema",
    "$id",
    "$ref",
    "$defs",
    "definitions",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "if",
    "then",
    "else",
    "items",
    "prefixItems",
    "additionalItems",
    "contains",
    "properties",
    "additionalProperties",
    "propertyNames",
    "dependencies",
    "dependentRequired",
    "dependentSchemas",
    "patternProperties",
    "minContains",
    "maxContains",
    "$anchor",
    "components",
    "nullable",
    "format",
};

/// Pydantic writes a constraint under its Python name if the field is a union or has a validator. Each is listed with
/// the equivalent keyword, if there is one.
constexpr std::array<std::pair<std::string_view, const char*>, 7> kPydanticKeywords = {{
    {"ge", "minimum"},
    {"gt", "exclusiveMinimum"},
    {"le", "maximum"},
    {"lt", "exclusiveMaximum"},
    {"multiple_of", "multipleOf"},
    {"max_digits", nullptr},
    {"decimal_places", nullptr},
}};

bool isSupportedDialect(const Json& value) {
  if (!value.is_string()) return false;
  std::string_view uri = value.get_ref<const std::string&>();
  if (uri.ends_with('#')) uri.remove_suffix(1);
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (uri.starts_with(scheme)) uri.remove_prefix(scheme.size());
  }
  return uri == "json-schema.org/schema" || uri.starts_with("spec.openapis.org/oas/") ||
         uri == "json-schema.org/draft-04/schema" || uri == "json-schema.org/draft-06/schema" ||
         uri == "json-schema.org/draft-07/schema" || uri == "json-schema.org/draft/2019-09/schema" ||
         uri == "json-schema.org/draft/2020-12/schema";
}

/// Detects U+0000 in any key or string. valijson stores the names in a schema as C strings, so it would truncate them.
bool containsNul(const Json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>().find('\0') != std::string::npos;
  if (value.is_array()) return std::any_of(value.begin(), value.end(), containsNul);
  if (!value.is_object()) return false;
  return std::ranges::any_of(value.get_ref<const Json::object_t&>(), [](const auto& member) {
    return member.first.find('\0') != std::string::npos || containsNul(member.second);
  });
}

/// Compiles one schema. Subschemas wait in a queue, so a long chain of references needs no recursion. After an error,
/// methods record it and continue; `run` then returns all errors and discards what was compiled.
class SchemaCompiler {
 public:
  explicit SchemaCompiler(const Json& root) : references_(root) { enqueue(root); }

  Result<CompiledSchema> run() {
    for (; current_ < sources_.size(); ++current_) {
      compiled_.subschemas.emplace_back();
      compileCurrent();
    }
    rejectEndlessRecursion();
    if (!errors_.empty()) return invalid(errors_);
    indexUnions(compiled_.subschemas);
    return std::move(compiled_);
  }

 private:
  struct Source {
    const Json* schema = nullptr;
    std::vector<std::size_t> same_value = {};  ///< indexes of its subschemas with Scope::SameValue
  };
  /// Whether a subschema applies to the value of its parent, or to a part of it.
  enum class Scope : std::uint8_t { SameValue, Part };

  /// Queues `schema` for compilation, and returns its index.
  std::size_t enqueue(const Json& schema, Scope scope = Scope::Part) {
    const auto [entry, is_new] = indexes_.try_emplace(&schema, sources_.size());
    if (is_new) sources_.push_back({&schema});
    if (scope == Scope::SameValue) sources_[current_].same_value.push_back(entry->second);
    return entry->second;
  }

  /// Queues the subschema of `keyword`. A missing keyword allows anything. It still gets a subschema, so that each
  /// visited value counts toward the validator's work limit.
  std::size_t subschemaAt(const std::string& keyword, Scope scope) {
    const auto* schema = find(keyword);
    return enqueue(schema != nullptr ? *schema : anything_, scope);
  }

  std::vector<std::size_t> subschemaList(const std::string& keyword, Scope scope) {
    const auto* schemas = find(keyword);
    std::vector<std::size_t> list;
    if (schemas == nullptr || !expect(schemas->is_array(), keyword, "an array of schemas")) return list;
    for (const auto& schema : *schemas) list.push_back(enqueue(schema, scope));
    return list;
  }

  std::map<std::string, std::size_t> subschemaMap(const std::string& keyword) {
    std::map<std::string, std::size_t> map;
    for (const auto& [name, schema] : membersOf(keyword)) map[name] = enqueue(schema);
    return map;
  }

  static Json placeholder(std::size_t index) { return {{kSubschemaKeyword, index}}; }

  static Json placeholders(const std::vector<std::size_t>& indexes) {
    auto list = Json::array();
    for (const auto index : indexes) list.push_back(placeholder(index));
    return list;
  }

  [[nodiscard]] const Json* find(const std::string& keyword) const {
    const auto& schema = *sources_[current_].schema;
    const auto found = schema.find(keyword);
    return found == schema.end() ? nullptr : &*found;
  }

  const Json::object_t& membersOf(const std::string& keyword) {
    const auto* value = find(keyword);
    const bool usable = value != nullptr && expect(value->is_object(), keyword, "an object");
    return (usable ? *value : anything_).get_ref<const Json::object_t&>();
  }

  std::optional<std::size_t> countAt(const std::string& keyword) {
    if (find(keyword) == nullptr) return std::nullopt;
    const auto count = readCount(*find(keyword));
    if (count) return *count;
    fail("/" + keyword + count.error().text);
    return std::nullopt;
  }

  [[nodiscard]] std::string location() const { return references_.locationOf(*sources_[current_].schema); }
  void fail(const std::string& problem) { appendProblems(errors_, location(), problem); }
  void warn(const std::string& problem) { compiled_.warnings.push_back(location() + problem); }
  std::vector<Check>& checks() { return compiled_.subschemas.back().checks; }

  void warnIfPresent(const std::string& keyword, const std::string& missing) {
    if (find(keyword) != nullptr) warn("/" + keyword + ": this keyword has no effect without " + missing);
  }

  bool expect(bool condition, const std::string& keyword, const std::string& expected) {
    if (!condition) fail("/" + keyword + unexpectedValue(expected, *find(keyword)).text);
    return condition;
  }

  void add(Json fragment, Report report, std::string problem = ": expected a value that matches the schema") {
    checks().push_back(libraryCheck(std::move(fragment), std::move(problem), report));
  }

  void compileCurrent() {
    const auto& schema = *sources_[current_].schema;
    if (schema == false) return add(false, Report::Own, ": this field or item is not allowed");
    if (schema == true) return;
    if (!schema.is_object()) return fail(unexpectedValue("a schema, which is an object or a boolean", schema).text);
    // The type comes first, because its error is the clearest.
    if (find("type") != nullptr) compileKeyword("type");
    for (const auto& [keyword, value] : schema.items()) {
      if (keyword == "format") compileFormatKeyword(value);
      if (keyword != "type" && std::ranges::find(kStructuralKeywords, keyword) == kStructuralKeywords.end())
        compileKeyword(keyword);
    }
    compileHeader();
    compileReference();
    compileObject();
    compileDependencies("dependencies");
    compileDependencies("dependentRequired");
    compileDependencies("dependentSchemas");
    compileArray();
    compileContains();
    compileCombinations();
    compileConditional();
    for (const auto& check : checks()) {
      const auto* test = std::get_if<LibraryTest>(&check.test);
      if (test != nullptr && containsNul(*test->fragment))
        return fail(": expected a schema without the character U+0000 in the names of required fields");
    }
  }

  void compileKeyword(const std::string& keyword) {
    const auto report = [&](const Result<void>& added) {
      if (!added) fail(pointerSegment(keyword) + added.error().text);
    };
    for (const auto& [name, equivalent] : kPydanticKeywords) {
      if (keyword != name) continue;
      if (equivalent == nullptr || !find(keyword)->is_number())
        return warn("/" + keyword + ": this Pydantic constraint is not checked");
      return report(compileValueKeyword(Json::object({{equivalent, *find(keyword)}}), equivalent, checks()));
    }
    report(compileValueKeyword(*sources_[current_].schema, keyword, checks()));
  }

  void compileFormatKeyword(const Json& value) {
    if (!expect(value.is_string(), "format", "the name of a format")) return;
    const auto& name = value.get_ref<const std::string&>();
    if (compileFormat(name, checks())) return;
    const auto problem =
        "/format: the format " + abbreviated(value.dump()) + " is not checked" +
        (find("pattern") != nullptr ? ", but the pattern next to it is" : "; use pattern to restrict the value");
    if (format_warnings_.insert(problem).second) warn(problem);
  }

  void compileHeader() {
    if (const auto* dialect = find("$schema"))
      expect(isSupportedDialect(*dialect), "$schema", "draft-04, draft-06, draft-07, 2019-09 or 2020-12");
    if (const auto* nullable = find("nullable")) {
      expect(nullable->is_boolean(), "nullable", "true or false");
      compiled_.subschemas.back().nullable = *nullable == true;
    }
    // OpenAPI's components are compiled only if a reference leads to them.
    if (const auto* components = find("components"))
      expect(components->contains("schemas"), "components", "OpenAPI components with schemas");
    subschemaMap("$defs");
    subschemaMap("definitions");
  }

  void compileReference() {
    const auto* reference = find("$ref");
    if (reference == nullptr) return;
    const auto target = references_.resolve(*sources_[current_].schema, *reference);
    if (!target) return fail("/$ref" + target.error().text);
    checks().push_back({ReferenceTest{enqueue(**target, Scope::SameValue)}, Report::First});
  }

  void compileObject() {
    if (find("propertyNames") != nullptr)
      add({{"propertyNames", placeholder(subschemaAt("propertyNames", Scope::Part))}}, Report::First);
    FieldsTest test;
    test.named = subschemaMap("properties");
    for (const auto& [pattern, index] : subschemaMap("patternProperties")) {
      if (auto regex = compileRegex(pattern)) {
        test.patterns.emplace_back(std::move(*regex), index);
      } else {
        fail("/patternProperties" + pointerSegment(pattern) + regex.error().text);
      }
    }
    if (test.named.empty() && test.patterns.empty() && find("additionalProperties") == nullptr) return;
    test.additional = subschemaAt("additionalProperties", Scope::Part);
    checks().push_back({std::move(test), Report::First});
  }

  void compileDependencies(const std::string& keyword) {
    const auto add_dependency = [&](const std::string& field, const Json& dependency, Report report,
                                    const std::string& problem) {
      add({{"dependencies", Json::object({{field, dependency}})}}, report, problem);
    };
    for (const auto& [field, dependency] : membersOf(keyword)) {
      if (keyword == "dependentSchemas" || (keyword == "dependencies" && !dependency.is_array())) {
        add_dependency(field, placeholder(enqueue(dependency, Scope::SameValue)), Report::First,
                       ": expected a value that matches the schema");
        continue;
      }
      if (!expect(dependency.is_array(), keyword, "arrays of field names")) return;
      for (const auto& name : dependency) {
        if (!expect(name.is_string(), keyword, "arrays of field names")) return;
        add_dependency(field, Json::array({name}), Report::Own,
                       pointerSegment(name.get<std::string>()) + ": this field is required with " + abbreviated(field));
      }
    }
  }

  /// Version 2020-12 renamed the array form of `items` to `prefixItems`, and `additionalItems` to `items`.
  void compileArray() {
    const auto* items = find("items");
    const bool old_tuple = items != nullptr && items->is_array() && find("prefixItems") == nullptr;
    if (!old_tuple) warnIfPresent("additionalItems", "an array in items");
    if (items == nullptr && find("prefixItems") == nullptr) return;
    const auto leading = subschemaList(old_tuple ? "items" : "prefixItems", Scope::Part);
    const auto others = placeholder(subschemaAt(old_tuple ? "additionalItems" : "items", Scope::Part));
    if (leading.empty()) return add({{"items", others}}, Report::First);
    add({{"items", placeholders(leading)}, {"additionalItems", others}}, Report::First);
  }

  void compileContains() {
    if (find("contains") == nullptr) {
      for (const char* keyword : {"minContains", "maxContains"}) warnIfPresent(keyword, "contains");
      return;
    }
    const ContainsTest test{subschemaAt("contains", Scope::Part), countAt("minContains").value_or(1),
                            countAt("maxContains")};
    const auto count = std::to_string(test.min) + (test.max ? " to " + std::to_string(*test.max) : " or more");
    const auto expected = test.min == 1 && !test.max ? "an item that matches" : count + " items that match";
    checks().push_back({test, Report::Own, ": expected " + expected + " the schema in contains"});
  }

  void compileCombinations() {
    if (find("allOf") != nullptr && expect(!find("allOf")->empty(), "allOf", "a non-empty array of schemas"))
      add({{"allOf", placeholders(subschemaList("allOf", Scope::SameValue))}}, Report::First);
    if (find("anyOf") != nullptr) {
      checks().push_back({UnionTest{.branches = subschemaList("anyOf", Scope::SameValue)}, Report::Closest,
                          ": expected a value that matches one of the schemas in anyOf"});
    }
    if (find("oneOf") != nullptr) {
      checks().push_back({UnionTest{.branches = subschemaList("oneOf", Scope::SameValue), .exactly_one = true},
                          Report::Closest, ": expected a value that matches exactly one of the schemas in oneOf"});
    }
    if (find("not") != nullptr) {
      add({{"not", placeholder(subschemaAt("not", Scope::SameValue))}}, Report::Own,
          ": expected a value that does not match the schema in not");
    }
  }

  void compileConditional() {
    if (find("if") == nullptr) {
      for (const char* keyword : {"then", "else"}) warnIfPresent(keyword, "if");
      return;
    }
    if (find("then") == nullptr && find("else") == nullptr) return warnIfPresent("if", "then or else");
    auto conditional = Json::object();
    for (const char* keyword : {"if", "then", "else"})
      conditional[keyword] = placeholder(subschemaAt(keyword, Scope::SameValue));
    add(std::move(conditional), Report::Last);
  }

  /// Rejects subschemas that apply each other to the same value in a cycle. It sorts them topologically: any subschema
  /// that cannot be sorted is on a cycle, or leads to one.
  void rejectEndlessRecursion() {
    std::vector<std::vector<std::size_t>> users(sources_.size());
    std::vector<std::size_t> pending(sources_.size());
    std::vector<std::size_t> finite;
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      for (const auto used : sources_[i].same_value) users[used].push_back(i);
      pending[i] = sources_[i].same_value.size();
      if (pending[i] == 0) finite.push_back(i);
    }
    for (std::size_t i = 0; i < finite.size(); ++i) {
      for (const auto user : users[finite[i]]) {
        if (--pending[user] == 0) finite.push_back(user);
      }
    }
    for (current_ = 0; current_ < sources_.size(); ++current_) {
      if (pending[current_] > 0) return fail(": $ref forms a loop that never descends into a field or an item");
    }
  }

  const References references_;
  const Json anything_ = Json::object();
  std::vector<Source> sources_;
  std::map<const Json*, std::size_t> indexes_;  ///< the index of each subschema in `sources_`
  std::size_t current_ = 0;
  CompiledSchema compiled_;
  std::set<std::string> format_warnings_;  ///< each is reported only at its first location
  std::string errors_;
};

}  // namespace

Result<CompiledSchema> compileSchema(const Json& schema) { return SchemaCompiler(schema).run(); }

}  // namespace sse::schema
