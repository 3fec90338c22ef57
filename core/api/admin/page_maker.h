#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "api/error_responder.h"
#include "api/request.h"
#include "api/waiting_requests.h"
#include "base/places.h"
#include "sse/loop.h"
#include "sse/metrics.h"

namespace sse::api {

/// Headers for responses with private data. They disable caching and content type sniffing.
inline constexpr http::Header kPrivateLines[] = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};

/// Renders expensive pages, such as `/status` and `/metrics`, on worker threads while their requests wait, so that no
/// event loop is blocked. Rejects a request if too many pages are in progress. Owned by an event loop's Api, and used
/// only on that loop.
class PageMaker {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    base::Places& places;        ///< slots for pages in progress
    base::Places& admin_places;  ///< reserved for admin.port, so that other clients cannot lock operators out
    const std::function<void(std::function<void()> work)>& offload;  ///< runs `work` on a worker
    Counter& refused;
    WaitingRequests& waiting;
    Loop& loop;
  };
  /// Sends the page as the response. [any]
  using Finish = std::function<void(std::string page)>;

  explicit PageMaker(const Parts& parts) : parts_(parts) {}

  /// Runs `make` on a worker and responds with its result. [loop]
  void answer(const Request& request, std::string_view content_type, std::function<std::string()> make) {
    const auto finish = begin(request, content_type);
    if (finish) offload([finish, make = std::move(make)] { finish(make()); });
  }

  /// Starts a page that needs several steps, and returns the function to call with the finished page. Returns an empty
  /// function if the request has been rejected. [loop]
  [[nodiscard]] Finish begin(const Request& request, std::string_view content_type) {
    const auto place = (request.connection.admin() ? parts_.admin_places : parts_.places).take();
    if (!place) {
      parts_.refused.add();
      request.connection.retryLater(
          503, "pages: too many status, metrics and channel list requests are in progress; retry later", retryAfter());
      return {};
    }
    const auto ticket = parts_.waiting.keep(request);
    return [this, ticket, place, type = std::string(content_type)](std::string page) {
      parts_.loop.post([this, ticket, place, type, page = std::move(page)] {
        parts_.waiting.goOn(ticket,
                            [&](const Request& asked) { asked.connection.respond(200, type, page, kPrivateLines); });
      });
    };
  }

  /// Runs `work` on a worker. Call it only between `begin` and `Finish`. [any]
  void offload(std::function<void()> work) const { parts_.offload(std::move(work)); }

 private:
  const Parts parts_;
};

}  // namespace sse::api
