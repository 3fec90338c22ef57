#include "resume/joined_channels.h"

#include <doctest/doctest.h>

#include "core/channel/book.h"

using namespace sse;
using resume::JoinedChannels;
using test::Book;
using test::kPeer;

TEST_CASE("channels are addressed by their index in the stream") {
  Book book(test::limits(2));
  channel::Log* logs[] = {book.join("a"), book.join("b")};
  for (int i = 0; i < 3; ++i) book.publish("b");
  book.fromPeer(kPeer, 7, "a");
  const JoinedChannels channels(book.journal, logs, book.journal.head());
  CHECK(channels.positionOf({test::kHere, 7}) == 7);
  CHECK_FALSE(channels.positionOf({test::kPeer, 7}));
  CHECK_FALSE(channels.followsLog());
  CHECK(channels.head() == 4);
  REQUIRE(channels.size() == 2);
  CHECK(channels.extent(0).floor == 0);
  CHECK(channels.extent(1).floor == 1);
  CHECK(channels.broadcasts().floor == 0);
  CHECK(channels.newest(1).before == 3);
  CHECK(channels.misses(1, {}));
  CHECK_FALSE(channels.misses(1, resume::Seen({{test::kHere, 1}})));
}

TEST_CASE("only events that the client may see are considered") {
  Book book;
  channel::Log* logs[] = {book.join("a")};
  auto what = test::draft("a", "x");
  what.kind = EventKind::Client;
  what.client = "bob";
  what.publisher_id = "for bob";
  book.submit(what);
  CHECK(JoinedChannels(book.journal, logs, 1, "bob").oldestWith("for bob") == 1);
  CHECK_FALSE(JoinedChannels(book.journal, logs, 1, "eve").oldestWith("for bob"));
  CHECK(JoinedChannels(book.journal, logs, 1, "bob").newest(1).before == 0);
  CHECK(JoinedChannels(book.journal, logs, 1, "eve").newest(1).before == 1);
}
