#pragma once

#include <memory>
#include <string>

#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/protocol/change_handler.h"
#include "api/publish/publish_handler.h"
#include "api/request.h"
#include "api/subscribe/subscribe_handler.h"

namespace sse::api {

/// Serves the paths of protocol plugins. It identifies the caller, lets the plugin interpret the request, and executes
/// the result. Owned by an event loop's Api, and used only on that loop.
class ProtocolHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    const ErrorResponder& errors;
    Authorizer& authorizer;
    PublishHandler& publishes;
    SubscribeHandler& subscribes;
    const access::Cors& cors;
    const net::Networks& trusted_proxies;
    Logger& log;
  };
  ProtocolHandler(const Parts& parts, const ChangeHandler::Parts& changes)
      : parts_(parts), changes_(changes), limited_expressions_(changes.node.counters->limited_expressions) {}

  /// Handles a request for a path that belongs to the plugin `protocol`. [loop]
  void handle(const Request& request, const Protocols::Entry& protocol);

 private:
  void ask(const Request& request, const Protocols::Entry& protocol, const Caller& caller, const Decision& decision);
  void publish(const Request& request, const std::shared_ptr<const Publication>& publication, const Decision& decision);
  [[nodiscard]] std::string baseOf(const Request& request) const;

  const Parts parts_;
  ChangeHandler changes_;
  Counter& limited_expressions_;
};

}  // namespace sse::api
