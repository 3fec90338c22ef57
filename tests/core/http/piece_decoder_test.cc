#include "http/piece_decoder.h"

#include <doctest/doctest.h>
#include <string>

using namespace sse::http;

namespace {

PieceDecoder ofChunks() {
  HeadFields head;
  head.chunked = true;
  return PieceDecoder(head);
}

}  // namespace

TEST_CASE("a streamed body ends at its length, however large that is") {
  HeadFields head;
  CHECK(PieceDecoder(head).state() == Parse::Done);
  std::string scratch;
  std::size_t used = 0;
  head.content_length = 5;
  PieceDecoder small(head);
  CHECK(small.feed("abc", scratch, used) == "abc");
  CHECK(small.feed("deGET", scratch, used) == "de");
  CHECK(used == 2);
  CHECK(small.state() == Parse::Done);
  head.content_length = (1ULL << 40U) + 1;
  PieceDecoder large(head);
  CHECK(large.feed("abc", scratch, used) == "abc");
  CHECK(large.state() == Parse::NeedMore);
}

TEST_CASE("a streamed body may have a million chunks of one byte") {
  std::string thousand;
  for (int i = 0; i < 1000; ++i) thousand += "1\r\nx\r\n";
  auto decoder = ofChunks();
  std::size_t size = 0;
  std::size_t used = 0;
  for (int i = 0; i < 1000; ++i) {
    std::string scratch;
    size += decoder.feed(thousand, scratch, used).size();
  }
  CHECK(size == 1'000'000);
  CHECK(decoder.state() == Parse::NeedMore);
}

TEST_CASE("chunk extensions and trailers stay limited, however much data preceded them") {
  for (const std::string line : {"1;", "0\r\nTrailer: "}) {
    auto decoder = ofChunks();
    std::string scratch;
    std::size_t used = 0;
    const std::string bytes = "10000\r\n" + std::string(65'536, 'x') + "\r\n1\r\ny\r\n" + line + std::string(9000, 'e');
    CHECK(decoder.feed(bytes, scratch, used).size() == 65'537);
    CHECK(decoder.state() == Parse::Bad);
  }
}
