#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sse/http_client.h"
#include "sse/loop.h"

namespace sse::conformance {

/// A mock of HTTP services: the test decides what they respond, and when. The test owns it and passes it to
/// `FakeHost::offerHttp`. It must outlive the plugin, and is used on the thread of the host's loop.
class FakeHttp {
 public:
  using Answer = Result<HttpAnswer>;

  /// Returns the response to a request.
  std::function<Answer(const HttpRequest& request)> answer = [](const HttpRequest& request) -> Answer {
    return Error{Code::Unavailable, "the test has no response for " + request.method + " " + request.url};
  };
  /// If true, requests stay pending until `release` is called or they time out.
  bool holds = false;
  std::vector<HttpRequest> requests;  ///< all requests received, in order

  /// Returns the number of pending requests.
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  /// Responds to the oldest pending request immediately. Returns false if there is none.
  bool release() {
    if (waiting_.empty()) return false;
    const auto call = waiting_.front();
    finish(call, answer(call->request));
    return true;
  }

  /// Creates the HTTP client that FakeHost passes to the plugin. Its requests go to this mock.
  std::unique_ptr<HttpClient> client(Loop& loop) { return std::make_unique<Client>(*this, loop); }

 private:
  struct Call {
    const HttpClient* client;
    HttpRequest request;
    HttpClient::Done done;
    Registration end = {};
  };

  class Client final : public HttpClient {
   public:
    Client(FakeHttp& http, Loop& loop) : http_(http), loop_(loop) {}
    ~Client() override {
      std::erase_if(http_.waiting_, [this](const auto& call) { return call->client == this; });
    }
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    void send(const HttpRequest& request, Done done) override {
      http_.requests.push_back(request);
      const auto call = std::make_shared<Call>(Call{this, request, std::move(done)});
      http_.waiting_.push_back(call);
      const std::weak_ptr<Call> weak = call;
      const auto end = [&http = http_, weak](Answer answer) {
        if (const auto waits = weak.lock()) http.finish(waits, std::move(answer));
      };
      const auto limit = "no response within " + std::to_string(request.timeout.count()) + " ms";
      call->end = loop_.after(request.timeout, [end, limit] { end(Error{Code::Timeout, limit}); });
      if (!http_.holds) loop_.post([end, answer = http_.answer(request)] { end(answer); });
    }

   private:
    FakeHttp& http_;
    Loop& loop_;
  };

  void finish(const std::shared_ptr<Call>& call, Answer answer) {
    if (std::erase(waiting_, call) == 0) return;
    call->end.cancel();
    call->done(std::move(answer));
  }

  std::deque<std::shared_ptr<Call>> waiting_;
};

}  // namespace sse::conformance
