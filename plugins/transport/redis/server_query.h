#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "shared/lifetime.h"
#include "sse/host.h"
#include "transport/redis/config.h"
#include "transport/redis/connection.h"
#include "transport/redis/master_resolver.h"
#include "transport/redis/session.h"

namespace sse::redis {

/// Sends INFO and a few other commands to one server, on a connection of its own. It tries each address of the server's
/// host name in turn. Owned by the SlotLocator or the Handover; destroying it cancels the query. [control]
class ServerQuery {
 public:
  struct Response {
    Place place;  ///< the address and the certificate name that worked
    ServerInfo info;
    std::vector<Result<Reply>> replies;  ///< one for each command
  };
  using Command = std::vector<std::string>;
  /// Chooses the next command from the replies so far. An empty command ends the query.
  using NextCommand = std::function<Command(const Response& response)>;
  struct Request {
    Endpoint endpoint;
    std::vector<std::string> tls_names;  ///< the certificate must contain one of them; not empty
    NextCommand next_command = {};       ///< null if INFO is enough
    Duration timeout{3'000};             ///< applies to the login at each address, and then to each command
  };
  using Done = std::function<void(const Result<Response>& response)>;

  /// Starts the query. `done` is called once, from the event loop, and may destroy this object. An error begins with
  /// the server's address.
  ServerQuery(Host& host, const RedisConfig& config, Request request, Done done);
  ServerQuery(const ServerQuery&) = delete;
  ServerQuery& operator=(const ServerQuery&) = delete;

 private:
  void tryNextPlace();
  void restartTimeout();
  void sendNextCommand();
  void onBroken(const Error& error);
  void finish(Result<Response> result);

  Host& host_;
  const RedisConfig& config_;
  const Request request_;
  Done done_;
  std::deque<Place> untried_;
  Response response_;
  bool is_finished_ = false;
  Error error_;  ///< the first connection error, which is reported if all addresses fail
  std::unique_ptr<Connection> connection_;
  Registration timer_;
  Lifetime alive_;
};

}  // namespace sse::redis
