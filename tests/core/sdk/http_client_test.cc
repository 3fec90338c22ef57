#include <doctest/doctest.h>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"
#include "sse/http_client/client.h"
#include "support/http_endpoint.h"
#include "support/silent_port.h"

using namespace sse;
using namespace std::chrono_literals;
using test::Endpoint;
using test::SilentPort;

namespace {

using Answer = Result<HttpAnswer>;

/// A client and a server.
struct Web {
  conformance::PollLoop loop;
  conformance::FakeHost host{loop, "self", "self"};
  Endpoint server{loop};
  Gauge open;
  Counter refused_requests;
  Counter refused_answers;
  std::unique_ptr<HttpClient> client;

  explicit Web(HttpClientSettings settings = {}, http_client::Names names = http_client::systemNames) {
    settings.open = &open;
    client = std::make_unique<http_client::Client>(
        host, http_client::Terms{std::move(settings), std::move(names), refused_requests, refused_answers});
    server.answer = Endpoint::ok("hello");
  }

  /// A request and what became of it.
  struct Asked {
    std::optional<Answer> answer;
    int answers = 0;
    [[nodiscard]] Code code() const { return answer->error().code; }
  };
  std::shared_ptr<Asked> send(const HttpRequest& request) {
    auto asked = std::make_shared<Asked>();
    client->send(request, [asked](Answer answer) {
      asked->answer = std::move(answer);
      ++asked->answers;
    });
    CHECK(asked->answers == 0);
    return asked;
  }
  std::shared_ptr<Asked> get() { return send({.url = server.url()}); }
  bool until(const std::function<bool()>& done) { return loop.runUntil(done); }
  Answer ask(const HttpRequest& request) {
    const auto asked = send(request);
    REQUIRE(until([&] { return asked->answers > 0; }));
    return *asked->answer;
  }
  /// Waits until the server has got so many requests.
  void arrived(std::size_t count) {
    REQUIRE(until([&] { return server.asked.size() == count; }));
  }
};

/// A server with the addresses `first`, where nobody answers well, and 127.0.0.1.
struct TwoAddresses : Web {
  int look_ups = 0;

  explicit TwoAddresses(const std::string& first)
      : Web({.connections = 2}, [this, first](const std::string& name) {
          CHECK(name == "login.test");
          ++look_ups;
          return http_client::Addresses{first, "127.0.0.1"};
        }) {}

  HttpRequest request() { return {.url = "http://login.test:" + std::to_string(server.port()) + "/", .timeout = 60s}; }
};

}  // namespace

TEST_CASE("a request and its response are transferred unchanged") {
  Web web;
  web.server.answer = "HTTP/1.1 404 Not Found\r\nX-A: 1\r\nx-a: 2\r\nContent-Length: 4\r\n\r\nnone";
  const auto answer =
      web.ask({.url = web.server.url() + "#part", .method = "PUT", .headers = {{"X-Key", "a b"}}, .body = "text"});
  REQUIRE(answer.ok());
  CHECK(answer->status == 404);
  CHECK(answer->header("X-A") == "1, 2");
  CHECK(answer->body == "none");
  const auto& asked = web.server.asked.at(0);
  CHECK(asked.head == "PUT /auth?key=hidden HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(web.server.port()) +
                          "\r\nX-Key: a b\r\nUser-Agent: sse-cluster\r\nContent-Length: 4");
  CHECK(asked.body == "text");
}

TEST_CASE("a connection is reused, and closed after 30 idle seconds") {
  Web web;
  for (int i = 0; i < 3; ++i) CHECK(web.ask({.url = web.server.url()}).ok());
  CHECK(web.server.connections == 1);
  CHECK(web.open.value() == 1);
  web.loop.skip(30s);
  CHECK(web.until([&] { return web.open.value() == 0; }));
  CHECK(web.ask({.url = web.server.url()}).ok());
  CHECK(web.server.connections == 2);
}

TEST_CASE("an idempotent request is retried once if the server has just closed its connection") {
  for (const bool repeatable : {true, false}) {
    CAPTURE(repeatable);
    Web web;
    CHECK(web.ask({.url = web.server.url()}).ok());
    web.server.answer.clear();
    const auto asked = web.send({.url = web.server.url(), .method = "POST", .body = "{}", .repeatable = repeatable});
    web.arrived(2);
    web.server.answer = Endpoint::ok("again");
    web.server.hangUp(1);
    REQUIRE(web.until([&] { return asked->answers > 0; }));
    CHECK(asked->answer->ok() == repeatable);
    CHECK(web.server.asked.size() == (repeatable ? 3 : 2));
    if (!repeatable) CHECK(asked->answer->error().text == "the connection was closed without a response");
  }
}

