#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "sse/channel_set.h"
#include "sse/loop.h"
#include "stream/tap.h"

namespace sse::stream {

/// A stream's options, other than its channels and start position. They pass unchanged from the request to the session,
/// so add a field here for each new parameter of `/subscribe`.
struct StreamOptions {
  std::string client = {};                        ///< the client's chosen ID, or empty to generate one
  std::shared_ptr<const ChannelSet> rights = {};  ///< channels whose restricted events the stream receives, or null
  std::shared_ptr<Tap> tap = {};                  ///< hook that controls the stream's output (see tap.h), or null
  Duration life = {};                             ///< with a tap, the stream's maximum duration; 0 for no limit
  std::shared_ptr<const ChannelSet> named = {};   ///< `?names=true`: the channels to name before each event
  bool identities = false;                        ///< `?identities=true`: a comment states each event's ID
  /// `?restrictions=true`: a comment states whether a multi-channel event is restricted. Applies only with `named`.
  bool restrictions = false;
  /// The client is the Datastar library. It reconnects only after an error, so its stream is aborted when it should
  /// reconnect. It also stores an ID before the event is complete, so `id:` is sent as each event's last line. Never
  /// combined with gzip.
  bool datastar = false;
  bool growing = false;     ///< `?growing=true`: a new client gets a stream only while a run is open
  bool sdk_ending = false;  ///< `?ending=sdk`: a failed run ends in an error event (run_endings.h); never with gzip
  /// The connection serves further requests after a clean end. Set only with `growing` or `sdk_ending`, whose sessions
  /// retain their options.
  bool keep_alive = false;
  std::uint32_t address_hash = 0;  ///< for reads of the event log; see channel::Requester

  /// Returns true if each event is preceded by comments that state its channels or ID; see naming.h.
  [[nodiscard]] bool hasNaming() const { return named != nullptr || identities; }
  /// Returns true if each event is encoded separately for this stream.
  [[nodiscard]] bool hasOwnFrames() const { return hasNaming() || datastar || sdk_ending; }
};

}  // namespace sse::stream
