#include "filter/schema/union_index.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

namespace sse::schema {
namespace {

/// Returns a test that the subschema applies to every value, directly or through a few references, or null.
template <typename Test>
const Test* findTest(const std::vector<Subschema>& subschemas, std::size_t index, int references_left = 8) {
  if (subschemas[index].nullable) return nullptr;
  const ReferenceTest* reference = nullptr;
  for (const auto& check : subschemas[index].checks) {
    if (const auto* test = std::get_if<Test>(&check.test)) return test;
    if (reference == nullptr) reference = std::get_if<ReferenceTest>(&check.test);
  }
  if (reference == nullptr || references_left == 0) return nullptr;
  return findTest<Test>(subschemas, reference->target, references_left - 1);
}

/// Returns the constants that a branch allows for each of its fields, and for the value itself.
std::map<std::optional<std::string>, const EnumTest*> tagsOf(const std::vector<Subschema>& subschemas,
                                                             std::size_t branch) {
  std::map<std::optional<std::string>, const EnumTest*> tags;
  if (const auto* constants = findTest<EnumTest>(subschemas, branch)) tags[std::nullopt] = constants;
  if (const auto* fields = findTest<FieldsTest>(subschemas, branch)) {
    for (const auto& [name, index] : fields->named) {
      if (const auto* constants = findTest<EnumTest>(subschemas, index)) tags[name] = constants;
    }
  }
  return tags;
}

void indexUnion(const std::vector<Subschema>& subschemas, UnionTest& test) {
  // The best field is the one in which the most branches differ. A shared constant, such as a version, is useless.
  std::map<std::optional<std::string>, std::set<std::string>> distinct;
  for (const auto branch : test.branches) {
    for (const auto& [field, constants] : tagsOf(subschemas, branch)) {
      if (!constants->values.empty()) distinct[field].insert(*constants->values.begin());
    }
  }
  const auto best = std::ranges::max_element(distinct, {}, [](const auto& entry) { return entry.second.size(); });
  if (best == distinct.end() || best->second.size() < 2) return;
  test.tag_field = best->first;
  for (const auto branch : test.branches) {
    const auto* constants = tagsOf(subschemas, branch)[test.tag_field];
    if (constants == nullptr) {
      test.untagged.push_back(branch);
      continue;
    }
    for (const auto& tag : constants->values) test.tagged[tag].push_back(branch);
    test.longest_tag = std::max(test.longest_tag, constants->longest);
  }
}

}  // namespace

void indexUnions(std::vector<Subschema>& subschemas) {
  for (auto& subschema : subschemas) {
    for (auto& check : subschema.checks) {
      if (auto* test = std::get_if<UnionTest>(&check.test)) indexUnion(subschemas, *test);
    }
  }
}

}  // namespace sse::schema
