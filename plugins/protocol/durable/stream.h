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
  std::uint64_t log = 0;  ///< as Era::code; 0: any

  static std::optional<Offset> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
};

/// What the offsets of a stream say besides their number: the log, and its last loss in the stream's life. Example: a
/// replica takes over at 1,000,042, and may lack appends. From then on the offset of event 40 has another text. So a
/// reader that comes with the old one is known to have been there before, and gets 410.
struct Era {
  Tag log{};
  std::uint64_t loss = 0;  ///< as Tail::loss

  [[nodiscard]] Offset at(std::uint64_t number) const { return number == 0 ? Offset() : Offset{number, code()}; }
  [[nodiscard]] std::uint64_t code() const;
  /// Whether the offset is of this log.
  [[nodiscard]] bool has(const Offset& offset) const;
  /// Whether the offset is of this log, and names the same last loss.
  [[nodiscard]] bool issued(const Offset& offset) const;
  /// Whether the offset is of this log, and nothing was lost since it was given.
  [[nodiscard]] bool follows(const Offset& offset) const;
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
  std::int64_t used_ms = 0;    ///< when it was last written or read, since 1970
  std::string seq;             ///< the last Stream-Seq
  std::string closer;          ///< the producer, epoch and number that have closed it
  std::size_t forks = 0;       ///< places that its forks have taken. See forks.cc
  std::size_t next_place = 0;  ///< among them, where the search for a free one begins
  std::size_t depth = 0;       ///< how many sources it has, one behind the other
  Era era;
  bool deleted = false;  ///< its events stay for its forks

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
  /// Whether the stream goes on behind `offset` as it did when that was given. Not so after a loss, or if the offset is
  /// of another log, or of an earlier stream of this name.
  [[nodiscard]] bool knows(const Offset& offset, const Tail& tail) const {
    if (tail.is_skipped(offset.number)) return false;
    // It was issued after a failover that this log has not seen, so the master that stored it has been replaced.
    if (offset.number > last(tail) && !era.issued(offset)) return false;
    return era.follows(offset) && (offset.number <= at || offset.number >= tail.first);
  }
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
HeaderLines endHeaders(std::uint64_t last, const Era& era, bool closed);

/// `Change::decide` for a stream that does not live: 410 while a fork needs its events, else 404, and it is erased.
/// `then` gets that status.
using WithStatus = std::function<Next(int status)>;
Next whenDead(const std::string& channel, const Tail& tail, const WithStatus& then);
/// The usual answer with such a status.
Next absent(int status);

/// Whether a request's body is JSON. The parser also takes deep nesting and a byte order mark, but would hold the
/// loop for too long with more than a mebibyte.
struct JsonCheck {
  bool (*quick)(std::string_view) = nullptr;  ///< as ProtocolRequest::is_json

  [[nodiscard]] bool accepts(std::string_view body) const;
};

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

inline constexpr std::size_t kMostForks = 5000;  ///< of one stream
inline constexpr std::string_view kNoSource = "Stream-Forked-From: there is no such stream";

/// A fork that a PUT has made or found.
struct NewFork {
  std::string channel;
  std::uint64_t first = 0;  ///< its Tail::first
  bool is_new = false;      ///< this PUT has made it, of the source whose Tail::first is `source_first`
  std::string source;
  std::uint64_t source_first = 0;
  Limits limits;
  Reply answer;
};
/// A source learns of its fork last, so that it never waits for one that was not made. A new fork is taken back if its
/// source has gone meanwhile, or has no place for it. A repeated PUT makes up for a first one that broke off.
Next tellSource(NewFork fork);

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
