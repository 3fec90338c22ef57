#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/publish_handler.h"
#include "api/request.h"

namespace sse::api {

class Writer;

/// The requests that make a channel grow and end it. Owns the writers of its loop. Owned by the loop's Api, lives on
/// its loop.
class GrowHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    Node& node;
    Authorizer& authorizer;
    const ErrorResponder& errors;
    PublishHandler& publishes;
    Publisher& publisher;
    WaitingRequests& waiting;
    net::EventLoop& loop;
  };
  explicit GrowHandler(const Parts& parts) : parts_(parts) {}
  /// Before the first request. [loop]
  void attach(server::HttpServer& server) { server_ = &server; }

  /// `PUT /publish/{channel}`, whose body has not been read. [loop]
  void grow(const Request& request);
  /// `HEAD /publish/{channel}`: how much the channel has of a body. [loop]
  void tell(const Request& request);
  /// `POST /publish/{channel}?end=`. False: the request is an ordinary publish, and is not answered. [loop]
  bool end(const Request& request);

  /// Writers with these credentials get 401. [loop]
  void revoke(std::span<const std::uint64_t> credentials);
  /// All writers get 503, to go on at another node. [loop]
  void drain();

 private:
  void start(const Request& request, const Decision& publisher);
  /// Calls `next` once the node knows what a log has of the request's channel.
  void whenKnown(const Request& request, const std::function<void(const Request&)>& next);
  void tellOffset(const Request& request, std::uint64_t key) const;
  void appendEnd(const Request& request, const Decision& publisher, channel::Ending ending) const;
  void tick();

  const Parts parts_;
  server::HttpServer* server_ = nullptr;
  std::vector<std::shared_ptr<Writer>> writers_;
  Registration ticker_;
};

}  // namespace sse::api