TEST_CASE("a request that fails on a new connection is not sent again") {
  Web web;
  web.server.answer.clear();
  const auto asked = web.get();
  web.arrived(1);
  web.server.hangUp(1);
  REQUIRE(web.until([&] { return asked->answers > 0; }));
  CHECK(asked->code() == Code::Unavailable);
  CHECK(web.server.asked.size() == 1);
}

TEST_CASE("requests to a slow server time out, including queued ones") {
  Web web({.connections = 1});
  web.server.answer.clear();
  const auto slow = web.send({.url = web.server.url(), .timeout = 5s});
  const auto waits = web.send({.url = web.server.url(), .timeout = 5s});
  const auto patient = web.send({.url = web.server.url(), .timeout = 60s});
  web.arrived(1);
  web.server.say(1, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhel");
  web.loop.skip(5s);
  REQUIRE(web.until([&] { return slow->answers > 0 && waits->answers > 0; }));
  CHECK(slow->code() == Code::Timeout);
  CHECK(slow->answer->error().text == "no response within 5000 ms");
  CHECK(waits->code() == Code::Timeout);
  web.arrived(2);
  web.server.say(2, Endpoint::ok("hello"));
  REQUIRE(web.until([&] { return patient->answers > 0; }));
  CHECK(patient->answer->ok());
}

TEST_CASE("an oversized response is rejected based on its headers") {
  Web web({.answer_size = 4});
  const auto answer = web.ask({.url = web.server.url()});
  REQUIRE_FALSE(answer.ok());
  CHECK(answer.error().code == Code::TooLarge);
  CHECK(answer.error().text == "response: expected at most 4 bytes");
  CHECK(web.refused_answers.value() == 1);
  CHECK(web.open.value() == 0);
}

TEST_CASE("an invalid or truncated response causes an error that describes it") {
  Web web;
  web.server.answer = "SSH-2.0-OpenSSH\r\n\r\n";
  CHECK(web.ask({.url = web.server.url()}).error().text == "expected an HTTP/1.1 response, got \"SSH-2.0-OpenSSH\"");
  web.server.answer.clear();
  const auto half = web.get();
  web.arrived(2);
  web.server.say(2, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhel");
  web.server.hangUp(2);
  REQUIRE(web.until([&] { return half->answers > 0; }));
  CHECK(half->answer->error().text == "the response was truncated");
}

TEST_CASE("a redirect is returned instead of followed") {
  Web web;
  web.server.answer = "HTTP/1.1 302 Found\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n";
  const auto answer = web.ask({.url = web.server.url()});
  REQUIRE(answer.ok());
  CHECK(answer->status == 302);
  CHECK(answer->header("location") == "/elsewhere");
  CHECK(web.server.asked.size() == 1);
}

TEST_CASE("connections to a server are bounded, and so are the requests that wait for one") {
  Web web({.connections = 2, .waiting = 3});
  web.server.answer.clear();
  std::vector<std::shared_ptr<Web::Asked>> all;
  for (int i = 0; i < 5; ++i) all.push_back(web.get());
  const auto refused = web.get();
  web.loop.turn();
  REQUIRE(refused->answers == 1);
  CHECK(refused->code() == Code::LimitReached);
  CHECK(refused->answer->error().text == "expected at most 3 waiting requests, got one more");
  CHECK(web.refused_requests.value() == 1);
  Endpoint other(web.loop);
  other.answer = Endpoint::ok("hello");
  CHECK(web.ask({.url = other.url()}).ok());
  for (std::size_t i = 0; i < 5; ++i) {
    REQUIRE(web.until([&] { return web.server.asked.size() > i; }));
    web.server.say(web.server.asked[i].connection, Endpoint::ok("hello"));
  }
  REQUIRE(web.until([&] { return all.back()->answers > 0; }));
  for (const auto& each : all) CHECK(each->answer->ok());
  CHECK(web.server.connections == 2);
}

TEST_CASE("a request fails if its host name does not resolve or the lookup cannot be queued") {
  Web web({}, [](const std::string& name) -> Result<http_client::Addresses> {
    return Error{Code::Unavailable, name + ": Name or service not known"};
  });
  CHECK(web.ask({.url = "http://nowhere.test/"}).error().text == "nowhere.test: Name or service not known");
  web.host.offloadWith([&](const auto&, auto done) { web.loop.post(std::move(done)); });
  CHECK(web.ask({.url = "http://nowhere.test/"}).error().text ==
        "nowhere.test: too many calls are waiting for a worker thread");
}

TEST_CASE("the error for a refused connection names the address") {
  Web web;
  const auto url = web.server.url();
  web.server.down();
  const auto answer = web.ask({.url = url});
  REQUIRE_FALSE(answer.ok());
  CHECK(answer.error().text == "127.0.0.1: Connection refused");
}

TEST_CASE("destroying a client cancels its requests without callbacks, even from within a callback") {
  Web web({.connections = 1});
  web.server.answer.clear();
  const auto under_way = web.get();
  const auto waits = web.get();
  const auto malformed = web.send({.url = "nonsense"});
  web.arrived(1);
  CHECK(malformed->answers == 1);
  const auto posted = web.send({.url = "nonsense"});
  web.client.reset();
  CHECK(web.open.value() == 0);
  web.loop.skip(60s);
  for (int i = 0; i < 5; ++i) web.loop.turn();
  CHECK(under_way->answers + waits->answers + posted->answers == 0);

  Web other;
  bool answered = false;
  other.client->send({.url = other.server.url()}, [&](const Answer&) {
    other.client.reset();
    answered = true;
  });
  CHECK(other.until([&] { return answered; }));
}

TEST_CASE("over HTTPS, nothing is sent before the certificate is verified") {
  const auto tls = std::make_shared<conformance::FakeTls>();
  Web web({.tls = tls});
  tls->failure = Error{Code::Unauthenticated, "TLS certificate verify failed"};
  const auto refused = web.ask({.url = web.server.url("https")});
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().code == Code::Unauthenticated);
  CHECK(web.server.asked.empty());
  tls->failure.reset();
  CHECK(web.ask({.url = web.server.url("https")}).ok());
  CHECK(web.ask({.url = web.server.url("https")}).ok());
  CHECK(tls->names == std::vector<std::string>{"127.0.0.1", "127.0.0.1"});
  const auto plain = Web().ask({.url = "https://a.test/"});
  CHECK(plain.error().code == Code::Unsupported);
}

TEST_CASE("a malformed request is rejected, and the error contains no secret") {
  Web web;
  for (const auto& [request, text] : std::vector<std::pair<HttpRequest, std::string>>{
           {{.url = "ftp://a/"}, "expected an http or https URL"},
           {{.url = "http://ann:pw@a/"},
            "expected a URL without a user name or password; use an Authorization header instead"},
           {{.url = "http://a/", .method = "GET /"}, "method: expected one like GET, got \"GET /\""},
           {{.url = "http://a/", .headers = {{"A B", "c"}}}, "headers: expected the name of a header, got \"A B\""},
           {{.url = "http://a/", .headers = {{"host", "c"}}},
            "headers: host is set by the client itself; leave it out"},
           {{.url = "http://a/", .headers = {{"A", "b\r\nC: d"}}},
            "headers: A: expected a value without line breaks and control characters"}}) {
    const auto answer = web.ask(request);
    REQUIRE_FALSE(answer.ok());
    CHECK(answer.error().code == Code::InvalidArgument);
    CHECK(answer.error().text == text);
  }
}

TEST_CASE("a host without an HTTP client returns an error") {
  Web web;
  const auto client = web.host.Host::httpClient({});
  REQUIRE_FALSE(client.ok());
  CHECK(client.error().code == Code::Unsupported);
  CHECK(client.error().text == "this host offers no HTTP client");
}

TEST_CASE("an unresponsive address causes one delay, and later requests try the other address first") {
  TwoAddresses web(SilentPort::kAddress);
  const SilentPort silent(web.server.port());
  const auto asked = web.send(web.request());
  REQUIRE(web.until([&] { return web.look_ups == 1; }));
  web.loop.turn();
  web.loop.skip(29s);
  web.loop.turn();
  CHECK(web.server.connections == 0);
  web.loop.skip(1s);
  REQUIRE(web.until([&] { return asked->answers > 0; }));
  CHECK(asked->answer->ok());
  web.server.hangUp(1);
  CHECK(web.ask(web.request()).ok());
  CHECK(web.server.connections == 2);
}

TEST_CASE("after an address whose certificate was rejected, the next request begins with another") {
  const auto tls = std::make_shared<conformance::FakeTls>();
  Web web({.tls = tls}, [](const std::string&) { return http_client::Addresses{SilentPort::kAddress, "127.0.0.1"}; });
  Endpoint expired(web.loop, SilentPort::kAddress, web.server.port());
  expired.answer = Endpoint::ok("expired");
  const HttpRequest request{.url = "https://login.test:" + std::to_string(web.server.port()) + "/"};
  tls->failure = Error{Code::Unauthenticated, "TLS certificate has expired"};
  CHECK_FALSE(web.ask(request).ok());
  tls->failure.reset();
  CHECK(web.ask(request)->body == "hello");
}

TEST_CASE("after a timeout, the next request starts with another address") {
  TwoAddresses web(SilentPort::kAddress);
  Endpoint hangs(web.loop, SilentPort::kAddress, web.server.port());
  const auto asked = web.send(web.request());
  REQUIRE(web.until([&] { return hangs.asked.size() == 1; }));
  web.loop.skip(60s);
  REQUIRE(web.until([&] { return asked->answers > 0; }));
  CHECK_FALSE(asked->answer->ok());
  CHECK(web.ask(web.request()).ok());
  CHECK(hangs.asked.size() == 1);
}
