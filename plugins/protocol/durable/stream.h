#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/channel_protocol.h"

/// Declarations shared by the plugin's source files. All functions: [any]
///
/// Here, a *stream* is a stored Durable Stream, which is kept in a channel. A *fork* is a stream that inherits the
/// events of a *source* stream up to an offset. A *channel value* is a named string that an Edit stores with the
/// channel. A Tail is a snapshot of the channel's state (see sse/channel_protocol.h).
namespace sse::durable {

inline constexpr std::string_view kPath = "/v1/stream";

/// The position after the event with this number. Its text form sorts in numeric order and identifies the event log,
/// because numbers from another log are meaningless: `0000000000000042_0000012345678901`.
struct Offset {
  std::uint64_t number = 0;
  std::uint64_t log = 0;  ///< the event log and its last data loss, encoded by Era::code; 0 in the start offset

  static std::optional<Offset> parse(std::string_view text);
  [[nodiscard]] std::string text() const;
};

/// The second half of a stream's offsets. It identifies the event log and the last data loss in the stream's lifetime.
/// For example, a failover at event 1,000,042 may lose appends, so it changes the offset of event 40. A reader that
/// presents the old offset must have received it before the failover. It gets status 410, unless the log reports which
/// events have survived.
struct Era {
  Tag log{};
  std::uint64_t loss = 0;  ///< the log may have lost events before this number; 0 if no loss is known

  [[nodiscard]] Offset at(std::uint64_t number) const { return number == 0 ? Offset() : Offset{number, code()}; }
  [[nodiscard]] std::uint64_t code() const;
  /// Returns true if the offset belongs to this log.
  [[nodiscard]] bool has(const Offset& offset) const;
  /// Returns true if the offset belongs to this log and encodes the same last loss.
  [[nodiscard]] bool issued(const Offset& offset) const;
  /// Returns true if the offset belongs to this log and nothing was lost since it was issued.
  [[nodiscard]] bool follows(const Offset& offset) const;
};

/// A stream's configuration, as set by PUT. Another PUT with the same configuration gets status 200.
struct DurableConfig {
  std::string type;
  std::optional<std::int64_t> ttl_s;
  std::string expires;    ///< the text of Stream-Expires-At, or empty
  std::string source;     ///< for a fork, the source's channel
  std::uint64_t at = 0;   ///< the number of the last event inherited from the source
  std::uint64_t sub = 0;  ///< the number of bytes or JSON messages inherited from the source's next event
};

/// A stream's metadata. Every Edit stores all of it in the channel value with the empty name.
struct Stream : DurableConfig {
  std::int64_t used_ms = 0;    ///< Unix time of the last recorded write or read
  std::string seq;             ///< the last Stream-Seq
  std::string closer;          ///< the Producer-Id, -Epoch and -Seq of the request that closed the stream
  std::size_t forks = 0;       ///< number of slots allocated for forks; see forks.cc
  std::size_t next_place = 0;  ///< the slot at which the search for a free one starts
  std::size_t depth = 0;       ///< length of the stream's chain of sources
  Era era;
  bool deleted = false;  ///< the stream was deleted, but its events are retained for its forks

  /// Parses the metadata. Returns nullopt if the channel does not exist or belongs to another plugin.
  static std::optional<Stream> of(const Tail& tail);
  /// Returns an Edit that stores this metadata and renews the TTL. `keeps` is the retention time for streams.
  [[nodiscard]] Edit edit(Duration keeps) const;

