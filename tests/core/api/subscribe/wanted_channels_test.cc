#include "api/subscribe/wanted_channels.h"

#include <doctest/doctest.h>

#include "sse/channel_pattern.h"

using namespace sse;

TEST_CASE("channel names that a plugin passes on from a request are validated") {
  const auto pattern = ChannelPattern::wildcard("news/*")->name();
  CHECK(api::checkChannels({"news", "a/b"}, false));
  CHECK(api::checkChannels({"news", pattern, std::string(kEveryChannel)}, true));
  CHECK_FALSE(api::checkChannels({pattern}, false));
  for (const auto& bad : {std::string("\x01q"), std::string("\x01*news"), std::string("\x01{"), std::string("a\nb"),
                          std::string(), std::string(300, 'x')}) {
    CHECK_FALSE(api::checkChannels({"news", bad}, true));
    CHECK_FALSE(api::checkChannels({bad}, false));
  }
  CHECK_FALSE(api::checkChannels({}, true));
}
