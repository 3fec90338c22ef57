// Runs json-schema-org/JSON-Schema-Test-Suite. The exceptions are those that the plugin's README lists.
#include <algorithm>
#include <array>
#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "filter/schema/schema_compiler.h"
#include "filter/schema/validator.h"
#include "support/folders.h"

namespace sse::schema {
namespace {

bool isDocumentedLoadError(const std::string& error) {
  constexpr std::array kCauses = {"/unevaluated", "/$dynamic", "/$schema: ", "$ref: expected a reference within this"};
  return std::ranges::any_of(kCauses, [&](const char* cause) { return error.find(cause) != std::string::npos; });
}

bool isDocumentedDifference(const std::string& group, const std::string& test) {
  return test.ends_with("is only an annotation by default") || test == "ref valid, maxItems ignored" ||
         group == "$ref prevents a sibling $id from changing the base uri";
}

/// Returns the number of tests that got the official verdict.
int runSuiteFile(const std::filesystem::path& file) {
  int right = 0;
  for (const auto& group : Json::parse(std::ifstream(file))) {
    const auto group_name = group.at("description").get<std::string>();
    INFO(file.string(), ": ", group_name);
    auto compiled = compileSchema(group.at("schema"));
    if (!compiled) {
      CHECK_MESSAGE(isDocumentedLoadError(compiled.error().text), compiled.error().text);
      continue;
    }
    const auto validator = Validator::create(std::move(*compiled));
    REQUIRE(validator.ok());
    for (const auto& test : group.at("tests")) {
      const auto name = test.at("description").get<std::string>();
      const auto data = test.at("data").dump();
      const auto document = parseStrictly(data, {.max_depth = 32});
      REQUIRE(document.ok());
      if (validator->validate(*document, data.size()).ok() == test.at("valid").get<bool>()) {
        ++right;
      } else {
        CHECK_MESSAGE(isDocumentedDifference(group_name, name), name);
      }
    }
  }
  return right;
}

int runRequiredTests(const std::string& draft) {
  int right = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folders::vectors() + "/json-schema/" + draft)) {
    if (entry.is_regular_file()) right += runSuiteFile(entry.path());
  }
  return right;
}

}  // namespace

TEST_CASE("the official JSON Schema tests pass" * doctest::skip(folders::vectors().empty()) *
          doctest::description("SSE_VECTORS is not set")) {
  CHECK(runRequiredTests("draft7") >= 897);
  CHECK(runRequiredTests("draft2020-12") >= 1000);
  for (const char* format : {"date", "email", "ipv4", "ipv6", "json-pointer", "uri", "uri-reference", "uuid"})
    CHECK(runSuiteFile(folders::vectors() + "/json-schema/draft2020-12/optional/format/" + format + ".json") > 0);
}

}  // namespace sse::schema
