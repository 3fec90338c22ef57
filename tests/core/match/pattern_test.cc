#include "match/pattern.h"

#include <doctest/doctest.h>

using namespace sse;
using namespace sse::match;

TEST_CASE("a URL pattern matches only names that start with its literal prefix") {
  struct Case {
    const char* pattern;
    const char* channel;
    bool fits;
  };
  for (const Case& each : {Case{"https://example.com/books/:id", "https://example.com/books/1", true},
                           {"https://example.com/books/:id", "https://example.com/books/1?page=2", true},
                           {"https://example.com/books/:id", "https://example.com/books/1/pages", false},
                           {"https://example.com/books/:id", "https://example.com/books/", false},
                           {"https://example.com/books/:id", "/books/1", false},
                           {"https://example.com/books/:id?", "https://example.com/books", true},
                           {"https://example.com/books/(\\d+)", "https://example.com/books/42", true},
                           {"https://example.com/books/(\\d+)", "https://example.com/books/x", false},
                           {"https://Example.com/a/*", "https://example.com/a/b/c", true},
                           {"https://:tenant.example.com/*", "https://a.example.com/x", true},
                           {"https://:tenant.example.com/*", "https://a.b.example.com/x", false},
                           {"/news/:region", "/news/eu", true},
                           {"/news/:region", "news/eu", false},
                           {"news/:region", "news/eu", true},
                           {"news/:region", "/news/eu", false},
                           {"news/:region", "news/eu/fr", false},
                           {"café/:id", "café/7", true},
                           {"{/:a}?/x", "/b/x", true},
                           {"chat\\::room", "chat:5", true},
                           {"news/eu", "news/eu", true},
                           {"*", "news", true}}) {
    CAPTURE(std::string(each.pattern));
    CAPTURE(std::string(each.channel));
    const auto pattern = Pattern::url(each.pattern);
    REQUIRE(pattern);
    CHECK(pattern->matches(each.channel) == each.fits);
    CHECK(Pattern::named(pattern->name()).matches(each.channel) == each.fits);
    CHECK(ChannelPattern::shown(pattern->name()) == each.pattern);
  }
}

TEST_CASE("a pattern requires permission on its literal prefix") {
  for (const auto& [pattern, beginning] : {std::pair{"https://example.com/books/:id", "https://example.com/books/"},
                                           {"https://example.com/books/:id?", "https://example.com/books"},
                                           {"https://example.com/books/:id(\\d+)*", "https://example.com/books"},
                                           {"http{s}?://example.com/:id", "http"},
                                           {"https://localhost:8080/:id", "https://localhost:8080/"},
                                           {"https://example.com/search?q=:text", "https://example.com/search?q="},
                                           {"news/*", "news/"},
                                           {"*", ""}}) {
    CAPTURE(pattern);
    CHECK(Pattern::url(pattern)->beginning() == beginning);
  }
  CHECK(Pattern::named(ChannelPattern::wildcard("news/*/eu")->name()).beginning() == "news/");
}

TEST_CASE("the error for an invalid URL pattern says what was expected") {
  CHECK(Pattern::url("/a/(\\d").error().text ==
        "\"/a/(\\d\": path: expected a regular expression such as (\\d+), got \"(\\d\"");
  CHECK(Pattern::url("(").error().code == Code::InvalidArgument);
  CHECK(Pattern::url("/:id/:id").error().text == "\"/:id/:id\": path: expected unique variable names, got :id twice");
  CHECK(Pattern::url("/{a{b}}").error().code == Code::InvalidArgument);
  CHECK(Pattern::url("/(?=a)").error().code == Code::InvalidArgument);
  CHECK(Pattern::url("/(a(?=b))").error().code == Code::Unsupported);
  CHECK(Pattern::url("/((?:a{900}){900})").error().code == Code::Unsupported);
  CHECK(Pattern::url(std::string(2049, 'a')).error().code == Code::InvalidArgument);
}

TEST_CASE("a pattern cannot cause catastrophic backtracking") {
  const auto pattern = Pattern::url("/((?:a+)+b)");
  REQUIRE(pattern);
  CHECK(!pattern->matches("/" + std::string(250, 'a')));
}
