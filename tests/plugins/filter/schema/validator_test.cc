#include "filter/schema/validator.h"

#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "filter/schema/schema_compiler.h"

using namespace sse;
using namespace sse::schema;

namespace {

/// Returns "" for valid data, the error for invalid data, and "schema" followed by the error for an invalid schema.
std::string validated(const std::string& schema, const std::string& data) {
  auto compiled = compileSchema(Json::parse(schema));
  if (!compiled) return "schema" + compiled.error().text;
  const auto validator = Validator::create(std::move(*compiled));
  REQUIRE(validator.ok());
  const auto document = parseStrictly(data, {.max_depth = 32});
  if (!document) return document.error().text;
  const auto valid = validator->validate(*document, data.size());
  return valid ? "" : valid.error().text;
}

std::string repeatedText(const std::string& part, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all += part;
  return all;
}

struct KeywordCase {
  std::string schema;
  std::string valid;
  std::string invalid;
  std::string error;
};

void checkKeywords(const std::vector<KeywordCase>& cases) {
  for (const auto& each : cases) {
    CAPTURE(each.schema);
    CHECK(validated(each.schema, each.valid) == "");
    CHECK(validated(each.schema, each.invalid) == each.error);
  }
}

}  // namespace

TEST_CASE("keywords for values are enforced, also where valijson alone is wrong") {
  checkKeywords({
      {R"({"type":["string","null"]})", "null", "1", ": expected type string or null"},
      {R"({"type":"integer"})", "1.0", "1.5", ": expected type integer"},
      {R"({"type":"integer"})", "123456789012345678901234567890", R"("1")", ": expected type integer"},
      {R"({"enum":["a",1]})", "1.0", R"("1")", R"(: expected one of ["a",1])"},
      {R"({"const":{"a":[1]}})", R"({"a":[1]})", R"({"a":[true]})", R"(: expected {"a":[1]})"},
      {R"({"maximum":10})", "10", "18446744073709551615", ": expected at most 10"},
      {R"({"exclusiveMinimum":0})", R"("-1")", "0", ": expected more than 0"},
      {R"({"multipleOf":2})", "-4", "2.5", ": expected a multiple of 2"},
      {R"({"multipleOf":0.01})", "19.99", "19.991", ": expected a multiple of 0.01"},
      {R"({"maxLength":2})", R"("\ud83d\ude00é")", R"("\u0000bc")", ": expected at most 2 characters"},
      {R"({"minLength":1})", "1", R"("")", ": expected at least 1 character"},
      {R"({"pattern":"^a+$"})", R"("aa")", R"("a\n")", ": expected a string that matches ^a+$"},
      {R"({"format":"date"})", R"("2028-02-29")", R"("2100-02-29")", ": expected a date such as 2030-01-31"},
      {R"({"format":"date-time"})", R"("2030-01-31T12:00:00.5+01:00")", R"("2030-04-31T12:00:00Z")",
       ": expected a time such as 2030-01-31T12:00:00Z"},
      {R"({"format":"uuid"})", R"("123e4567-e89b-12d3-a456-426614174000")", R"("123")", ": expected a UUID"},
      {R"({"uniqueItems":true})", R"([1,"1",[1],[[1]],true,{"a":1}])", R"([{"a":0,"b":1},{"b":1.0,"a":-0.0}])",
       ": expected unique items"},
  });
}

