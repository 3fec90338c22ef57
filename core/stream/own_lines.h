#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "stream/gzip.h"
#include "stream/session.h"
#include "stream/settings.h"

namespace sse::stream {

/// Puts the node's own lines, such as heartbeats, into the form that a stream has on the wire. Knows what each stream
/// in gzip has had. Owned by the Streamer, lives on its loop.
class OwnLines {
 public:
  explicit OwnLines(const StreamSettings& settings) : settings_(settings) {}

  /// False while something is half written: bytes in the middle of it would spoil it.
  [[nodiscard]] static bool fit(const Session& session) { return !session.blocked() && !isHalfWritten(session); }
  /// The first bytes of a stream, to be sent before anything else. `head`: as Opening::head.
  void begin(Session& session, std::string head);
  /// Lines to be sent before any event. Only where they `fit`.
  void tell(Session& session, std::string_view lines);
  /// Writes the last lines and the end of the stream, if all before them is out. `lines` tell the client to come
  /// back; empty: it is not to.
  void end(Session& session, std::string_view lines);
  /// Appends lines for a stream that has had `state` when their turn comes.
  void add(std::string& out, const Session& session, std::string_view lines, GzipState& state) const;
  /// What a stream in gzip has begun to send, or has in `pending`. Of another stream: nothing that counts.
  [[nodiscard]] GzipState& stateOf(const Session& session) {
    return session.gzipped() ? states_[session.slot()] : unused_;
  }

 private:
  const StreamSettings& settings_;
  std::vector<GzipState> states_;  ///< by slot
  GzipState unused_;
};

}  // namespace sse::stream
