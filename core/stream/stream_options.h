#pragma once

#include <memory>
#include <string>

#include "sse/channel_set.h"
#include "sse/loop.h"
#include "stream/tap.h"

namespace sse::stream {

/// What a stream was asked for besides its channels and its start. One value, which goes from the request to the
/// session unchanged: a new parameter of `/subscribe` is a field here.
struct StreamOptions {
  std::string client = {};                        ///< id that the client chose; empty: generated
  std::shared_ptr<const ChannelSet> rights = {};  ///< channels whose restricted events it gets; null: none
  std::shared_ptr<Tap> tap = {};                  ///< null: it has none
  Duration life = {};                             ///< with a tap: the stream ends after so long; 0: it does not
  std::shared_ptr<const ChannelSet> named = {};   ///< `?names=true`: its channels, to name them before each event
  bool identities = false;                        ///< `?identities=true`
  bool restrictions = false;                      ///< `?restrictions=true`; only beside `named`
  /// Datastar reconnects only after an error, so its stream is broken off where it is to come back. It also keeps an id
  /// before it has the whole event, so `id:` is the last line of its events. Never with gzip.
  bool datastar = false;
  bool growing = false;     ///< `?growing=true`
  bool sdk_ending = false;  ///< `?ending=sdk`: see run_endings.h. Never with gzip

  /// Whether comments stand before its events: see naming.h.
  [[nodiscard]] bool hasNaming() const { return named != nullptr || identities; }
  /// Whether the bytes of each event are made for this stream alone.
  [[nodiscard]] bool hasOwnFrames() const { return hasNaming() || datastar || sdk_ending; }
};

}  // namespace sse::stream
