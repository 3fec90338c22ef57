#pragma once

#include "http/head.h"
#include "server/exchange.h"

/// Serves the embedded pages and scripts. They contain no runtime data, so they need no authorization. Each function
/// responds to the request `head`. [loop]
namespace sse::web {

/// `GET /` for a browser.
void serveStartPage(server::Exchange& connection, const http::Head& head, bool has_console);

/// `GET /console`
void serveConsole(server::Exchange& connection, const http::Head& head, bool has_console);

/// `GET /events.js`
void serveEventsModule(server::Exchange& connection, const http::Head& head);

/// `GET /openapi.json`
void serveOpenApi(server::Exchange& connection, const http::Head& head);

}  // namespace sse::web
