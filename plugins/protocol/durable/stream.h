#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/channel_protocol.h"

/// What the parts of the plugin share. All functions: [any]
namespace sse::durable {

inline constexpr std::string_view kPath = "/v1/stream";

/// A place in a stream: behind the event with this number. Its text sorts as the numbers do, and names the log, as a
/// number of another log means nothing: `0000000000000042_0000012345678901`.
struct Offset {
  std::uint64_t number = 0;
  std::uint64_t log = 0;  ///< 0: any

  static std::optional<Offset> parse(std::string_view text);
  static Offset of(std::uint64_t number, const Tag& log);
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool isOf(const Tag& tag) const { return number == 0 || log == of(number, tag).log; }
};

/// What a PUT has said of a stream. Another PUT with the same gets 200.
struct Terms {
  std::string type;
  std::optional<std::int64_t> ttl_s;
  std::string expires;    ///< as it was sent; empty: it does not
  std::string source;     ///< of a fork: its channel…
  std::uint64_t at = 0;   ///< …the number of the last event that the fork has of it…
  std::uint64_t sub = 0;  ///< …and the bytes or messages that it has of the next one
};

/// What is kept with a stream's channel. Each Edit has all of it, under the name "".
struct Stream : Terms {
  std::int64_t used_ms = 0;  ///< when it was last written or read, since 1970
  std::string seq;           ///< the last Stream-Seq
  std::string closer;        ///< the producer, epoch and number that have closed it
  std::size_t forks = 0;     ///< that were made of it. Their channels are the values "fork 0", "fork 1", …
  bool deleted = false;      ///< its events stay for its forks

  /// None if there is no such channel, or it is another plugin's.
  static std::optional<Stream> of(const Tail& tail);
  /// An Edit that keeps this, and counts as a use. `keeps`: how long a stream may live.
  [[nodiscard]] Edit edit(Duration keeps) const;

  /// Neither deleted nor expired.
  [[nodiscard]] bool lives() const;
  /// Whether a read has to be noted now. Reads in between are not, and the stream lives so much longer instead.
  [[nodiscard]] bool needsUse() const;
  [[nodiscard]] bool isJson() const;
  [[nodiscard]] bool hasType(std::string_view other) const;
  /// The number of its newest event, which may be one of its source.
  [[nodiscard]] std::uint64_t last(const Tail& tail) const { return tail.last != 0 ? tail.last : at; }
  /// Where the events after the number `after` are. None: the log has dropped what says so.
  [[nodiscard]] std::optional<std::vector<Reading::Stretch>> stretches(const std::string& channel, const Tail& tail,
                                                                       std::uint64_t after) const;
};

/// The value "from" of a fork: the stretches of other channels that it begins with.
std::string stretchesText(const std::vector<Reading::Stretch>& stretches);

/// An answer, with the headers that pages may read.
Reply reply(int status, HeaderLines headers = {});
Reply refusal(int status, std::string_view why, HeaderLines headers = {});
Reply refusal(const Error& error);
/// `Stream-Next-Offset`, and `Stream-Closed` if it is.
HeaderLines endHeaders(std::uint64_t last, const Tag& log, bool closed);

/// `Change::decide` for a stream that does not live: 410 while a fork needs its events, else 404, and it is erased.
/// `then` gets that status.
using WithStatus = std::function<Next(int status)>;
Next whenDead(const std::string& channel, const Tail& tail, const WithStatus& then);
/// The usual answer with such a status.
Next absent(int status);

/// The messages of a body of JSON, without the brackets of an array around them: `1, 2` of `[1, 2]`.
std::string_view messagesOf(std::string_view json);
/// The first `count` of such messages; none if there are fewer.
std::optional<std::string_view> firstMessages(std::string_view messages, std::uint64_t count);

/// What the requests need of the plugin's settings.
struct Limits {
  Duration long_poll{};
  Duration memory{};  ///< how long a stream lives without a log

  [[nodiscard]] Duration keeps(const Tail& tail) const { return tail.keeps != Duration() ? tail.keeps : memory; }
};

// The requests. `channel` is the stream's name.
Next create(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next append(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next read(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next describe(const std::string& channel);
Next erase(const std::string& channel, const Limits& limits);

/// The channel that a path names; none: it names no stream.
std::optional<std::string> channelOf(std::string_view path);
/// A whole number as this protocol writes it: digits without a leading zero, below 2^53.
std::optional<std::uint64_t> numberIn(std::string_view text);
/// Whether the request has the header, also if it is empty.
bool has(const ProtocolRequest& request, std::string_view header);
/// Whether the request has `Stream-Closed: true`.
bool closes(const ProtocolRequest& request);

}  // namespace sse::durable
