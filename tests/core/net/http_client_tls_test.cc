#include "core/net/tls_world.h"
#include "net/socket.h"
#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"

using namespace sse;

namespace {

/// An HTTPS server on the loopback that greets everybody, by `certificate`.
class Greeter {
 public:
  Greeter(conformance::PollLoop& loop, const std::string& certificate) : loop_(loop) {
    net::TlsSettings settings;
    settings.certificates = {certificate};
    settings.keys = {certificate + ".key"};
    context_ = net::TlsContext::create(settings).value();
    listener_ = net::listenOn({.address = "127.0.0.1"}).value();
    listening_ = loop.watch(listener_.get(), kReadable, [this](std::uint32_t) { accept(); });
  }

  [[nodiscard]] std::string url() const {
    return "https://127.0.0.1:" + std::to_string(net::localPort(listener_.get())) + "/";
  }

 private:
  void accept() {
    reading_.cancel();
    const int fd = ::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    peer_ = {base::Fd(fd), net::Ticket(), std::make_unique<net::TlsSession>(context_, fd)};
    reading_ = loop_.watch(fd, kReadable, [this](std::uint32_t) { read(); });
  }
  void read() {
    std::array<char, 4096> request{};
    const auto got = peer_.receive(request);
    if (got > 0) peer_.send("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello");
    if (got == 0) reading_.cancel();
  }

  conformance::PollLoop& loop_;
  std::shared_ptr<const net::TlsContext> context_;
  base::Fd listener_;
  net::Connected peer_;
  Registration listening_;
  Registration reading_;
};

}  // namespace

TEST_CASE("a plugin's HTTP client requires a server certificate that is valid for the URL") {
  test::Certificates files;
  const auto good = files.make("good.pem", "-subj /CN=good -addext subjectAltName=IP:127.0.0.1");
  const auto other_name = files.make("other.pem", "-subj /CN=other -addext subjectAltName=DNS:other.example");
  conformance::PollLoop loop;
  conformance::FakeHost host(loop, "self", "self");
  const auto ask = [&](const std::string& certificate, const std::string& trusted) {
    Greeter server(loop, certificate);
    const auto tls = net::TlsConnector::create(TlsClientSettings{.options = "test", .ca_file = trusted});
    const auto client = host.httpClient({.tls = tls.value()}).value();
    std::optional<Result<HttpAnswer>> answer;
    client->send({.url = server.url()}, [&](Result<HttpAnswer> came) { answer = std::move(came); });
    REQUIRE(loop.runUntil([&] { return answer.has_value(); }));
    return *answer;
  };
  CHECK(ask(good, good)->body == "hello");
  const auto untrusted = ask(good, other_name);
  REQUIRE_FALSE(untrusted.ok());
  CHECK(untrusted.error().code == Code::Unauthenticated);
  CHECK(untrusted.error().text.starts_with("TLS "));
  const auto misnamed = ask(other_name, other_name);
  REQUIRE_FALSE(misnamed.ok());
  CHECK(misnamed.error().code == Code::Unauthenticated);
  CHECK(misnamed.error().text.ends_with("expected 127.0.0.1"));
}
