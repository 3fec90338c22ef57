#include "access/credentials.h"

#include <doctest/doctest.h>

using namespace sse;
using namespace sse::access;

namespace {

struct Given {
  std::string_view query;
  std::vector<http::Header> headers;
};

Result<Credentials> read(const Given& given) {
  http::Head head;
  head.query = given.query;
  for (const auto& header : given.headers) REQUIRE(head.add(header.name, header.value));
  return credentialsOf(head, "t");
}

/// The token that the plugins are shown, "blank" where one is there and empty.
std::string tokenOf(const Given& given) {
  const auto found = read(given);
  REQUIRE(found.ok());
  AuthRequest question;
  found->putInto(question, "t");
  CHECK((!question.blank || question.token.empty()));
  return question.blank ? "blank" : std::string(question.token);
}

}  // namespace

TEST_CASE("a token is found by header, query and cookie, wherever the cookie stands") {
  CHECK(tokenOf({}).empty());
  CHECK(tokenOf({"x=1&access_token=a%62", {}}) == "ab");
  CHECK(tokenOf({"access_token=q", {{"authorization", "Bearer h"}, {"Cookie", "t=c"}}}) == "h");
  CHECK(tokenOf({"", {{"Cookie", "a=1"}, {"cookie", "t=c"}}}) == "c");
  CHECK(tokenOf({"", {{"Cookie", "a=1; t=c"}, {"Cookie", "t=d"}}}) == "c");
  CHECK(tokenOf({"", {{"Cookie", ""}, {"Cookie", "t=c"}}}) == "c");
  CHECK(tokenOf({"", {{"Cookie", "a="}}}).empty());
}

TEST_CASE("a credential that is there and empty counts, and no other is looked at") {
  CHECK(tokenOf({"access_token=", {}}) == "blank");
  CHECK(tokenOf({"access_token", {{"Cookie", "t=c"}}}) == "blank");
  CHECK(tokenOf({"access_token=q", {{"Authorization", ""}}}) == "blank");
  CHECK(tokenOf({"", {{"Cookie", "t=; t=c"}}}) == "blank");
  CHECK(tokenOf({"", {{"Cookie", "t="}, {"Cookie", "t=c"}}}) == "blank");
  CHECK(tokenOf({"access_token=q", {{"Cookie", "t="}}}) == "q");
}

TEST_CASE("behind an Authorization that does not count, the token of query or cookie does") {
  const auto others = [](const Given& given) {
    const auto found = read(given);
    REQUIRE(found.ok());
    AuthRequest question;
    found->putInto(question, "t");
    CHECK(question.authorization == "Basic YTpi");
    CHECK(question.token.empty());
    found->passOverAuthorization(question, "t");
    CHECK(question.authorization.empty());
    return question.blank ? "blank" : std::string(question.token);
  };
  const http::Header basic{"Authorization", "Basic YTpi"};
  CHECK(others({"", {basic}}).empty());
  CHECK(others({"access_token=q", {basic, {"Cookie", "t=c"}}}) == "q");
  CHECK(others({"", {basic, {"Cookie", "t=c"}}}) == "c");
  CHECK(others({"access_token=", {basic, {"Cookie", "t=c"}}}) == "blank");
  CHECK(others({"", {basic, {"Cookie", "t="}}}) == "blank");
}

TEST_CASE("what a browser adds by itself is nothing that a page had to know") {
  const auto ambient = [](const Given& given) { return read(given)->ambient(); };
  CHECK(ambient({"", {{"Cookie", "t=c"}}}));
  for (const auto* own : {"Basic YTpi", "basic YTpi", "Digest username=\"a\"", "Negotiate TlRM", "NTLM TlRM"}) {
    CHECK(ambient({"", {{"Authorization", own}, {"Cookie", "t=c"}}}));
    CHECK_FALSE(ambient({"access_token=q", {{"Authorization", own}}}));
  }
  CHECK_FALSE(ambient({"", {{"Authorization", "Bearer x"}}}));
  CHECK_FALSE(ambient({"", {{"Authorization", "ApiKey x"}}}));
}

TEST_CASE("what cannot be told is an error that does not repeat it") {
  const Given wrong[] = {{"access_token=secret%zz", {}},
                         {"access_token=secret%2", {}},
                         {"%zz=1&access_token=secret", {}},
                         {"access_token=secret&access_token=secret", {}},
                         {"access_token=&access%5Ftoken=secret", {}},
                         {"", {{"Authorization", ""}, {"authorization", "Bearer secret"}}}};
  for (const auto& given : wrong) {
    const auto found = read(given);
    REQUIRE_FALSE(found.ok());
    CHECK(found.error().code == Code::InvalidArgument);
    CHECK(found.error().text.find("secret") == std::string::npos);
  }
}

TEST_CASE("credentials in a place where they are not read are found, and nothing else is") {
  const auto missed = [](std::string_view query, const char* authorization) {
    http::Head head;
    head.query = query;
    if (authorization != nullptr) REQUIRE(head.add("Authorization", authorization));
    return missedCredentials(head);
  };
  CHECK(missed("x=1&token=a.b.c", nullptr) == "\"token\" in the query is ignored; send the token as access_token");
  CHECK(missed("jwt=a", nullptr).find("\"jwt\"") == 0);
  for (const char* bare : {"a.b.c", "Bearer", "Bearer:x"}) CHECK(missed("", bare).find("Authorization: ") == 0);
  for (const char* whole : {"Bearer x", "Basic YTpi"}) CHECK(missed("", whole).empty());
  CHECK(missed("access_token=x&channel=token", nullptr).empty());
  CHECK(missed("", nullptr).empty());
}
