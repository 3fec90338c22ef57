#include "sse/channel_pattern.h"

#include <doctest/doctest.h>

#include "sse/rights.h"

using namespace sse;

namespace {

struct Case {
  const char* pattern;
  const char* channel;
  bool fits;
};

void check(Result<ChannelPattern> (*make)(std::string_view), const Case& each) {
  CAPTURE(each.pattern);
  CAPTURE(each.channel);
  const auto pattern = make(each.pattern);
  REQUIRE(pattern);
  CHECK(pattern->matches(each.channel) == each.fits);
  CHECK(ChannelPattern::named(pattern->name()).matches(each.channel) == each.fits);
  CHECK(ChannelPattern::shown(pattern->name()) == each.pattern);
}

}  // namespace

TEST_CASE("a star matches zero or more characters") {
  for (const Case& each : {Case{"*", "news", true},
                           {"news/*", "news/eu", true},
                           {"news/*", "news/", true},
                           {"news/*", "news", false},
                           {"news/*", "old/news/eu", false},
                           {"*/eu", "news/eu", true},
                           {"*/eu", "news/eu/x", false},
                           {"news/*/eu", "news/a/b/eu", true},
                           {"news/*/eu", "news/eu", false},
                           {"a*a", "a", false},
                           {"a*a", "aa", true},
                           {"*b*b*", "abxb", true},
                           {"*b*b*", "ab", false},
                           {"a*bc", "abcbc", true},
                           {"news/*", "news/*", true}}) {
    check(ChannelPattern::wildcard, each);
  }
}

TEST_CASE("a variable of a URI Template matches one value") {
  for (const Case& each : {Case{"https://example.com/books/{id}", "https://example.com/books/1", true},
                           {"https://example.com/books/{id}", "https://example.com/books/a%20b", true},
                           {"https://example.com/books/{id}", "https://example.com/books/1,2", true},
                           {"https://example.com/books/{id}", "https://example.com/books/1/pages", false},
                           {"/users/{id}/{what}", "/users/7/orders", true},
                           {"/users/{id}/{what}", "/users/7", false},
                           {"{all}", "news", true}}) {
    check(ChannelPattern::uriTemplate, each);
  }
}

TEST_CASE("the error for an invalid pattern says what was expected") {
  CHECK(ChannelPattern::wildcard("news").error().text ==
        "expected a pattern containing *, such as news/*; got \"news\"");
  CHECK(ChannelPattern::uriTemplate("news").error().code == Code::InvalidArgument);
  for (const char* form : {"{+path}", "{?q}", "{a,b}", "{", "{}", "a{b"}) {
    CAPTURE(form);
    CHECK(ChannelPattern::uriTemplate(form).error().code == Code::Unsupported);
  }
  CHECK(ChannelPattern::wildcard(std::string(2049, '*')).error().code == Code::InvalidArgument);
}

TEST_CASE("a permission must cover all channels with the pattern's prefix") {
  const auto all = [](const std::string& beginning) { return std::string(kEveryChannel) + beginning; };
  CHECK(matchesPattern("news/*", all("news/"), ""));
  CHECK(matchesPattern("news/*", all("news/eu"), ""));
  CHECK(matchesPattern("*", all(""), ""));
  CHECK_FALSE(matchesPattern("news/*", all("new"), ""));
  CHECK_FALSE(matchesPattern("news/", all("news/"), ""));
  CHECK(matchesPattern("users/{sub}/*", all("users/eve/"), "eve"));
  // An identity that looks like a pattern is none.
  CHECK_FALSE(matchesPattern("users/{sub}", all("users/"), "*"));
  CHECK_FALSE(matchesPattern("users/{sub}", all("users/*"), "*"));
}
