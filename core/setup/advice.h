#pragma once

#include <string>
#include <vector>

#include "config/values.h"
#include "sse/log.h"
#include "sse/transport.h"

namespace sse::setup {

/// A log line about a configuration that is legal, but does not do what its author may expect.
struct Advice {
  Level level;
  const char* id;
  std::string text;  ///< the options, why they have no effect, and what to do
};

/// All advice on a configuration, for `start` and `check`. Examples: options of a plugin that is not loaded; peers that
/// cannot link. `open_auth`: also warns if everybody may do everything. At a start, the plugin `open` does that. Of
/// files it looks only whether `plugins.path` has plugins. [any]
std::vector<Advice> adviceOn(const config::Values& values, bool open_auth = false);

/// Why a transport for one node cannot be used: the configuration names other nodes. Empty: it names none. [any]
std::string whyNotAlone(const config::Values& values);

/// What asks for presence: an option, or "a protocol" where one needs it (`protocol`). Empty: nothing does. [any]
std::string askingForPresence(const config::Values& values, bool protocol);

/// Why presence cannot be told with a transport of these `guarantees`. `asking`: from askingForPresence. Empty: it can,
/// or nothing asks for it. [any]
std::string whyNoPresence(const config::Values& values, const Guarantees& guarantees, const std::string& asking);

/// What the protocols of a configuration may be sent, and a transport with these `guarantees` cannot carry. Empty: it
/// carries all events, or there are no protocols. [any]
std::vector<Advice> adviceOnTransport(const config::Values& values, const Guarantees& guarantees);

/// Writes the advice of adviceOn to the log. [any]
void tellAdvice(const config::Values& values, Logger& log, bool open_auth = false);

/// For protocols that keep channels: why they cannot with this transport; empty: they can.
std::string whyNoEdits(const config::Values& values, const Guarantees& guarantees);
/// Which limits end the life of such channels.
Advice adviceOnKeeping(const config::Values& values, const Guarantees& guarantees);

}  // namespace sse::setup
