#include "filter/schema/schema_compiler.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "filter/schema/value_keywords.h"

namespace sse::schema {
namespace {

using Report = Check::Report;

/// The keywords that contain or refer to subschemas, or identify the schema.
constexpr std::array<std::string_view, 21> kStructuralKeywords = {"$schema",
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
                                                                  "dependentRequired"};

bool isSupportedDialect(const Json& value) {
  if (!value.is_string()) return false;
  std::string_view uri = value.get_ref<const std::string&>();
  if (uri.ends_with('#')) uri.remove_suffix(1);
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (uri.starts_with(scheme)) uri.remove_prefix(scheme.size());
  }
  return uri == "json-schema.org/draft-06/schema" || uri == "json-schema.org/draft-07/schema" ||
         uri == "json-schema.org/draft/2019-09/schema" || uri == "json-schema.org/draft/2020-12/schema";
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
/// methods record it and continue; `run` then returns the first error and discards what was compiled.
class SchemaCompiler {
 public:
  explicit SchemaCompiler(const Json& root) : root_(root) {}

  Result<CompiledSchema> run() {
    enqueue(root_, "");
    for (; current_ < sources_.size() && error_.empty(); ++current_) {
      compileCurrent();
      compiled_.push_back(std::exchange(checks_, {}));
    }
    if (error_.empty()) rejectEndlessRecursion();
    if (!error_.empty()) return invalid(error_);
    return std::move(compiled_);
  }

 private:
  struct Source {
    const Json* schema = nullptr;
    std::string location;
    std::vector<std::size_t> same_value = {};  ///< indexes of its subschemas with Scope::SameValue
  };
  /// Whether a subschema applies to the value of its parent, or to a part of it.
  enum class Scope : std::uint8_t { SameValue, Part };

  std::size_t enqueue(const Json& schema, std::string location) {
    const auto [entry, is_new] = indexes_.try_emplace(&schema, sources_.size());
    if (is_new) sources_.push_back({&schema, std::move(location)});
    return entry->second;
  }

  /// Queues `schema` for compilation, and returns the `{"x-subschema": N}` placeholder that refers to it. `path` is its
  /// location in the current subschema.
  Json subschema(const Json& schema, const std::string& path, Scope scope) {
    const auto index = enqueue(schema, sources_[current_].location + path);
    if (scope == Scope::SameValue) sources_[current_].same_value.push_back(index);
    return {{kSubschemaKeyword, index}};
  }

  /// Returns the placeholder for the subschema of `keyword`. A missing keyword allows anything. It still gets a
  /// subschema, so that each visited value counts toward the validator's work limit.
  Json subschemaAt(const std::string& keyword, Scope scope) {
    const auto* schema = find(keyword);
    return subschema(schema != nullptr ? *schema : anything_, "/" + keyword, scope);
  }

  Json subschemaList(const std::string& keyword, Scope scope) {
    const auto& schemas = *find(keyword);
    auto list = Json::array();
    if (!expect(schemas.is_array() && !schemas.empty(), keyword, "a non-empty array of schemas")) return list;
    for (const auto& schema : schemas)
      list.push_back(subschema(schema, "/" + keyword + "/" + std::to_string(list.size()), scope));
    return list;
  }

