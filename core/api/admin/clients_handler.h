#pragma once

#include "api/authorizer.h"
#include "api/request.h"
#include "channel/journal.h"
#include "presence/presence.h"

namespace sse::api {

/// Lists the clients that are present in a channel. Owned by an event loop's Api, and used only on that loop.
class ClientsHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Authorizer& authorizer;
    const presence::Presence& presence;
    const channel::Journal& journal;
  };
  explicit ClientsHandler(const Parts& parts) : parts_(parts) {}

  /// `GET /channels/{channel}/clients`, for clients that may read the channel. [loop]
  void list(const Request& request);

 private:
  void answer(const Request& request) const;

  const Parts parts_;
};

}  // namespace sse::api
