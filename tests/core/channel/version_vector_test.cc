#include "channel/version_vector.h"

#include <algorithm>
#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;
using test::Book;
using test::tagNamed;

namespace {

Tag epoch(std::size_t i) { return tagNamed("o" + std::to_string(i) + "x"); }

using Ids = std::vector<Identity>;

}  // namespace

TEST_CASE("the highest number of each epoch is kept") {
  VersionVector seen;
  CHECK(seen.raise({test::kPeer, 5}));
  CHECK_FALSE(seen.raise({test::kPeer, 5}));
  CHECK_FALSE(seen.raise({test::kPeer, 4}));
  CHECK(seen.raise({test::kFar, 4}));
  CHECK(seen.raise({test::kPeer, 6}));
  CHECK_FALSE(seen.raise({tagNamed("nobody"), 0}));
  CHECK(seen.heard() == Ids{{test::kFar, 4}, {test::kPeer, 6}});
}

TEST_CASE("an epoch can be recorded without events, and its later events are new") {
  VersionVector seen;
  CHECK_FALSE(seen.knows(test::kPeer));
  seen.note(test::kPeer);
  CHECK(seen.knows(test::kPeer));
  CHECK(seen.quiet() == Ids{{test::kPeer, 0}});
  CHECK(seen.heard().empty());
  CHECK(seen.raise({test::kPeer, 1}));
  seen.note(test::kPeer);
  CHECK(seen.quiet().empty());
  CHECK(seen.numberOf(test::kPeer) == 1);
}

TEST_CASE("the least recently advanced epoch is evicted") {
  VersionVector seen;
  CHECK(seen.raise({test::kPeer, 7}));
  for (std::size_t i = 0; i < 3 * VersionVector::kLimit; ++i) {
    CHECK(seen.raise({epoch(i), 1}));
    if (i % 100 == 0) CHECK_FALSE(seen.raise({test::kPeer, 7}));
  }
  CHECK(seen.list().size() == VersionVector::kLimit);
  CHECK(seen.knows(test::kPeer));
  CHECK_FALSE(seen.knows(epoch(0)));
  CHECK(seen.list().back().origin == epoch(3 * VersionVector::kLimit - 1));
}

TEST_CASE("an epoch without events is evicted first") {
  VersionVector seen;
  for (std::size_t i = 0; i + 1 < VersionVector::kLimit; ++i) seen.raise({epoch(i), 1});
  seen.note(test::kPeer);
  seen.raise({test::kFar, 1});
  CHECK_FALSE(seen.knows(test::kPeer));
  CHECK(seen.knows(epoch(0)));
}

TEST_CASE("a client that is behind in a known epoch has missed events") {
  VersionVector lost;
  lost.raise({test::kPeer, 5});
  const auto all = [](const Tag&) { return true; };
  const auto none = [](const Tag&) { return false; };
  CHECK(lost.exceeds({{test::kPeer, 4}}, all));
  CHECK(lost.exceeds({{test::kFar, 9}}, all));
  CHECK_FALSE(lost.exceeds({{test::kPeer, 5}}, all));
  CHECK_FALSE(lost.exceeds({{test::kPeer, 4}}, none));
}

TEST_CASE("a checkpoint stays bounded, however many restarts the cluster has seen") {
  Book book;
  for (std::size_t i = 0; i < 2 * VersionVector::kLimit; ++i) CHECK(book.fromPeer(epoch(i), 1, "a") == 0);
  CHECK(book.journal.checkpoint().highest.size() == VersionVector::kLimit + 1);
}

TEST_CASE("epochs that were never seen are reported as unknown, until there are too many to track") {
  Book book;
  book.fromPeer(epoch(0), 3, "a");
  book.journal.reach({{epoch(1), 0}});
  const std::vector<Identity> had{{test::kHere, 4}, {epoch(0), 2}, {epoch(1), 9}, {epoch(2), 1}, {epoch(3), 0}};
  CHECK(book.journal.history().strangers(had) == std::vector<Tag>{epoch(2)});
  for (std::size_t i = 0; i < VersionVector::kLimit; ++i) book.fromPeer(epoch(10 + i), 1, "a");
  CHECK(book.journal.history().strangers(had).empty());
}

TEST_CASE("a node that syncs also learns the known epochs that have no retained events") {
  Book source;
  source.journal.reach({{test::kPeer, 0}});
  Book fresh;
  fresh.journal.reach(source.journal.versions());
  CHECK(fresh.journal.history().strangers({{test::kPeer, 5}}).empty());
  CHECK(fresh.fromPeer(test::kPeer, 1, "a") == 0);
}

TEST_CASE("the losses of a forgotten epoch cause no gap") {
  Book book(test::limits(1));
  book.fromPeer(epoch(0), 1, "a");
  book.fromPeer(epoch(1), 1, "a");
  auto* a = book.join("a");
  CHECK(book.journal.history().misses(a, {}));
  CHECK(book.journal.history().misses(a, {{epoch(1), 1}}));
  CHECK_FALSE(book.journal.history().misses(a, {{epoch(0), 1}}));
  for (std::size_t i = 0; i < VersionVector::kLimit; ++i) book.fromPeer(epoch(2 + i), 1, std::to_string(i));
  CHECK_FALSE(book.journal.history().misses(a, {}));
}