  Json subschemaMap(const std::string& keyword) {
    auto map = Json::object();
    for (const auto& [name, schema] : membersOf(keyword))
      map[name] = subschema(schema, "/" + keyword + pointerSegment(name), Scope::Part);
    return map;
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

  void fail(const std::string& problem) {
    if (error_.empty()) error_ = sources_[current_].location + problem;
  }

  bool expect(bool condition, const std::string& keyword, const std::string& expected) {
    if (!condition) fail("/" + keyword + unexpectedValue(expected, *find(keyword)).text);
    return condition;
  }

  void add(Json fragment, Report report, std::string problem = ": expected a value that matches the schema") {
    checks_.push_back(libraryCheck(std::move(fragment), std::move(problem), report));
  }

  void compileCurrent() {
    const auto& schema = *sources_[current_].schema;
    if (schema == false) return add(false, Report::Own, ": this field or item is not allowed");
    if (schema == true) return;
    if (!schema.is_object()) return fail(unexpectedValue("a schema, which is an object or a boolean", schema).text);
    // The type comes first, because its error is the clearest.
    if (const auto* type = find("type")) compileKeyword("type", *type);
    for (const auto& [keyword, value] : schema.items()) {
      if (keyword != "type" && std::ranges::find(kStructuralKeywords, keyword) == kStructuralKeywords.end())
        compileKeyword(keyword, value);
    }
    compileHeader();
    compileReference();
    compileObject();
    compileDependencies("dependencies");
    compileDependencies("dependentRequired");
    compileArray();
    compileCombinations();
  }

  void compileKeyword(const std::string& keyword, const Json& value) {
    if (const auto added = compileValueKeyword(keyword, value, checks_); !added)
      fail(pointerSegment(keyword) + added.error().text);
  }

  void compileHeader() {
    if (const auto* dialect = find("$schema"))
      expect(isSupportedDialect(*dialect), "$schema", "draft-06, draft-07, 2019-09 or 2020-12");
    if (find("$id") != nullptr && current_ > 0) fail("/$id: this keyword is supported only at the root; remove it");
    subschemaMap("$defs");
    subschemaMap("definitions");
  }

  void compileReference() {
    const auto* reference = find("$ref");
    if (reference == nullptr) return;
    const auto uri = reference->is_string() ? reference->get<std::string>() : std::string();
    if (!expect(uri == "#" || uri.starts_with("#/"), "$ref", "a reference within this schema, such as #/$defs/name"))
      return;
    try {
      const auto index = enqueue(root_.at(Json::json_pointer(uri.substr(1))), uri.substr(1));
      sources_[current_].same_value.push_back(index);
      add({{kSubschemaKeyword, index}}, Report::First);
    } catch (const Json::exception&) {
      expect(false, "$ref", "a reference to something that exists in this schema");
    }
  }

  void compileObject() {
    if (find("propertyNames") != nullptr)
      add({{"propertyNames", subschemaAt("propertyNames", Scope::Part)}}, Report::First);
    if (find("properties") == nullptr && find("additionalProperties") == nullptr) return;
    const auto properties = subschemaMap("properties");
    add({{"properties", properties}, {"additionalProperties", subschemaAt("additionalProperties", Scope::Part)}},
        Report::First);
    checks_.back().steps += properties.size() / 4;
  }

  void compileDependencies(const std::string& keyword) {
    const auto add_dependency = [&](const std::string& field, const Json& dependency, Report report,
                                    const std::string& problem) {
      add({{"dependencies", Json::object({{field, dependency}})}}, report, problem);
    };
    for (const auto& [field, dependency] : membersOf(keyword)) {
      if (!dependency.is_array() && keyword == "dependencies") {
        add_dependency(field, subschema(dependency, "/" + keyword + pointerSegment(field), Scope::SameValue),
                       Report::First, ": expected a value that matches the schema");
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
    if (!old_tuple && find("additionalItems") != nullptr)
      fail("/additionalItems: this keyword has no effect unless items is an array; remove it");
    if (old_tuple || find("prefixItems") != nullptr) {
      const auto leading = subschemaList(old_tuple ? "items" : "prefixItems", Scope::Part);
      add({{"items", leading}, {"additionalItems", subschemaAt(old_tuple ? "additionalItems" : "items", Scope::Part)}},
          Report::First);
    } else if (items != nullptr) {
      add({{"items", subschemaAt("items", Scope::Part)}}, Report::First);
    }
    if (find("contains") != nullptr) {
      add({{"contains", subschemaAt("contains", Scope::Part)}}, Report::Own,
          ": expected an item that matches the schema in contains");
    }
  }

  void compileCombinations() {
    if (find("allOf") != nullptr) add({{"allOf", subschemaList("allOf", Scope::SameValue)}}, Report::First);
    if (find("anyOf") != nullptr) {
      add({{"anyOf", subschemaList("anyOf", Scope::SameValue)}}, Report::Closest,
          ": expected a value that matches one of the schemas in anyOf");
    }
    if (find("oneOf") != nullptr) {
      add({{"oneOf", subschemaList("oneOf", Scope::SameValue)}}, Report::Closest,
          ": expected a value that matches exactly one of the schemas in oneOf");
    }
    if (find("not") != nullptr) {
      add({{"not", subschemaAt("not", Scope::SameValue)}}, Report::Own,
          ": expected a value that does not match the schema in not");
    }
    const bool has_branch = find("then") != nullptr || find("else") != nullptr;
    if (has_branch != (find("if") != nullptr)) return fail(": expected if together with then or else");
    if (!has_branch) return;
    auto conditional = Json::object();
    for (const char* keyword : {"if", "then", "else"}) conditional[keyword] = subschemaAt(keyword, Scope::SameValue);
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

  const Json& root_;
  const Json anything_ = Json::object();
  std::vector<Source> sources_;
  std::map<const Json*, std::size_t> indexes_;  ///< the index of each subschema in `sources_`
  std::size_t current_ = 0;
  std::vector<Check> checks_;  ///< the checks compiled so far for the current subschema
  CompiledSchema compiled_;
  std::string error_;
};

}  // namespace

Result<CompiledSchema> compileSchema(const Json& schema) {
  if (containsNul(schema)) return invalid(": expected a schema without the character U+0000");
  return SchemaCompiler(schema).run();
}

}  // namespace sse::schema
