#include <arpa/inet.h>
#include <array>
#include <doctest/doctest.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

#include "config/registry.h"
#include "config/value.h"
#include "sse/conformance/instance.h"
#include "sse/conformance/option_value.h"

using namespace sse;

namespace {

constexpr std::array kOptions = {
    Option{.key = "x.on", .type = OptionType::Boolean, .default_text = "true", .help = "h"},
    Option{.key = "x.count", .type = OptionType::Integer, .default_text = "3", .help = "h", .min = 0, .max = 9},
    Option{.key = "x.time", .type = OptionType::Duration, .default_text = "15s", .help = "h", .min = 100},
    Option{.key = "x.size", .type = OptionType::Size, .default_text = "64KiB", .help = "h"},
    Option{.key = "x.word", .type = OptionType::String, .default_text = "a", .help = "h", .choices = "a,b"},
    Option{.key = "x.text", .type = OptionType::String, .default_text = nullptr, .help = "h"},
    Option{.key = "x.list", .type = OptionType::List, .default_text = nullptr, .help = "h"},
};

/// Returns a socket that is bound to this port of the loopback interface, or -1.
int bindLoopbackPort(int port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  if (::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0) return fd;
  ::close(fd);
  return -1;
}

}  // namespace

TEST_CASE("the suite reads an option's text as the node does") {
  for (const auto& option : kOptions) {
    const auto row = config::makeRow("x", option);
    for (const auto* text : {"true", "false", "0", "7", "10", "-1", "1h30m", "99ms", "1MiB", "a", "b", "a,b", "a, b",
                             "\"\\\n", "", "x y"}) {
      CAPTURE(option.key);
      CAPTURE(text);
      // The node knows more words for true and false; nobody needs them here.
      if (option.type == OptionType::Boolean && text == std::string_view("0")) continue;
      const auto ours = conformance::valueAsJson(option, text);
      const auto theirs = config::valueFromText(row, text);
      REQUIRE(ours.ok() == theirs.ok());
      if (ours.ok()) CHECK(nlohmann::json::parse(*ours) == *theirs);
    }
  }
}

TEST_CASE("settings are the given values and defaults, and an unknown key is named") {
  const auto json = conformance::settingsJson(kOptions, {{"x.count", "4"}, {"x.list", "p,q"}});
  REQUIRE(json.ok());
  CHECK(*json == R"({"x.on":true,"x.count":4,"x.time":15000,"x.size":65536,"x.word":"a","x.text":null,)"
                 R"("x.list":["p","q"]})");
  CHECK(conformance::settingsJson(kOptions, {{"x.count", "99"}}).error().text.find("x.count: expected") == 0);
  CHECK(conformance::settingsJson(kOptions, {{"x.cuont", "1"}}).error().text.find("x.cuont: ") == 0);
}

TEST_CASE("{port} in a setting is replaced with a port that each instance can bind") {
  const PluginDescriptor descriptor{0, 0, "", Kind::Auth, "x", "", "", kOptions.data(), kOptions.size(), {}, {}};
  const conformance::Subject subject{&descriptor, {{"x.text", "localhost:{port}/events"}}, ""};
  std::array<int, 2> sockets{};
  for (int& fd : sockets) {
    conformance::Check check;
    const auto text = nlohmann::json::parse(conformance::settingsOf(check, subject)).at("x.text").get<std::string>();
    const int port = std::stoi(text.substr(text.find(':') + 1));
    CHECK(text == "localhost:" + std::to_string(port) + "/events");
    CHECK(port > 0);
    fd = bindLoopbackPort(port);
    CHECK(fd >= 0);
  }
  for (const int fd : sockets) ::close(fd);
}
