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

/// What a protocol answers for.
struct Claim {
  /// Each with everything below it: "/.well-known/mercure" has "/.well-known/mercure/subscriptions", too.
  std::vector<std::string> paths;
  /// Names in the query under which its clients send a token. The header Authorization counts before them.
  std::vector<std::string> token_params = {};
  /// Names of cookies that may hold one. They count last, and the first of them that is there.
  std::vector<std::string> token_cookies = {};
  /// It uses Subscription::present: then the node needs a transport that tells other nodes who is there.
  bool presence = false;
  /// Bytes that the body of a request may have, unless the operator has set limits.body; 0: the default of that.
  std::size_t most_body = 0;
  /// A body of unknown length may take any time, with limits.piece_time between its pieces, unless the operator has set
  /// limits.body_time.
  bool slow_bodies = false;
};

/// Who sent a request, as far as the auth plugins know.
struct Caller {
  enum class Kind : std::uint8_t {
    Nobody,       ///< there are no credentials
    Token,        ///< a token whose signature and times are right: `claims` is what it says
    Other,        ///< credentials without claims, such as an API key: only the auth plugins can judge them
    Refused,      ///< credentials that no auth plugin accepts, because of `reason`
    Unavailable,  ///< nobody can tell now, because of `reason`
  };
  Kind kind = Kind::Nobody;
  std::string claims = {};      ///< a JSON object
  std::string token_type = {};  ///< `typ` of the token's header, as "at+jwt"; empty: it has none
  std::string reason = {};
  bool by_cookie = false;  ///< a browser may have sent them without its user's will
  /// The token has rights of the auth plugin's own, such as the claim `sse`: by them the auth plugins judge it.
  bool has_rights = false;
};

/// One whole request. Views are valid during the call only.
struct ProtocolRequest {
  std::string_view method;  ///< "GET"
  std::string_view path;    ///< as sent, without the query
  std::string_view query;   ///< as sent, without the '?'
  std::string_view body;
  std::span<const HeaderLine> headers;
  std::string_view base;  ///< how the client names this node: "https://hub.example.com"
  const Caller& caller;
  bool foreign = false;  ///< from a page of another origin that http.cors.origins does not list
  /// The node's check of JSON, for large bodies: it is many times as fast as a parser. It takes 64 levels of nesting,
  /// and no byte order mark. It may be kept, and is null in tests. [any]
  bool (*is_json)(std::string_view text) = nullptr;

  /// The value of the first header of that name; empty: there is none.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    for (const auto& line : headers) {
      if (sameWithoutCase(line.name, name)) return line.value;
    }
    return {};
  }
};

using HeaderLines = std::vector<std::pair<std::string, std::string>>;

/// An answer. Besides its own headers it gets those of CORS.
struct Reply {
  int status = 200;
  std::string type = {};  ///< of the body, as "text/plain"
  std::string body = {};
  HeaderLines headers = {};
};

/// An event to be published, and the answer to its publisher.
struct Publication {
  std::vector<std::string> channels;  ///< at least one; who reads several of them gets the event once
  std::string id = {};                ///< the publisher's own, of printable ASCII characters; empty: the node's
  std::string event = {};
  std::string data = {};
  std::optional<std::uint64_t> retry_ms = {};
  bool restricted = false;  ///< only for subscribers with a right on one of the channels
  bool judged = false;  ///< the plugin has found the right to publish in the claims; else the auth plugins are asked
  /// Makes the answer of the event's id, or of the reason why it was not published. [loop]
  std::function<Reply(const Result<std::string>& id)> reply = {};
};

/// A stream to be opened. Its client gets events and comments, and nothing else of the node: no position, no `gap`, no
/// `token-expiring`.
struct Subscription {
  std::vector<std::string> channels;  ///< at least one, none twice
  /// Whose restricted events the stream gets; null: none.
  std::shared_ptr<const ChannelSet> rights = {};
  bool judged = false;  ///< the plugin lets the client in; else the auth plugins are asked
  /// `channels` may hold patterns, as ChannelPattern::name() gives them, or kEveryChannel: all. Without it such names
  /// are refused, as a client may have sent them.
  bool patterns = false;
  std::string last_event_id = {};  ///< where the client stands; "earliest": all that is kept; empty: from now on
  /// Presence entries for this client while its stream is open. Each has an `about`. Protocol::told makes events of it.
  std::vector<PresentClient> present = {};
  /// Headers of the answer. `complete`: no event after `last_event_id` is missing. [loop]
  std::function<HeaderLines(bool complete)> head = {};
};

class ChannelProtocol;

/// Answers HTTP paths as another product does. A plugin sees one whole request and gives back one value. The node does
/// the rest: it publishes, opens streams, keeps history and carries events between nodes.
class SSE_PUBLIC Protocol : public Plugin {
 public:
  /// Asked when the plugin has been configured, and always says the same. [control] [configured]
  [[nodiscard]] virtual Claim claim() const = 0;
  /// Never blocks and never throws, as it runs where connections are served. [any] [started]
  virtual std::variant<Reply, Publication, Subscription> handle(const ProtocolRequest& request) = 0;
  /// The event that tells of a client of Subscription::present that it is there, or gone. It may have been on another
  /// node. None: nothing is told. [control] [started]
  [[nodiscard]] virtual std::optional<Publication> told(const PresentClient& client, bool here) const {
    (void)client, (void)here;
    return std::nullopt;
  }
  /// This plugin as a ChannelProtocol, or null. [any]
  virtual ChannelProtocol* withChannels() { return nullptr; }
};

}  // namespace sse
