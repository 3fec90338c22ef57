#include "auth/jwt/deny_list.h"

#include <algorithm>
#include <doctest/doctest.h>

#include "auth/jwt/deny_file.h"
#include "plugins/auth/jwt/temporary_file.h"
#include "sse/unix_time.h"

using namespace sse;
using jwt::DenyFile;
using jwt::DenyList;

namespace {

const jwt::Time kDenyNow = fromUnixTime(1'800'000'000);

DenyList denyListOf(std::string_view text) {
  auto list = DenyList::parse(text);
  REQUIRE_MESSAGE(list.ok(), list.error().text);
  return std::move(*list);
}

jwt::Grant grantOfUser(const std::string& identity, std::optional<double> issued = std::nullopt) {
  jwt::Grant grant;
  grant.identity = identity;
  grant.credential = jwt::credentialOf(identity);
  if (issued) grant.issued = fromUnixTime(*issued);
  return grant;
}

/// A deny file that has been read once.
struct WatchedDenyFile {
  test::TemporaryFile text{"deny.json", R"(["anna"])"};
  DenyFile file{text.path(), std::make_shared<const DenyList>()};

  WatchedDenyFile() { REQUIRE(file.read().ok()); }
  /// Polls until any write has settled, and returns the results.
  std::vector<Result<DenyFile::Version>> settle() {
    std::vector<Result<DenyFile::Version>> changes;
    for (unsigned i = 0; i < 3 * DenyFile::kSettlingPolls; ++i) {
      if (auto change = file.poll()) changes.push_back(*std::move(change));
    }
    return changes;
  }
};

}  // namespace

TEST_CASE("a row bans exactly one identity, given as a string or an integer") {
  const auto list = denyListOf(R"(["anna", 7, {"sub": 18446744073709551615}, {"sub": "Zoë", "until": null}])");
  for (const char* user : {"anna", "7", "18446744073709551615", "Zoë"}) CHECK(list.denies(grantOfUser(user), kDenyNow));
  for (const char* user : {"Anna", "ann", "anna ", "70", ""}) CHECK(!list.denies(grantOfUser(user), kDenyNow));
  CHECK(list.denies(grantOfUser("anna", 4e9), kDenyNow));
  auto colliding = grantOfUser("bob");
  colliding.credential = jwt::credentialOf("anna");
  CHECK(!list.denies(colliding, kDenyNow));
}

TEST_CASE("issued_before bans older tokens and tokens without iat, in each time format") {
  for (const std::string time :
       {"1700000000", "1700000000.0", R"("1700000000")", R"("2023-11-14T22:13:20Z")",
        R"("2023-11-14T23:13:20.000000+01:00")", R"("2023-11-14 23:13:20+01")", R"("2023-11-14T21:13:20-0100")"}) {
    CAPTURE(time);
    const auto list = denyListOf(R"([{"sub": "anna", "issued_before": )" + time + "}]");
    CHECK(list.denies(grantOfUser("anna", 1'699'999'999), kDenyNow));
    CHECK(list.denies(grantOfUser("anna"), kDenyNow));
    CHECK(!list.denies(grantOfUser("anna", 1'700'000'000), kDenyNow));
  }
}

TEST_CASE("every row of a user applies until its own end") {
  const auto list = denyListOf(R"([{"sub": "anna", "issued_before": 100}, {"sub": "anna", "until": 1800000000},
                                   {"sub": "anna", "issued_before": 200}, {"sub": "anna", "until": 5}])");
  CHECK(list.rows() == 4);
  CHECK(list.denies(grantOfUser("anna", 300), kDenyNow - std::chrono::seconds(1)));
  CHECK(!list.denies(grantOfUser("anna", 300), kDenyNow));
  CHECK(list.denies(grantOfUser("anna", 150), kDenyNow));
}

TEST_CASE("only new and changed rows that are in force revoke credentials") {
  const auto before = denyListOf(R"(["kept", "removed", {"sub": "changed", "issued_before": 100}])");
  const auto after =
      denyListOf(R"(["new", {"sub": "changed", "issued_before": 200}, "kept", "kept", {"sub": "over", "until": 5}])");
  std::vector expected{jwt::credentialOf("new"), jwt::credentialOf("changed")};
  std::ranges::sort(expected);
  CHECK(after.addedSince(before, kDenyNow) == expected);
  CHECK(after.addedSince(after, kDenyNow).empty());
}

TEST_CASE("no prefix of a deny file is valid, so a partly written file never lifts or misplaces a ban") {
  const std::string text = "# banned\n[\"anna\", 1234,\n {\"sub\": \"b]\", \"until\": 1900000000} // spam\n]";
  CHECK(denyListOf(text).rows() == 3);
  for (std::size_t size = 0; size < text.size(); ++size) CHECK_MESSAGE(!DenyList::parse(text.substr(0, size)), size);
}

TEST_CASE("an invalid deny file is rejected with the place and the reason") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {" \n", "the file is empty; expected a JSON array"},
      {"anna\nbob\n", "line 1: invalid JSON; expected a JSON array"},
      {R"({"users": ["anna"]})", "expected a JSON array"},
      {"null", "expected a JSON array"},
      {"[\"anna\"", "the file ends before its array is closed"},
      {"[\"anna\",\n]", "line 2: expected a value; remove the comma"},
      {"[\"anna\"]\n[\"bob\"]", "line 2: invalid JSON"},
      {std::string("[]\0[\"bob\"]", 10), "expected text in UTF-8"},
      {R"(["anna", ""])", "row 2: sub: expected 1 to 256 bytes"},
      {R"([["anna"]])", "row 1: sub: expected a string"},
      {R"([7.0])", "row 1: sub: expected a string"},
      {R"([{"until": 5}])", "row 1: expected the key sub"},
      {R"([{"sub": "a", "sub": "b"}])", "row 1: sub: expected this key only once"},
      {R"([{"sub": "a", "untill": 5}])", R"(row 1: expected the keys sub, issued_before and until, got "untill")"},
      {R"([{"sub": "a", "until": 1800000000000}])", "row 1: until: expected a Unix time in seconds"},
      {R"([{"sub": "a", "until": "nan"}])", "row 1: until: expected a Unix time"},
      {R"([{"sub": "a", "until": {}}])", "row 1: until: expected a Unix time"},
      {R"([{"sub": "a", "issued_before": "2027-01-31T12:00:00"}])", "row 1: issued_before: expected a Unix time"}};
  for (const auto& [text, expected] : cases) {
    const auto list = DenyList::parse(text);
    const auto outcome = list ? std::string("accepted") : list.error().text;
    CAPTURE(outcome);
    CHECK(outcome.starts_with(expected));
  }
}

TEST_CASE("a deny file that is caught in the middle of a write is not reported") {
  WatchedDenyFile watched;
  CHECK(watched.settle().empty());
  watched.text.write("");
  CHECK(!watched.file.poll());
  watched.text.append(R"(["anna", "bo)");
  CHECK(!watched.file.poll());
  watched.text.append(R"(b"])");
  const auto changes = watched.settle();
  REQUIRE(changes.size() == 1);
  CHECK(changes[0]->revoked == std::vector{jwt::credentialOf("bob")});
}

TEST_CASE("a deny file that stays invalid is reported once, and its repair revokes nothing again") {
  WatchedDenyFile watched;
  SUBCASE("invalid") { watched.text.write("["); }
  SUBCASE("missing") { watched.text.remove(); }
  const auto failures = watched.settle();
  REQUIRE(failures.size() == 1);
  REQUIRE(!failures[0].ok());
  CHECK(failures[0].error().text.starts_with("jwt.deny_file: " + watched.text.path() + ": "));
  watched.text.write(R"(["anna"])");
  const auto repairs = watched.settle();
  REQUIRE(repairs.size() == 1);
  CHECK(repairs[0]->list->rows() == 1);
  CHECK(repairs[0]->revoked.empty());
}

TEST_CASE("an immediate rewrite of a deny file with the same size is noticed") {
  WatchedDenyFile watched;
  watched.text.write(R"(["otto"])");
  const auto changes = watched.settle();
  REQUIRE(changes.size() == 1);
  CHECK(changes[0]->revoked == std::vector{jwt::credentialOf("otto")});
}
