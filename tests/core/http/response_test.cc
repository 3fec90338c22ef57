#include "http/response.h"

#include <doctest/doctest.h>
#include <string>

#include "http/media_type.h"
using namespace sse::http;

TEST_CASE("a head is written line by line") {
  std::string out = "before";
  const Header extra[] = {{"Allow", "GET, HEAD"}};
  appendHead(out, 405, 1, true, "now", "text/plain", 12, extra);
  CHECK(out ==
        "beforeHTTP/1.1 405 Method Not Allowed\r\nDate: now\r\nContent-Type: text/plain\r\nContent-Length: 12\r\n"
        "Allow: GET, HEAD\r\n\r\n");
}

TEST_CASE("Connection follows the request's version") {
  const auto head = [](int minor, bool keep_alive) {
    std::string out;
    appendHead(out, 200, minor, keep_alive, "", "", std::nullopt);
    return out;
  };
  CHECK(head(1, true) == "HTTP/1.1 200 OK\r\n\r\n");
  CHECK(head(1, false) == "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n");
  CHECK(head(0, true) == "HTTP/1.1 200 OK\r\nConnection: keep-alive\r\n\r\n");
  CHECK(head(0, false) == "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n");
}

TEST_CASE("a value cannot end its line") {
  std::string out;
  const Header extra[] = {{"X", std::string_view("a\r\nSet-Cookie: b\0c", 18)}};
  appendHead(out, 200, 1, true, "", "", std::nullopt, extra);
  CHECK(out == "HTTP/1.1 200 OK\r\nX: a  Set-Cookie: b c\r\n\r\n");
}

TEST_CASE("dates are written as HTTP wants them") {
  CHECK(httpDate(784111777) == "Sun, 06 Nov 1994 08:49:37 GMT");
  CHECK(httpDate(0) == "Thu, 01 Jan 1970 00:00:00 GMT");
  CHECK(httpDate(1709164800) == "Thu, 29 Feb 2024 00:00:00 GMT");
}

TEST_CASE("a media type is read without its parameters and without regard to case") {
  CHECK(mediaType("application/json") == MediaType::Json);
  CHECK(mediaType("Application/JSON ; charset=utf-8") == MediaType::Json);
  CHECK(mediaType("text/plain;charset=utf-8") == MediaType::Text);
  CHECK(mediaType("application/x-ndjson") == MediaType::Ndjson);
  CHECK(mediaType("") == MediaType::None);
  CHECK(mediaType(";") == MediaType::Other);
  CHECK(mediaType("application/json2") == MediaType::Other);
  CHECK(mediaType("application/x-www-form-urlencoded") == MediaType::Form);
  CHECK(mediaType("application/ndjson") == MediaType::Ndjson);
  CHECK(mediaType("application/jsonl") == MediaType::Ndjson);
  CHECK(mediaType("multipart/form-data; boundary=x") == MediaType::Multipart);
}

TEST_CASE("a charset is found among parameters, and UTF-8 is none") {
  CHECK(charsetOf("text/plain; charset=iso-8859-1") == "iso-8859-1");
  CHECK(charsetOf("text/plain;format=flowed ; Charset = \"UTF-16\" ;x=y") == "UTF-16");
  for (const auto* none : {"", "text/plain", "text/plain;", "text/plain; charset=UTF-8", "text/plain;charset=\"utf8\"",
                           "text/plain; charset", "text/plain; charset=", "text/plain; x-charset=latin1"}) {
    CAPTURE(none);
    CHECK(charsetOf(none).empty());
  }
}

TEST_CASE("gzip is accepted where it is named with a weight above 0") {
  for (const auto* line : {"gzip", "GZIP", "br, gzip, zstd", "deflate,gzip;q=0.001", "gzip ; q=1.0, identity;q=0"}) {
    CAPTURE(line);
    CHECK(acceptsGzip(line));
  }
  for (const auto* line : {"", "identity", "*", "gzipped", "gzip;q=0", "gzip; q=0.000, br;q=1"}) {
    CAPTURE(line);
    CHECK_FALSE(acceptsGzip(line));
  }
}

TEST_CASE("a coding that changes bytes is found, what is none is passed over") {
  for (const auto* coding : {"gzip", "GZIP", "x-gzip", "deflate", "br", "zstd", "compress", "snappy"}) {
    CAPTURE(coding);
    CHECK(codingOf(coding) == coding);
  }
  CHECK(codingOf("identity , gzip") == "gzip");
  for (const auto* none : {"", "identity", "utf-8", "none", ",", "gzipped", "x-"}) {
    CAPTURE(none);
    CHECK(codingOf(none).empty());
  }
}
