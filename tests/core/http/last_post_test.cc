#include "http/last_post.h"

#include <array>
#include <doctest/doctest.h>
#include <random>

#include "http/head_parser.h"

namespace sse::http {
namespace {

/// All that was found in a head, as text.
std::string shown(const Head& head, std::size_t size) {
  std::string text = std::to_string(size) + " " + std::to_string(head.content_length.value_or(1234567));
  for (const int flag : {static_cast<int>(head.method), head.minor}) text += " " + std::to_string(flag);
  for (const bool flag : {head.keep_alive, head.expect_continue, head.chunked, head.encoded, head.upgrade}) {
    text += flag ? '+' : '-';
  }
  for (const auto part : {head.method_text, head.target, head.path, head.query}) text.append("|").append(part);
  for (const auto& [name, value] : head.headers()) text.append("|").append(name).append("=").append(value);
  return text;
}

/// What the parser says; empty: it refuses, or needs more.
std::string parsed(std::string_view bytes, LastPost* keeper = nullptr) {
  Head head;
  Problem problem;
  std::size_t size = 0;
  if (HeadParser::parse(bytes, 8192, head, size, problem) != Parse::Done) return {};
  if (keeper != nullptr) keeper->keep(bytes.substr(0, size), head);
  return shown(head, size);
}

std::string recognised(const LastPost& last, std::string_view bytes) {
  Head head;
  const auto size = last.recognise(bytes, head);
  return size == 0 ? std::string() : shown(head, size);
}

constexpr std::array kEnds = {
    std::pair{" HTTP/1.1\r\nHost: a\r\nContent-Type: text/plain\r\nContent-Length: ", "\r\n\r\n"},
    std::pair{" HTTP/1.0\r\ncontent-length:", " \r\nEmpty:\r\nBlank:  \r\nAuthorization: Bearer 12\r\n\r\n"},
    std::pair{" HTTP/1.1\r\nEmpty:\r\nHost: a\r\nContent-Length:\t",
              "\r\nConnection: close, upgrade\r\nUpgrade: x\r\nExpect: 100-continue\r\nContent-Encoding: x\r\n\r\n"},
    std::pair{" HTTP/1.1\r\nHost: a\r\nIdempotency-Key: key-1\r\ntraceparent:\r\nContent-Length: ",
              "\r\npublish-deadline:123 \r\nAuthorization: Bearer 12\r\nX-Request-ID: a\r\n\r\n"},
};

TEST_CASE("a POST with the headers of the last one is recognised, whatever its path and length") {
  for (const auto& [before, behind] : kEnds) {
    LastPost last;
    REQUIRE_FALSE(parsed(std::string("POST /publish/a?x") + before + "12" + behind, &last).empty());
    for (const char* target : {"/", "/publish/b", "/p?", "/p?a=b?c", "/?q"}) {
      for (const char* length : {"0", "7", "007", "999999999"}) {
        const auto next = std::string("POST ") + target + before + length + behind + "body";
        CAPTURE(next);
        CHECK_FALSE(recognised(last, next).empty());
        CHECK(recognised(last, next) == parsed(next));
      }
    }
  }
}

TEST_CASE("a POST with another idempotency key and deadline is recognised, but not one with another token") {
  const auto head = [](const std::string& key, const std::string& deadline, const std::string& token) {
    return "POST /a HTTP/1.1\r\nHost: a\r\nIdempotency-Key: " + key +
           "\r\nContent-Length: 1\r\nAuthorization: " + token + "\r\nPublish-Deadline: " + deadline + "\r\n\r\n";
  };
  LastPost last;
  REQUIRE_FALSE(parsed(head("key-1", "100", "a"), &last).empty());
  CHECK(recognised(last, head("key-2", "200", "a")) == parsed(head("key-2", "200", "a")));
  CHECK(recognised(last, head("key-2", "200", "b")).empty());
  CHECK(recognised(last, head("key-10", "200", "a")).empty());
  CHECK(recognised(last, head("k\r\nA:", "200", "a")).empty());
}

TEST_CASE("the fast path agrees with the parser on randomly mutated request heads") {
  std::mt19937 random(1);
  constexpr std::string_view kBytes("0123456789 \t\r\n:#?/,+-aP\x7f\x80\xff\0", 27);
  LastPost last;
  int found = 0;
  for (int i = 0; i < 40'000; ++i) {
    const auto& [before, behind] = kEnds.at(static_cast<std::size_t>(i) / 10'000);
    auto bytes = std::string("POST /publish/a") + before + "12" + behind;
    if (i % 2 == 0) parsed(bytes, &last);
    const std::size_t at = random() % bytes.size();
    bytes.replace(at, random() % 2, random() % 10 == 0 ? 11 : random() % 2, kBytes[random() % kBytes.size()]);
    if (random() % 8 == 0) bytes.resize(random() % bytes.size());
    const auto known = recognised(last, bytes);
    const auto truth = parsed(bytes, &last);
    found += known.empty() ? 0 : 1;
    if (!known.empty()) REQUIRE(known == truth);
  }
  CHECK(found > 4000);
}

}  // namespace
}  // namespace sse::http
