#pragma once

#include <string_view>

namespace sse::web {

/// A page or script that is embedded in the binary. It loads no external resources and contains no runtime data.
/// cmake/Documents.cmake generates these from the folders of core/web, of which generated/ contains the scripts.
struct Document {
  std::string_view text;  ///< UTF-8
  std::string_view type;  ///< Content-Type
  /// The Content-Security-Policy, which allows only the page's own style and script, identified by their hashes. Empty
  /// if the document is not a page.
  std::string_view policy;
  std::string_view etag;  ///< includes the quotes; changes whenever the text does
};

extern const Document kConsolePage;           ///< `GET /console`; fetches its data with the usual permission checks
extern const Document kStartPage;             ///< `GET /` for browsers
extern const Document kStartPageWithConsole;  ///< `GET /` for browsers if the console is enabled
extern const Document kEventsModule;          ///< `GET /events.js`
extern const Document kOpenApi;               ///< `GET /openapi.json`

}  // namespace sse::web
