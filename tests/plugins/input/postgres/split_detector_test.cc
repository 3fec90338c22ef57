#include "input/postgres/split_detector.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <string>
#include <string_view>

using namespace sse::postgres;

namespace {

sse::Tag repeatedTag(char digit) {
  sse::Tag tag{};
  std::ranges::fill(tag, digit);
  return tag;
}

/// The detector of the process `aaaaaaaa`, whose journal has events of `eeeeeeee`.
SplitDetector makeDetector() {
  return {repeatedTag('a'), [](const std::string& epoch) { return epoch == "eeeeeeee"; }};
}

/// Whether `node` is reported after it has renewed its lease often enough.
bool isReported(SplitDetector& detector, std::string_view node) {
  bool reported = false;
  for (int i = 0; i <= SplitDetector::kRenewals; ++i) {
    reported = detector.observe(Holder::parse(node), std::to_string(i));
  }
  return reported;
}

}  // namespace

TEST_CASE("the holder of the lease is parsed with and without its optional parts") {
  const auto full = Holder::parse("my node bbbbbbbb log=cccccccc yields");
  CHECK(full.name == "my node");
  CHECK(full.process == "bbbbbbbb");
  CHECK(full.log == "cccccccc");
  CHECK(Holder::parse("n bbbbbbbb").process == "bbbbbbbb");
  CHECK(Holder::parse("n bbbbbbbb yields").log.empty());
  CHECK(Holder::parse("").process.empty());
}

TEST_CASE("without an event log, a holder is reported unless it was linked or its events have arrived") {
  auto detector = makeDetector();
  detector.addLink(repeatedTag('b'));
  CHECK_FALSE(isReported(detector, ""));
  CHECK_FALSE(isReported(detector, "self aaaaaaaa"));
  CHECK_FALSE(isReported(detector, "linked bbbbbbbb"));
  CHECK_FALSE(isReported(detector, "indirect eeeeeeee"));
  CHECK(isReported(detector, "other cccccccc"));
  detector.addLink(repeatedTag('c'));
  CHECK_FALSE(isReported(detector, "other cccccccc"));
}

TEST_CASE("with an event log, a holder is reported only if it names another log and never shared this one") {
  auto detector = makeDetector();
  detector.followLog(repeatedTag('1'));
  CHECK(isReported(detector, "other cccccccc log=22222222"));
  CHECK_FALSE(isReported(detector, "released dddddddd"));
  CHECK_FALSE(isReported(detector, "peer bbbbbbbb log=11111111"));
  CHECK_FALSE(isReported(detector, "peer bbbbbbbb log=33333333"));
}

TEST_CASE("a holder that does not renew its lease is not reported") {
  auto detector = makeDetector();
  for (int i = 0; i < 10; ++i) CHECK_FALSE(detector.observe(Holder::parse("crashed cccccccc"), "12:00:10"));
}

TEST_CASE("only the most recently linked processes are remembered") {
  auto detector = makeDetector();
  detector.addLink(repeatedTag('b'));
  for (std::size_t i = 0; i < SplitDetector::kMaxLinked; ++i) {
    auto tag = repeatedTag('v');
    std::ranges::copy(std::to_string(i), tag.begin());
    detector.addLink(tag);
  }
  CHECK(isReported(detector, "forgotten bbbbbbbb"));
}