TEST_CASE("errors name the failing field") {
  const std::string tagged = R"({"oneOf":[{"properties":{"kind":{"const":"a"}}},
      {"properties":{"kind":{"const":"b"},"text":{"maxLength":1}}}]})";
  checkKeywords({
      {R"({"required":["a","b"]})", R"({"a":1,"b":1})", R"({"a":1})", "/b: this field is required"},
      {R"({"additionalProperties":false})", "{}", R"({"a/~\n":1})", "/a~1~0?: this field or item is not allowed"},
      {R"({"properties":{"a":{"items":{"required":["b"]}}}})", R"({"a":[]})", R"({"a":[{"b":1},{}]})",
       "/a/1/b: this field is required"},
      {R"({"prefixItems":[true],"items":false})", "[1]", "[1,2]", "/1: this field or item is not allowed"},
      {R"({"items":[{"type":"null"}]})", "[null,1]", "[1]", "/0: expected type null"},
      {R"({"propertyNames":{"maxLength":1}})", R"({"":1})", R"({"ab":1})", "/ab: expected at most 1 character"},
      {R"({"dependentRequired":{"a":["b"]}})", "{}", R"({"a":1})", "/b: this field is required with a"},
      {R"({"dependencies":{"a":{"required":["b"]}}})", "{}", R"({"a":1})", "/b: this field is required"},
      {R"({"contains":{"const":1}})", "[0,1]", "[0]", ": expected an item that matches the schema in contains"},
      {R"({"if":{"required":["a"]},"else":{"required":["b"]}})", R"({"a":1})", "{}", "/b: this field is required"},
      {R"({"anyOf":[{"type":"null"},{"maxLength":1}]})", "null", R"("ab")", ": expected at most 1 character"},
      {R"({"anyOf":[{"type":"null"},{"type":"array"}]})", "[]", "1",
       ": expected a value that matches one of the schemas in anyOf"},
      {tagged, R"({"kind":"b"})", R"({"kind":"b","text":"ab"})", "/text: expected at most 1 character"},
      {tagged, R"({"kind":"a"})", "{}", ": expected a value that matches exactly one of the schemas in oneOf"},
      {R"({"$ref":"#/$defs/a","maxItems":1,"$defs":{"a":{"items":{"$ref":"#"}}}})", "[[[]]]", "[[1,2]]",
       "/0: expected at most 1 item"},
  });
  const auto error = validated(R"({"additionalProperties":false})", "{\"a" + repeatedText("é", 5000) + "\":1}");
  CHECK(error == "/a" + repeatedText("é", 39) + "...: this field or item is not allowed");
}

