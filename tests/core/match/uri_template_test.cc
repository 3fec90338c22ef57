#include <doctest/doctest.h>
#include <fstream>

#include <nlohmann/json.hpp>

#include "match/pattern.h"
#include "support/folders.h"

using sse::match::Pattern;
using Json = nlohmann::json;

TEST_CASE("a URI Template matches the URIs that it expands to") {
  struct Case {
    const char* text;
    const char* channel;
    bool fits;
  };
  for (const Case& each : {Case{"/users/7/{?topic}", "/users/7/?topic=https%3A%2F%2Fexample.com%2Fbooks%2F1", true},
                           {"/users/7/{?topic}", "/users/7/", true},
                           {"/users/7/{?topic}", "/users/7/?topic=/books/1", false},
                           {"/users/7/{?topic}", "/users/8/?topic=1", false},
                           {"/users/7/{?topic}", "/users/7/?topic=1&more=2", false},
                           {"/users/7/{?topic,more}", "/users/7/?topic=1&more=2", true},
                           {"{scheme}://{+host}/users/{id}", "https://example.com/users/7", true},
                           {"{scheme}://{+host}/users/{id}", "https://example.com/a/users/7", true},
                           {"{scheme}://{+host}/users/{id}", "https://example.com/users/7/orders", false},
                           {"/subscriptions{/topic}{/subscriber}", "/subscriptions/https%3A%2F%2Fa/urn%3A1", true},
                           {"/subscriptions{/topic}{/subscriber}", "/subscriptions/news", true},
                           {"/subscriptions{/topic}{/subscriber}", "/subscriptions/a/b/c", false},
                           {"/files{/path*}", "/files/a/b/c", true},
                           {"/files{/path*}", "/filesystem", false},
                           {"/map/{x,y}", "/map/1,2", true},
                           {"/page{#part:3}", "/page#top", true},
                           {"{.kind}", ".html", true}}) {
    CAPTURE(std::string(each.text));
    CAPTURE(std::string(each.channel));
    const auto pattern = Pattern::uriTemplate(each.text);
    REQUIRE(pattern);
    CHECK(pattern->matches(each.channel) == each.fits);
    CHECK(Pattern::named(pattern->name()).matches(each.channel) == each.fits);
  }
}

TEST_CASE("an invalid URI Template is rejected") {
  for (const char* text :
       {"news", "{", "{}", "a{b", "{ a}", "{a..b}", "{=a}", "{a:0}", "{a:12345}", "{a*b}", "}{?a}"}) {
    CAPTURE(std::string(text));
    CHECK(Pattern::uriTemplate(text).error().code == sse::Code::InvalidArgument);
  }
}

TEST_CASE("a URI Template matches all expansions of the public test data" *
          doctest::skip(sse::folders::vectors().empty()) * doctest::description("SSE_VECTORS is not set")) {
  const auto folder = sse::folders::vectors();
  int fitting = 0;
  for (const auto* name : {"spec-examples-by-section", "extended-tests"}) {
    std::ifstream file(folder + "/patterns/uritemplate-" + name + ".json");
    REQUIRE(file);
    for (const auto& section : Json::parse(file)) {
      for (const auto& each : section["testcases"]) {
        const auto text = each[0].get<std::string>();
        const auto pattern = Pattern::uriTemplate(text);
        // Fixed text is compared as it is, and not with its percent escapes.
        if (each[1] == false || text.find('{') == std::string::npos || text.starts_with("café")) continue;
        CAPTURE(text);
        REQUIRE(pattern);
        for (const auto& expansion : each[1].is_array() ? each[1] : Json::array({each[1]})) {
          CAPTURE(expansion.dump());
          CHECK(pattern->matches(expansion.get<std::string>()));
          ++fitting;
        }
      }
    }
  }
  CHECK(fitting > 200);
  std::ifstream file(folder + "/patterns/uritemplate-negative-tests.json");
  for (const auto& section : Json::parse(file)) {
    for (const auto& each : section["testcases"]) {
      CAPTURE(each.dump());
      // Wrong only for the values that the variable has there.
      if (each[0] == "{keys:1}" || each[0] == "{+keys:1}") continue;
      CHECK(!Pattern::uriTemplate(each[0].get<std::string>()));
    }
  }
}
