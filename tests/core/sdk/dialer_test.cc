#include "sse/dialer.h"

#include <doctest/doctest.h>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"
#include "support/http_endpoint.h"
#include "support/silent_port.h"

using namespace sse;
using namespace std::chrono_literals;

namespace {

constexpr auto kOther = test::SilentPort::kAddress;

/// A dialer, and a server at 127.0.0.1.
struct Dialing {
  conformance::PollLoop loop;
  conformance::FakeHost host{loop, "self", "self"};
  test::Endpoint server{loop};
  Dialer dialer{host};
  DialTarget target{.host = "somewhere", .port = server.port(), .timeout = 60s};
  std::optional<Result<std::unique_ptr<Stream>>> outcome;

  explicit Dialing(const std::vector<std::string>& addresses) {
    target.names = [addresses](const std::string&) { return addresses; };
  }
  void begin() {
    dialer.dial(target, [this](auto stream) { outcome = std::move(stream); });
    CHECK_FALSE(outcome.has_value());
    loop.turn();
  }
  /// The text of the error; empty if there is a stream.
  std::string end() {
    REQUIRE(loop.runUntil([this] { return outcome.has_value(); }));
    return outcome->ok() ? "" : outcome->error().text;
  }
  std::string dial() {
    begin();
    return end();
  }
};

/// Its first handshake fails, and the others succeed.
struct FailsOnce final : TlsClient {
  explicit FailsOnce(const Error& error) { fake.failure = error; }
  [[nodiscard]] std::unique_ptr<TlsStream> secure(int fd, const std::string& name) const override {
    auto stream = fake.secure(fd, name);
    fake.failure.reset();
    return stream;
  }
  mutable conformance::FakeTls fake;
};

}  // namespace

TEST_CASE("a host's second address is tried if the first refuses the connection") {
  Dialing world({kOther, "127.0.0.1"});
  std::vector<std::string> failed;
  world.target.failed = [&](const std::string& address) { failed.push_back(address); };
  CHECK(world.dial().empty());
  CHECK(world.dialer.address() == "127.0.0.1");
  CHECK(failed == std::vector<std::string>{kOther});
}

TEST_CASE("an unresponsive address uses only its share of the timeout") {
  Dialing world({kOther, "127.0.0.1"});
  const test::SilentPort silent(world.server.port());
  world.begin();
  world.loop.skip(25s);
  world.loop.turn();
  CHECK(world.dialer.address() == kOther);
  world.loop.skip(5s);
  CHECK(world.end().empty());
  CHECK(world.dialer.address() == "127.0.0.1");
}

TEST_CASE("if all addresses fail, the error lists each reason in a stable order") {
  Dialing world({"127.0.0.3", kOther});
  const test::SilentPort silent(world.server.port());
  world.begin();
  REQUIRE(world.loop.runUntil([&] { return world.dialer.address() == kOther; }));
  world.loop.skip(60s);
  CHECK(world.end() == "127.0.0.2: connection timed out; 127.0.0.3: Connection refused");
  CHECK(world.outcome->error().code == Code::Timeout);
}

TEST_CASE("a numeric address is not looked up, and the error does not repeat it") {
  Dialing world({"127.0.0.1"});
  world.target.host = kOther;
  CHECK(world.dial() == "Connection refused");
}

TEST_CASE("a dial that fails at once is reported after the call has returned") {
  Dialing world({});
  world.dialer.dial(world.target, {"nonsense"}, [&](auto stream) { world.outcome = std::move(stream); });
  CHECK_FALSE(world.outcome.has_value());
  CHECK(world.end() == "nonsense: expected a numeric address, got \"nonsense\"");
}

TEST_CASE("a hung DNS lookup times out, and its late result is ignored") {
  Dialing world({"127.0.0.1"});
  std::function<void()> answer;
  world.host.offloadWith([&](const auto& work, auto done) {
    work();
    answer = std::move(done);
  });
  world.begin();
  world.loop.skip(60s);
  CHECK(world.end() == "somewhere: DNS lookup timed out");
  answer();
  CHECK(world.dialer.address().empty());
}

TEST_CASE("after an aborted handshake the next address is tried, and verified against the host name") {
  Dialing world({kOther, "127.0.0.1"});
  const test::Endpoint first(world.loop, kOther, world.server.port());
  const auto tls = std::make_shared<FailsOnce>(Error{Code::Unavailable, "Connection reset by peer"});
  world.target.tls = tls;
  CHECK(world.dial().empty());
  CHECK(world.dialer.address() == "127.0.0.1");
  CHECK(tls->fake.names == std::vector<std::string>{"somewhere", "somewhere"});
}

TEST_CASE("a rejected certificate and a server without TLS end the dial with their own error") {
  for (const auto code : {Code::Unauthenticated, Code::Unsupported}) {
    Dialing world({"127.0.0.3", kOther, "127.0.0.1"});
    const test::Endpoint second(world.loop, kOther, world.server.port());
    world.target.tls = std::make_shared<FailsOnce>(Error{code, "not this one"});
    CHECK(world.dial() == "not this one");
    CHECK(world.outcome->error().code == code);
    CHECK(world.dialer.address() == kOther);
  }
}

TEST_CASE("the timeout for a silent peer applies only after the connection is established") {
  const auto silence_of = [](int fd) {
    int milliseconds = -1;
    socklen_t size = sizeof(milliseconds);
    ::getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, &size);
    return milliseconds;
  };
  Dialing world({"127.0.0.1"});
  const DialAttempt attempt(world.target, {"127.0.0.1"}, Clock::now(), Clock::now() + 60s);
  CHECK(silence_of(attempt.wait().fd) == 0);
  REQUIRE(world.dial().empty());
  CHECK(silence_of(world.outcome->value()->fd()) == 15'000);
}

TEST_CASE("a cancelled dial does not invoke its callback") {
  Dialing world({"127.0.0.1"});
  world.dialer.dial(world.target, [&](auto stream) { world.outcome = std::move(stream); });
  world.dialer.cancel();
  world.loop.skip(60s);
  for (int i = 0; i < 5; ++i) world.loop.turn();
  CHECK_FALSE(world.outcome.has_value());
  CHECK(world.server.connections == 0);
}