TEST_CASE("a schema is rejected if any part of it would not be enforced") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"properties":{"a":{"maxlength":1}}})", "/properties/a/maxlength: this keyword is unknown"},
      {R"({"$defs":{"unused":{"unevaluatedProperties":false}}})", "/$defs/unused/unevaluatedProperties: "},
      {R"({"patternProperties":{"[":{}}})", "/patternProperties/[: expected a regular expression"},
      {R"({"format":1})", "/format: expected the name of a format"},
      {R"({"$schema":"http://json-schema.org/draft-03/schema#"})", "/$schema: expected draft-04"},
      {R"({"$dynamicRef":"#a"})", "/$dynamicRef: this keyword is unknown or not supported"},
      {R"({"$ref":"https://example.com/a.json"})", "/$ref: expected a reference within this schema"},
      {R"({"$ref":"#/$defs/missing"})", "/$ref: expected a reference to something that exists"},
      {R"({"$ref":"a","$defs":{"x":{"$id":"a"},"y":{"$id":"a","type":"null"}}})",
       "/$ref: expected an $id that only one"},
      {R"({"anyOf":[{"not":{"$ref":"#"}}]})", ": $ref forms a loop"},
      {R"({"exclusiveMinimum":true})", "/exclusiveMinimum: expected a number"},
      {R"({"maxItems":"1"})", "/maxItems: expected a whole number"},
      {R"({"required":true})", "/required: expected an array"},
      {R"({"type":"any"})", "/type: expected null, boolean"},
      {R"({"multipleOf":0})", "/multipleOf: expected a number greater than 0"},
      {R"({"pattern":"(a)\\1"})", "/pattern: expected a regular expression, got a backreference"},
      {R"({"pattern":"^\\pL{1,200000}$"})", "/pattern: the regular expression is too large"},
      {R"({"required":["a\u0000"]})", ": expected a schema without the character U+0000"},
  };
  for (const auto& [schema, expected] : cases) {
    const auto error = validated(schema, "1");
    CHECK_MESSAGE(error.starts_with("schema" + expected), error);
  }
  CHECK(validated(R"({"$schema":"https://json-schema.org/draft/2020-12/schema","title":"a","x-subschema":9})", "1") ==
        "");
}

TEST_CASE("parts of a schema that have no effect cause a warning") {
  const auto compiled = compileSchema(Json::parse(R"({"then":false,"additionalItems":false,"max_digits":3,
      "properties":{"a":{"format":"emial"},"b":{"format":"emial"},"c":{"format":"password"}}})"));
  REQUIRE(compiled.ok());
  const std::vector<std::string> expected = {
      "/max_digits: this Pydantic constraint is not checked",
      "/additionalItems: this keyword has no effect without an array in items",
      "/then: this keyword has no effect without if",
      R"(/properties/a/format: the format "emial" is not checked; use pattern to restrict the value)"};
  CHECK(compiled->warnings == expected);
}

TEST_CASE("the keywords and references of Pydantic, Zod, TypeBox and OpenAPI are enforced") {
  const std::string tree = R"({"$id":"T0","type":"array","items":{"$ref":"T0"}})";
  checkKeywords({
      {R"({"type":"integer","ge":1})", "1", "0", ": expected at least 1"},
      {R"({"minimum":0,"exclusiveMinimum":true,"example":1,"xml":{}})", "1", "0", ": expected more than 0"},
      {R"({"nullable":true,"allOf":[{"type":"string"}]})", "null", "1", ": expected type string"},
      {R"({"$ref":"#/components/schemas/a%20b","components":{"schemas":{"a b":{"maxItems":1.0}}}})", "[1]", "[1,2]",
       ": expected at most 1 item"},
      {R"({"items":[)" + tree + "," + tree + "]}", "[[],[[]]]", "[[],[1]]", "/1/0: expected type array"},
      {R"({"prefixItems":[{"const":0},{"const":1}],"items":{"const":2}})", "[0,1,2,2]", "[0,1,2,3]", "/3: expected 2"},
      {R"({"prefixItems":[],"items":false})", "[]", "[1]", "/0: this field or item is not allowed"},
      {R"({"patternProperties":{"^a":{"const":1}},"additionalProperties":false})", R"({"ab":1})", R"({"ab":2})",
       "/ab: expected 1"},
      {R"({"contains":{"const":1},"maxContains":2})", "[1,0,1]", "[1,1,1]",
       ": expected 1 to 2 items that match the schema in contains"},
      {R"({"format":"int32"})", "2147483647", "2147483648", ": expected a signed 32-bit integer"},
      {R"({"format":"email"})", R"("a.b+c@example.com")", R"("a..b@example.com")", ": expected an email address"},
      {R"({"format":"hostname"})", R"("example.com.")", R"("-a.com")", ": expected a host name"},
      {R"({"format":"time"})", R"("12:00:00")", R"("24:00:00")", ": expected a time of day such as 12:00:00Z"},
      {R"({"format":"duration"})", R"("-P1DT1.5S")", R"("P1DT")", ": expected a duration such as P1DT12H"},
      {R"({"format":"byte"})", R"("YQ==")", R"("YQ=")", ": expected Base64"},
      {R"({"format":"uuid4"})", R"("123e4567-e89b-42d3-a456-426614174000")",
       R"("123e4567-e89b-12d3-a456-426614174000")", ": expected a UUID of version 4"},
  });
}

TEST_CASE("rich text with a recursive union is accepted, whether or not a constant selects the branch") {
  for (const char* selector : {"const", "pattern"}) {
    Json schema;
    for (const char* type : {"doc", "heading", "quote", "list", "item", "paragraph", "text"}) {
      auto& fields = schema["oneOf"].emplace_back()["properties"];
      fields["content"]["items"]["$ref"] = "#";
      fields["type"][selector] = type;
    }
    const auto document = [](const std::string& last) {
      return repeatedText(R"({"type":"list","content":[{"type":"item","content":[)", 7) +
             repeatedText(R"({"type":"text"},)", 10'000) + last + repeatedText("]}]}", 7);
    };
    CHECK(validated(schema.dump(), document(R"({"type":"text"})")) == "");
    CHECK(validated(schema.dump(), document(R"({"type":"script"})"))
              .starts_with(repeatedText("/content/0", 13) + "/content/10000/type: expected"));
  }
}

TEST_CASE("long arrays of values from a large enum or union are accepted") {
  Json constants;
  Json literals;
  Json objects;
  for (int i = 0; i < 1000; ++i) {
    constants["items"]["enum"].push_back(i);
    literals["items"]["anyOf"].emplace_back()["const"] = i;
    auto& fields = objects["items"]["oneOf"].emplace_back()["properties"];
    fields["api"]["const"] = 1;
    fields["kind"]["const"] = i;
  }
  for (const auto& schema : {constants.dump(), literals.dump()}) {
    CHECK(validated(schema, "[" + repeatedText("999,", 1000) + "0]") == "");
    CHECK(validated(schema, "[999,1000]").starts_with("/1: expected"));
  }
  CHECK(validated(objects.dump(), "[" + repeatedText(R"({"kind":999},)", 1000) + R"({"kind":0}])") == "");
}

TEST_CASE("references that reach the same data in many ways do not take exponential time") {
  const std::string twice = R"({"allOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]})";
  CHECK(validated(twice, repeatedText("[", 32) + repeatedText("]", 32)) == "");
  const std::string failing = R"({"type":"array","items":{"$ref":"#"}})";
  CHECK(validated(R"({"oneOf":[)" + failing + "," + failing + "]}", repeatedText("[", 32) + "1" + repeatedText("]", 32))
            .starts_with(repeatedText("/0", 32) + ": expected"));
}

TEST_CASE("data that would take exponential time is rejected, also under not") {
  Json definitions = {{"40", true}};
  for (int i = 0; i < 40; ++i) {
    const Json next = {{"$ref", "#/$defs/" + std::to_string(i + 1)}};
    definitions[std::to_string(i)]["allOf"] = Json::array({next, next});
  }
  for (const std::string root : {R"("$ref":"#/$defs/0")", R"("not":{"$ref":"#/$defs/0"})"})
    CHECK(validated("{" + root + R"(,"$defs":)" + definitions.dump() + "}", "1").starts_with(": too complex"));
}

TEST_CASE("the nesting of data and of references is limited") {
  const std::string tree = R"({"anyOf":[{"type":"null"},{"items":{"$ref":"#"}}]})";
  CHECK(validated(tree, repeatedText("[", 32) + repeatedText("]", 32)) == "");
  CHECK(validated(tree, repeatedText("[", 100'000)).ends_with("/0: expected at most 32 levels of nesting"));
  Json chain = {{"$ref", "#/$defs/0"}};
  for (int i = 0; i < 2000; ++i) chain["$defs"][std::to_string(i)] = {{"$ref", "#/$defs/" + std::to_string(i + 1)}};
  chain["$defs"]["2000"] = true;
  CHECK(validated(chain.dump(), "1").starts_with(": too complex"));
}

TEST_CASE("large valid data stays within the step limit, and no keyword needs quadratic time for it") {
  std::string numbers = "[0";
  for (int i = 1; i < 30'000; ++i) numbers += "," + std::to_string(i);
  const std::string schema = R"({"uniqueItems":true,"items":{"type":"integer","minimum":0,"maximum":99999}})";
  CHECK(validated(schema, numbers + "]") == "");
  CHECK(validated(schema, numbers + ",7]") == ": expected unique items");
  CHECK(validated(R"({"items":{"type":"integer","minimum":0,"maximum":9,"enum":[0,1]}})",
                  "[0" + repeatedText(",0", 8000) + "]") == "");
  const auto letters = "\"" + std::string(160'000, 'a');
  CHECK(validated(R"({"pattern":"^(a+)+$"})", letters + "\"") == "");
  CHECK(validated(R"({"pattern":"^(a+)+$"})", letters + "!\"").starts_with(": expected a string that matches"));
}