  /// Returns true if the stream is neither deleted nor expired.
  [[nodiscard]] bool lives() const;
  /// Returns true if a read must renew the TTL now. Reads renew it only once per interval, and the stream lives one
  /// interval longer to compensate.
  [[nodiscard]] bool needsUse() const;
  [[nodiscard]] bool isJson() const;
  [[nodiscard]] bool hasType(std::string_view other) const;
  /// Returns the number of the newest event, which may be inherited from the source.
  [[nodiscard]] std::uint64_t last(const Tail& tail) const { return tail.last != 0 ? tail.last : at; }
  /// Returns true if a reader can still resume from `offset`. It cannot if its event may be lost, or if the offset
  /// belongs to another log or to an earlier stream with this name.
  [[nodiscard]] bool knows(const Offset& offset, const Tail& tail) const {
    if (tail.is_skipped(offset.number)) return false;
    // An offset beyond the end that encodes a different loss was issued after a failover that this log has not seen.
    // The master that stored the offset's event has therefore been replaced.
    if (offset.number > last(tail) && !era.issued(offset)) return false;
    // Another node can issue the offset of a lost append, because it still has that append in memory.
    if (offset.number > last(tail) && offset.number < era.loss) return false;
    // If the log lists the numbers before its last loss as skipped, the first check has already shown what survived.
    const bool is_loss_bounded = era.loss != 0 && tail.is_skipped(era.loss - 1);
    return (is_loss_bounded ? era.has(offset) : era.follows(offset)) &&
           (offset.number <= at || offset.number >= tail.first);
  }
  /// Returns the ranges that contain the events after the number `after`, or nullopt if the log has evicted the fork's
  /// list of inherited ranges.
  [[nodiscard]] std::optional<std::vector<Reading::Stretch>> stretches(const std::string& channel, const Tail& tail,
                                                                       std::uint64_t after) const;
};

/// Encodes a fork's channel value "from", which lists the ranges that it inherits from other channels.
std::string stretchesText(const std::vector<Reading::Stretch>& stretches);

/// Returns a response that exposes the protocol's headers to cross-origin pages.
Reply reply(int status, HeaderLines headers = {});
Reply refusal(int status, std::string_view why, HeaderLines headers = {});
Reply refusal(const Error& error);
/// Returns the header `Stream-Next-Offset`, and `Stream-Closed` if the stream is closed.
HeaderLines endHeaders(std::uint64_t last, const Era& era, bool closed);

/// `whenDead` implements `Change::decide` for a missing, deleted or expired stream. It calls `then` with status 410 if
/// a fork still needs the stream's events. Otherwise it erases the stream and calls `then` with 404.
using WithStatus = std::function<Next(int status)>;
Next whenDead(const std::string& channel, const Tail& tail, const WithStatus& then);
/// Returns the default response for a status from `whenDead`.
Next absent(int status);

/// Checks that a request body is JSON. Unlike `quick`, the full parser accepts deep nesting and a byte order mark, but
/// it would block the loop for too long on bodies above 1 MiB.
struct JsonCheck {
  bool (*quick)(std::string_view) = nullptr;  ///< the node's fast JSON validator, or null

  [[nodiscard]] bool accepts(std::string_view body) const;
};

/// Returns the messages in a JSON body, without the brackets of an enclosing array: `1, 2` for `[1, 2]`.
std::string_view messagesOf(std::string_view json);
/// Returns the first `count` messages of a result of `messagesOf`, or nullopt if there are fewer.
std::optional<std::string_view> firstMessages(std::string_view messages, std::uint64_t count);

/// The plugin settings that the request handlers need.
struct Limits {
  Duration long_poll{};
  Duration memory{};  ///< the retention time for streams without an event log

  [[nodiscard]] Duration keeps(const Tail& tail) const { return tail.keeps != Duration() ? tail.keeps : memory; }
};

inline constexpr std::size_t kMaxForks = 5000;  ///< per stream
inline constexpr std::string_view kNoSource = "Stream-Forked-From: there is no such stream";

/// A fork that a PUT has created, or that already existed.
struct NewFork {
  std::string channel;
  std::uint64_t first = 0;  ///< the number of the Edit that created the fork
  bool is_new = false;      ///< this PUT created the fork, from the source that the Edit `source_first` created
  std::string source;
  std::uint64_t source_first = 0;
  Limits limits;
  Reply answer;
};
/// Registers a fork with its source. This is the last step, so that a source is never retained for a fork that was not
/// created. A new fork is erased again if its source has disappeared or has no free slot. A retried PUT completes the
/// registration if the first was interrupted.
Next notifySource(NewFork fork);

// The request handlers. `channel` is the stream's name.
Next create(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next append(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next read(const ProtocolRequest& request, const std::string& channel, const Limits& limits);
Next describe(const std::string& channel);
Next erase(const std::string& channel, const Limits& limits);

/// Returns the channel for a request path, or nullopt if the path does not name a stream.
std::optional<std::string> channelOf(std::string_view path);
/// Parses an integer in the protocol's format: digits without a leading zero, below 2^53.
std::optional<std::uint64_t> numberIn(std::string_view text);
/// Returns true if the request has the header, even with an empty value.
bool has(const ProtocolRequest& request, std::string_view header);
/// Whether the request has `Stream-Closed: true`.
bool closes(const ProtocolRequest& request);

}  // namespace sse::durable
