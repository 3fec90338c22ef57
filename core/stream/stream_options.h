#pragma once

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
  std::shared_ptr<Tap> tap = {};                  ///< may be null
  Duration life = {};                             ///< with a tap, the stream's maximum duration; 0 for no limit
  std::shared_ptr<const ChannelSet> named = {};   ///< `?names=true`: the channels to name before each event
  bool identities = false;                        ///< `?identities=true`
  bool restrictions = false;                      ///< `?restrictions=true`; applies only with `named`
  /// Datastar reconnects only after an error, so its stream is aborted when it should reconnect. It also stores an ID
  /// before the event is complete, so `id:` is sent as each event's last line. Never combined with gzip.
  bool datastar = false;
  bool growing = false;     ///< `?growing=true`
  bool sdk_ending = false;  ///< `?ending=sdk`: see run_endings.h. Never with gzip
  /// The connection serves further requests after a clean end. Set only with `growing` or `sdk_ending`, whose sessions
  /// retain their options.
  bool keep_alive = false;

  /// Returns true if naming comments precede each event; see naming.h.
  [[nodiscard]] bool hasNaming() const { return named != nullptr || identities; }
  /// Returns true if each event is encoded separately for this stream.
  [[nodiscard]] bool hasOwnFrames() const { return hasNaming() || datastar || sdk_ending; }
};

}  // namespace sse::stream
