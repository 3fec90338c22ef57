#include "client/call.h"

#include <Poco/Net/ServerSocket.h>
#include <Poco/Net/StreamSocket.h>
#include <doctest/doctest.h>
#include <string>

TEST_CASE("a call receives a response while it is still uploading, even if the server has closed") {
  Poco::Net::ServerSocket listener(Poco::Net::SocketAddress("127.0.0.1", 0));
  sse::client::Call call({.port = listener.address().port()}, "127.0.0.1");
  call.ask(Poco::Net::HTTPRequest("PUT", "/"));
  auto server = listener.acceptConnection();
  while (!call.flushed()) REQUIRE_FALSE(call.step().value());
  const std::string refusal = "HTTP/1.1 409 Conflict\r\nContent-Length: 2\r\n\r\nno";
  server.sendBytes(refusal.data(), static_cast<int>(refusal.size()));
  server.close();  // with the request unread, which resets the connection
  auto wait = call.wait();
  REQUIRE(::poll(&wait, 1, 10000) == 1);
  call.sendChunk("more");
  const auto answer = call.step();
  REQUIRE(answer.ok());
  CHECK(answer->value().status == 409);
}
