#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sse/channel_set.h"
#include "sse/event.h"
#include "sse/header.h"
#include "sse/plugin.h"
#include "sse/presence.h"
#include "sse/result.h"

namespace sse {

/// The paths that a protocol handles, and what it requires of the node.
struct Claim {
  /// Each path includes its subpaths: "/.well-known/mercure" also covers "/.well-known/mercure/subscriptions".
  std::vector<std::string> paths;
  /// Query parameters in which clients may send a token. The Authorization header takes precedence.
  std::vector<std::string> token_params = {};
  /// Cookies that may hold a token. They have the lowest precedence, and the first one that is present is used.
  std::vector<std::string> token_cookies = {};
  /// True if the plugin uses Subscription::present, which requires a transport that shares presence between nodes.
  bool presence = false;
  /// Maximum size of a request body in bytes, unless the operator has set limits.body. 0 selects that option's default.
  std::size_t most_body = 0;
  /// If true, a body of unknown length has no overall timeout unless the operator has set limits.body_time.
  /// limits.piece_time limits the time between its chunks.
  bool slow_bodies = false;
};

/// Who sent a request, as far as the auth plugins know.
struct Caller {
  enum class Kind : std::uint8_t {
    Nobody,       ///< there are no credentials
    Token,        ///< a token with a valid signature and validity period; `claims` is its payload
    Other,        ///< credentials without claims, such as an API key, which only the auth plugins can evaluate
    Refused,      ///< credentials that no auth plugin accepts, because of `reason`
    Unavailable,  ///< the credentials cannot be verified at the moment, because of `reason`
  };
  Kind kind = Kind::Nobody;
  std::string claims = {};      ///< a JSON object
  std::string token_type = {};  ///< the `typ` in the token's header, such as "at+jwt", or empty
  std::string reason = {};
  bool by_cookie = false;  ///< the credentials came from a cookie, so the request may be a cross-site forgery
  /// The token has permissions in an auth plugin's own format, such as the claim `sse`, which the auth plugins
  /// evaluate.
  bool has_rights = false;
};

/// A complete request. Its views are valid only during the call.
struct ProtocolRequest {
  std::string_view method;  ///< "GET"
  std::string_view path;    ///< as sent, without the query
  std::string_view query;   ///< as sent, without the '?'
  std::string_view body;
  std::span<const HeaderLine> headers;
  std::string_view base;  ///< the node's base URL as the client sees it, such as "https://hub.example.com"
  const Caller& caller;
  bool foreign = false;  ///< the request comes from a page of another origin that http.cors.origins does not list
  /// The node's JSON validator, which is much faster than a parser on large bodies. It accepts up to 64 levels of
  /// nesting and rejects a byte order mark. The pointer stays valid after the call, and is null in tests. [any]
  bool (*is_json)(std::string_view text) = nullptr;

  /// Returns the value of the first header with this name, or an empty view.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    for (const auto& line : headers) {
      if (sameWithoutCase(line.name, name)) return line.value;
    }
    return {};
  }
};

using HeaderLines = std::vector<std::pair<std::string, std::string>>;

/// An HTTP response. The node adds the CORS headers.
struct Reply {
  int status = 200;
  std::string type = {};  ///< the content type, such as "text/plain"
  std::string body = {};
  HeaderLines headers = {};
};

/// An event to publish, and the response to its publisher.
struct Publication {
  std::vector<std::string> channels;  ///< at least one; a subscriber to several of them receives the event once
  std::string id = {};                ///< the publisher's event ID in printable ASCII; empty to use the node's
  std::string event = {};
  std::string data = {};
  std::optional<std::uint64_t> retry_ms = {};
  bool restricted = false;  ///< only for subscribers with permission on one of the channels
  bool judged = false;  ///< the plugin has authorized the publish from the claims; otherwise the auth plugins decide
  /// Builds the response from the event's ID, or from the error that prevented publishing. [loop]
  std::function<Reply(const Result<std::string>& id)> reply = {};
};

/// A stream to open. Its client receives only events and comments: no position updates, `gap` or `token-expiring`.
struct Subscription {
  std::vector<std::string> channels;  ///< at least one, without duplicates
  /// The channels whose restricted events the stream receives, or null for none.
  std::shared_ptr<const ChannelSet> rights = {};
  bool judged = false;  ///< the plugin has authorized the client; otherwise the auth plugins decide
  /// Allows `channels` to contain patterns, as returned by ChannelPattern::name(), or kEveryChannel. Otherwise such
  /// names are rejected, because they may come from the client's input.
  bool patterns = false;
  std::string last_event_id = {};  ///< where to resume: "earliest" for all retained events, empty for new ones only
  /// Presence entries for this client while its stream is open. Each must set PresentClient::about. The node calls
  /// Protocol::told to turn them into join and leave events.
  std::vector<PresentClient> present = {};
  /// Returns the response headers. `complete` is true if no event after `last_event_id` is missing. [loop]
  std::function<HeaderLines(bool complete)> head = {};
};

class ChannelProtocol;

/// A plugin that implements another product's HTTP API. It receives a complete request and returns a value that
/// describes what to do. The node does the rest: it publishes, opens streams, keeps history and replicates events.
class SSE_PUBLIC Protocol : public Plugin {
 public:
  /// Called after the plugin has been configured. Must always return the same value. [control] [configured]
  [[nodiscard]] virtual Claim claim() const = 0;
  /// Must not block or throw, because it runs on the threads that serve connections. [any] [started]
  virtual std::variant<Reply, Publication, Subscription> handle(const ProtocolRequest& request) = 0;
  /// Returns the event that announces that an entry of Subscription::present has joined (`here`) or left, or nullopt to
  /// announce nothing. The client may be on another node. [control] [started]
  [[nodiscard]] virtual std::optional<Publication> told(const PresentClient& client, bool here) const {
    (void)client, (void)here;
    return std::nullopt;
  }
  /// This plugin as a ChannelProtocol, or null. [any]
  virtual ChannelProtocol* withChannels() { return nullptr; }
};

}  // namespace sse
