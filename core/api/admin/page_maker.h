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

/// Header lines of answers with private data: not to be cached, nor read as another type.
inline constexpr http::Header kPrivateLines[] = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};

/// Lets requests wait for pages that take time to make, so that workers make them and no loop stands still. Refuses a
/// page where too many are being made. Owned by the loop's Api, lives on its loop.
class PageMaker {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    base::Places& places;        ///< for pages that are being made
    base::Places& admin_places;  ///< the same of admin.port, which other clients must not shut out
    const std::function<void(std::function<void()> work)>& offload;  ///< runs `work` on a worker
    Counter& refused;
    WaitingRequests& waiting;
    Loop& loop;
  };
  /// Answers the request with the page. [any]
  using Finish = std::function<void(std::string page)>;

  explicit PageMaker(const Parts& parts) : parts_(parts) {}

  /// Answers the request with what `make` gives on a worker. [loop]
  void answer(const Request& request, std::string_view content_type, std::function<std::string()> make) {
    const auto finish = begin(request, content_type);
    if (finish) offload([finish, make = std::move(make)] { finish(make()); });
  }

  /// The same for a page that needs more than one step: its maker calls `Finish`. Empty: the request has been refused.
  /// [loop]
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

  /// Runs `work` on a worker. Only between `begin` and `Finish`. [any]
  void offload(std::function<void()> work) const { parts_.offload(std::move(work)); }

 private:
  const Parts parts_;
};

}  // namespace sse::api
