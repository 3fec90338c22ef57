#pragma once

#include <span>

#include "http/router.h"

namespace sse::api {

/// What a route does.
enum class Verb : int {
  Subscribe,
  SubscribeMany,
  SubscribeClient,
  Poll,
  Values,
  Publish,
  PublishClient,
  PublishAll,
  PublishBatch,
  RemoveValue,
  Grow,
  UploadOffset,
  Renew,
  EventsModule,
  OpenApi,
  Protocol,  ///< of a plugin
  DeleteClient,
  DeleteChannel,
  DeleteNamedChannel,  ///< the name is in the query
  Export,
  ExportChannels,
  Status,
  Channels,
  Channel,
  Clients,
  LookUp,
  TryToken,
  Live,
  Ready,
  Startup,
  Metrics,
  Console,
};

/// Whether the route is also on `admin.port`.
constexpr bool onAdminPort(Verb verb) { return verb >= Verb::Status; }

/// The HTTP interface, as one table. A route's id is its Verb.
std::span<const http::Route> routes();
const http::Router& router();

}  // namespace sse::api
