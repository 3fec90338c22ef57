#include "publish/body_cutter.h"

#include <doctest/doctest.h>
#include <vector>

using namespace sse;
using publish::BodyCutter;

namespace {

/// The events of a body that arrives `step` bytes at a time, each as `name=data@end`; a refusal as `!`.
std::vector<std::string> cutUp(BodyCutter::Kind kind, std::string_view body, std::size_t step, std::size_t most = 100) {
  BodyCutter cutter(kind, most);
  std::vector<std::string> events;
  std::size_t at = 0;
  for (std::size_t come = 0; at < body.size();) {
    const auto cut = cutter.cut(body.substr(at, come - at), at == 0, come == body.size());
    if (!cut) return events.emplace_back("!"), events;
    if (cut->size == 0) come = std::min(come + step, body.size());
    at += cut->size;
    if (cut->data) events.push_back(std::string(cut->event) + "=" + std::string(*cut->data) + "@" + std::to_string(at));
  }
  return events;
}

void checkCuts(BodyCutter::Kind kind, std::string_view body, const std::vector<std::string>& expected) {
  for (std::size_t step = 1; step <= body.size(); ++step) CHECK_MESSAGE(cutUp(kind, body, step) == expected, step);
}

}  // namespace

TEST_CASE("lines are split at the same offsets, however they arrive") {
  checkCuts(BodyCutter::Kind::Lines, "\xEF\xBB\xBF{}\r\n\n \nü\nlast", {"={}@7", "=ü@13", "=last@17"});
  checkCuts(BodyCutter::Kind::Lines, "a\n\xC3\n", {"=a@2", "!"});
  checkCuts(BodyCutter::Kind::Lines, "a\n" + std::string(110, 'x') + "\n", {"=a@2", "!"});
}

TEST_CASE("blocks are split at the same offsets, with each kind of line break") {
  using enum BodyCutter::Kind;
  checkCuts(Blocks, "data: a\n\n: ping\n\nevent:e\nid: 1\ndata\ndata:  b\n\n", {"=a@9", "e=\n b@46"});
  checkCuts(Blocks, "data: a\r\n\r\ndata: b\r\rdata: c", {"=a@10", "=b@20", "=c@27"});
  checkCuts(Blocks, "event: none\n\nevent: gap\ndata: x\n\n", {"!"});
}

TEST_CASE("text is split between characters, and never inside a line break") {
  using enum BodyCutter::Kind;
  using Events = std::vector<std::string>;
  CHECK(cutUp(Text, "a€\r\nb\r", 1) == Events{"=a@1", "=€@4", "=\r\n@6", "=b@7", "=\r@8"});
  CHECK(cutUp(Text, "abc\r\nd€", 100, 4) == Events{"=abc@3", "=\r\nd@6", "=€@9"});
  CHECK(cutUp(Text,
              "ab\xFF"
              "cdef",
              100) == Events{"=ab@2", "!"});
  CHECK(cutUp(Text, "a\xE2\x82", 100) == Events{"=a@1", "!"});
}
