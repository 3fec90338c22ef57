#include "client/write_stream.h"

#include <array>
#include <atomic>
#include <doctest/doctest.h>
#include <map>
#include <sstream>
#include <string>
#include <unistd.h>
#include <vector>

#include "base/fd.h"
#include "core/client/http_stub.h"
#include "core/client/ran.h"

using namespace sse::client;
using test::has;
using test::HttpStub;
using test::respond;

namespace {

StreamCommand streamTo(const std::string& url, std::map<std::string, std::string> flags = {}) {
  flags.emplace("stream", "true");
  return *parseStream({url}, flags);
}

test::Ran streamed(const StreamCommand& command, const std::string& input) {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const sse::base::Fd from(ends[0]);
  REQUIRE(::write(ends[1], input.data(), input.size()) == static_cast<ssize_t>(input.size()));
  ::close(ends[1]);
  std::ostringstream out;
  std::ostringstream err;
  const int code = runStream(command, from.get(), out, err, [] { return false; });
  return {code, out.str(), err.str()};
}

test::Answer storedAll(const std::string& /*request*/) {
  return respond("200 OK", "application/json", R"({"id":"7-abc"})");
}

}  // namespace

TEST_CASE("an upload is retried with the same key after a temporary rejection or a broken connection") {
  std::atomic<int> asked{0};
  HttpStub server([&](const std::string& request) {
    if (++asked == 1) return respond("503 Service Unavailable", "application/problem+json", R"({"detail":"drains"})");
    return asked == 2 ? test::Answer{"", true} : storedAll(request);
  });
  const auto flags = std::map<std::string, std::string>{{"new", "true"}, {"ttl", "1s"}, {"format", "lines"}};
  const auto ran = streamed(streamTo(server.url("/publish/c?a=b"), flags), "one\n");
  CHECK(ran.code == 0);
  CHECK(ran.out == "7-abc\n");
  CHECK(has(ran.err, "503 Service Unavailable: drains; retrying"));
  const auto requests = server.requests();
  CHECK(requests.at(0).starts_with("PUT /publish/c?a=b&new=true&ttl=1000ms HTTP/1.1\r\n"));
  CHECK(has(requests.at(0), "Idempotency-Key: "));
  CHECK(has(requests.at(0), "application/x-ndjson"));
  CHECK(requests.at(2) == requests.at(0));
}

TEST_CASE("an upload continues at the host's next address") {
  HttpStub server(storedAll);
  auto command = streamTo(server.url("/publish/c"));
  command.access.names = [](const std::string&) { return std::vector<std::string>{"no address", "127.0.0.1"}; };
  const auto ran = streamed(command, "one");
  CHECK(ran.code == 0);
  CHECK(has(ran.err, "retrying"));
}

TEST_CASE("a permanently rejected upload is not retried") {
  const auto refused = [](const std::string& status, const std::string& problem) {
    HttpStub server([&](const std::string&) { return respond(status, "application/problem+json", problem); });
    const auto ran = streamed(streamTo(server.url("/publish/c")), "one");
    CHECK(ran.code == 1);
    CHECK(server.requests().size() == 1);
    return ran.err;
  };
  CHECK(has(refused("409 Conflict", R"({"ended":"lost"})"), "the channel has ended: lost\n"));
  CHECK(has(refused("401 Unauthorized", R"({"detail":"expired"})"), "401 Unauthorized: expired\n"));
  CHECK(has(refused("405 Method Not Allowed", "<p>"), "too old"));
}

TEST_CASE("a stream command is parsed from the command line") {
  const auto nodes = streamTo("http://a/publish/c?t=1", {{"fallback", "http://b:1,http://c/x/publish/c"}}).nodes;
  CHECK(nodes.at(1).target == "/publish/c?t=1");
  CHECK(nodes.at(2).target == "/x/publish/c");
  CHECK(streamTo("http://a").key != streamTo("http://a").key);
  CHECK_FALSE(meansStream({{"event", "tick"}}));
  CHECK(has(parseStream({"http://a", "-"}, {{"new", "true"}}).error().text, "requires --stream"));
  CHECK_FALSE(parseStream({"http://a", "data"}, {{"stream", "true"}}).ok());
  CHECK_FALSE(parseStream({"http://a?end=false"}, {{"stream", "true"}}).ok());
  const std::map<std::string, std::string> wrong{
      {"event", "e"},           {"format", "xml"},         {"ttl", "soon"},
      {"writer-timeout", "2h"}, {"fallback", "https://b"}, {"idempotency-key", "a\r\nb"}};
  for (const auto& flag : wrong) {
    CHECK(has(parseStream({"http://a"}, {{"stream", "true"}, flag}).error().text, "--" + flag.first));
  }
}
