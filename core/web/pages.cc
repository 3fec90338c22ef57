#include "web/pages.h"

#include <utility>
#include <vector>

#include "web/documents.h"

namespace sse::web {
namespace {

void serve(server::Exchange& connection, const http::Head& head, const Document& document,
           std::vector<http::Header> headers) {
  headers.insert(headers.end(),
                 {{"ETag", document.etag}, {"Cache-Control", "no-cache"}, {"X-Content-Type-Options", "nosniff"}});
  // A substring search is enough, because the quotes prevent one ETag from matching part of another.
  const bool kept = head.header("If-None-Match").find(document.etag) != std::string_view::npos;
  if (kept) return connection.respond(304, "", "", headers);
  connection.respond(200, document.type, document.text, headers);
}

void servePage(server::Exchange& connection, const http::Head& head, const Document& page,
               std::vector<http::Header> headers = {}) {
  headers.insert(headers.end(), {{"Content-Security-Policy", page.policy},
                                 {"Cross-Origin-Resource-Policy", "same-origin"},
                                 {"Referrer-Policy", "no-referrer"},
                                 {"X-Frame-Options", "DENY"}});
  serve(connection, head, page, std::move(headers));
}

}  // namespace

void serveStartPage(server::Exchange& connection, const http::Head& head, bool has_console) {
  servePage(connection, head, has_console ? kStartPageWithConsole : kStartPage, {{"Vary", "Accept"}});
}

void serveConsole(server::Exchange& connection, const http::Head& head, bool has_console) {
  if (!has_console) return connection.problem(404, "path: not served, as console.enabled is false");
  servePage(connection, head, kConsolePage);
}

void serveEventsModule(server::Exchange& connection, const http::Head& head) {
  serve(connection, head, kEventsModule, {});
}

void serveOpenApi(server::Exchange& connection, const http::Head& head) { serve(connection, head, kOpenApi, {}); }

}  // namespace sse::web
