#include <doctest/doctest.h>

#include "sse/http_client/answer_reader.h"

using namespace sse;
using http_client::AnswerReader;

namespace {

constexpr std::size_t kLargest = std::size_t{64} << 10U;
const std::string kWhole = "HTTP/1.1 200 OK\r\nCache-Control: max-age=5\r\nContent-Length: 2\r\n\r\n{}";
const std::string kChunked =
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n1 \r\nd\r\n0\r\nTrailer: x\r\n\r\n";

/// What a reader makes of `bytes`, given in pieces of `step`.
struct ReadAnswer {
  AnswerReader reader{kLargest};
  Result<std::optional<HttpAnswer>> answer{std::optional<HttpAnswer>()};

  ReadAnswer(const std::string& bytes, std::size_t step) {
    for (std::size_t at = 0; at < bytes.size() && answer.ok() && !*answer; at += step) {
      answer = reader.take(std::string_view(bytes).substr(at, step));
    }
  }
  const HttpAnswer& operator*() {
    REQUIRE_MESSAGE(answer.ok(), answer.error().text);
    REQUIRE(answer->has_value());
    return **answer;
  }
};

/// Why `bytes` are refused, whether they come at once or one by one.
std::string refusalOf(const std::string& bytes) {
  const auto at_once = ReadAnswer(bytes, bytes.size()).answer;
  REQUIRE_FALSE(at_once.ok());
  CHECK_FALSE(ReadAnswer(bytes, 1).answer.ok());
  return at_once.error().text;
}

std::string ok(const std::string& rest) { return "HTTP/1.1 200 OK\r\n" + rest; }

}  // namespace

TEST_CASE("a response is parsed however its bytes are split") {
  for (std::size_t step = 1; step <= kChunked.size(); ++step) {
    CAPTURE(step);
    ReadAnswer whole(kWhole, step);
    CHECK((*whole).status == 200);
    CHECK((*whole).body == "{}");
    CHECK((*whole).header("cache-control") == "max-age=5");
    CHECK(whole.reader.reusable());
    ReadAnswer chunked(kChunked, step);
    CHECK((*chunked).body == "abcd");
    CHECK(chunked.reader.reusable());
  }
}

TEST_CASE("an invalid HTTP/1.1 response is rejected with a description of it") {
  CHECK(refusalOf("SSH-2.0-OpenSSH\r\n\r\n") == "expected an HTTP/1.1 response, got \"SSH-2.0-OpenSSH\"");
  CHECK(refusalOf("\x15\x03\x01\r\n\r\n") == "expected an HTTP/1.1 response, got \"???\"");
  refusalOf("HTTP/2.0 200 OK\r\n\r\n");
  refusalOf("HTTP/1.1 999 X\r\n\r\n");
  refusalOf("HTTP/1.1 2000 X\r\n\r\n");
  refusalOf("HTTP/1.1 20\r\n\r\n");
  CHECK(refusalOf(ok("Transfer-Encoding: gzip, chunked\r\n\r\n")) ==
        "transfer-encoding: expected chunked, got \"gzip, chunked\"");
  CHECK(refusalOf(ok("Content-Length: two\r\n\r\n")) == "content-length: expected a whole number, got \"two\"");
  refusalOf(ok("Content-Length: -1\r\n\r\n"));
  refusalOf(ok("Content-Length: 1\r\nContent-Length: 2\r\n\r\n"));
  CHECK(refusalOf(ok("Transfer-Encoding: chunked\r\n\r\nxyz\r\n")) == "expected the size of a chunk, got \"xyz\"");
  refusalOf(ok("Transfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n"));
  refusalOf(ok("Transfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\n"));
}

TEST_CASE("an oversized response is rejected before it has arrived") {
  CHECK(refusalOf(ok("Content-Length: 65537\r\n\r\n")) == "response: expected at most 65536 bytes");
  CHECK(refusalOf(ok("X: " + std::string(17'000, 'x'))) == "response headers: expected at most 16384 bytes");
  refusalOf(ok("\r\n" + std::string(66'000, 'x')));
  refusalOf(ok("Transfer-Encoding: chunked\r\n\r\n" + std::string(2'000, '0')));
  std::string chunks = ok("Transfer-Encoding: chunked\r\n\r\n");
  for (int i = 0; i < 70; ++i) chunks += "400\r\n" + std::string(1024, 'x') + "\r\n";
  refusalOf(chunks);
}

TEST_CASE("closing the connection completes only a response that has no other framing") {
  AnswerReader whole(kLargest);
  CHECK_FALSE(whole.take("HTTP/1.0 200 OK\r\n\r\n{\"allow\"").value().has_value());
  CHECK(whole.end().value().body == "{\"allow\"");
  CHECK_FALSE(whole.reusable());
  AnswerReader cut(kLargest);
  CHECK_FALSE(cut.take(ok("Content-Length: 9\r\n\r\n{}")).value().has_value());
  CHECK(cut.end().error().text == "the response was truncated");
  CHECK(AnswerReader(kLargest).end().error().text == "the connection was closed without a response");
}

TEST_CASE("interim responses are skipped, and a connection is reused only if that is safe") {
  CHECK((*ReadAnswer("HTTP/1.1 100 Continue\r\n\r\n" + kWhole, 7)).status == 200);
  const auto reusable = [](const std::string& bytes) {
    ReadAnswer read(bytes, bytes.size());
    (void)*read;
    return read.reader.reusable();
  };
  CHECK(reusable(ok("Content-Length: 0\r\n\r\n")));
  CHECK(reusable(ok("Content-Length: 0\r\nContent-Length: 0\r\n\r\n")));
  CHECK_FALSE(reusable(kWhole + ok("")));
  CHECK_FALSE(reusable("HTTP/1.1 403 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"));
  CHECK_FALSE(reusable("HTTP/1.0 403 No\r\nContent-Length: 0\r\n\r\n"));
  CHECK_FALSE(reusable(ok("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")));
}

TEST_CASE("responses that cannot have a body have none, regardless of their headers") {
  CHECK((*ReadAnswer("HTTP/1.1 204 No Content\r\n\r\n", 99)).body.empty());
  AnswerReader to_head(kLargest, true);
  const auto answer = to_head.take(ok("Content-Length: 100000\r\n\r\n"));
  REQUIRE(answer.ok());
  REQUIRE(answer->has_value());
  CHECK((*answer)->header("Content-Length") == "100000");
  CHECK(to_head.reusable());
}

TEST_CASE("header lines keep their order and values, and a folded line is joined") {
  ReadAnswer read(
      "HTTP/1.1 599\r\nSet-Cookie: a=1\r\nnonsense\r\nX:\t one \r\n  two\r\nset-cookie:b=2\r\nContent-Length: "
      "0\r\n\r\n",
      99);
  CHECK((*read).status == 599);
  CHECK((*read).header("X") == "one two");
  CHECK((*read).header("Set-Cookie") == "a=1, b=2");
  CHECK((*read).headers.size() == 4);
}
