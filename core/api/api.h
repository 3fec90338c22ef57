#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/admin/admin_handler.h"
#include "api/admin/clients_handler.h"
#include "api/admin/pages_handler.h"
#include "api/admin/users_handler.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/export/export_handler.h"
#include "api/node.h"
#include "api/protocol/protocol_handler.h"
#include "api/publish/grow_handler.h"
#include "api/publish/publish_handler.h"
#include "api/publish/publisher.h"
#include "api/request.h"
#include "api/subscribe/renew_handler.h"
#include "api/subscribe/subscribe_handler.h"
#include "api/waiting_requests.h"
#include "server/http_server.h"

namespace sse::api {

/// The HTTP interface of one loop: finds the route of each request and calls its handler. Makes the handlers and gives
/// each what it needs, so that this class is the map of the room. Owned by its node loop, lives on its loop.
class Api final : public server::Handler {
 public:
  Api(Node& node, unsigned number, net::EventLoop& loop, stream::Streamer& streamer);
  /// `server` calls this. Before the first request. [loop]
  void attach(server::HttpServer& server);

  void onRequest(server::Exchange& connection, const http::Head& head, std::string_view body) override;
  bool readsBody(const http::Head& head) override;
  bool needsNoBody(const http::Head& head) override;
  http::BodyTerms bodyTerms(std::string_view path) override;
  std::unique_ptr<http::BodyRoom> bodyRoom(const server::Origin& origin) override;
  void onHangUp(const server::ConnectionId& id) override { waiting_.onHangUp(id); }
  void settle() override { publisher_.flush(); }
  std::string linesFor(const server::Exchange& connection, const http::Head& head) override;
  void onRefused(const server::Exchange& connection, int status, std::string_view type,
                 std::string_view body) override {
    errors_.note(connection, status, type, body);
  }

  /// Credentials count no more: their streams end, and requests that wait open none. [loop]
  void revoke(const stream::RevokedCredentials& credentials);
  /// The node is about to close its connections: writers are sent to another one. [loop]
  void drain() { grows_.drain(); }

 private:
  void dispatch(const Request& request);
  void channel(const Request& request);
  void deleteNamedChannel(const Request& request);
  void probe(const Request& request) const;
  void answerOptions(server::Exchange& connection, const http::Head& head, std::string_view allow) const;
  /// Hands a connection that changes to another protocol than HTTP to the plugin that speaks it, as peers do to link.
  /// False: no plugin does, and the request is to be answered as any other (RFC 9110 7.8).
  bool upgrade(server::Exchange& exchange, const http::Head& head) const;

  Node& node_;
  net::EventLoop& loop_;
  server::HttpServer* server_ = nullptr;
  stream::Streamer& streamer_;
  std::string lines_;  ///< header lines for the answer to the request being handled; kept for its memory

  // What handlers share.
  publish::Appender appender_;
  Publisher publisher_;
  ErrorResponder errors_;
  WaitingRequests waiting_;
  Authorizer authorizer_;

  // A handler for each group of routes, behind the parts that it alone needs.
  PublishHandler publishes_;
  GrowHandler grows_;
  StreamAdmission stream_admission_;
  ViewQueue views_;
  StartFinder starts_;
  SubscribeHandler subscribes_;
  PageMaker page_maker_;
  PagesHandler pages_;
  ProtocolHandler protocols_;
  RenewHandler renewals_;
  AdminHandler admin_;
  ClientsHandler clients_;
  UsersHandler users_;
  ExportHandler exports_;
};

}  // namespace sse::api
