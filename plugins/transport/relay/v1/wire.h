#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "transport/relay/values.h"
#include "transport/relay/wire.h"

/// sse-relay/1, the protocol of previews 1 and 2 of version 0.1.0. This folder allows rolling upgrades from those
/// releases and rollbacks to them, and can be removed when they are no longer supported. WIRE.md describes the frames.
/// [any]
namespace sse::relay::released {

/// The receiver's request for events, sent once per connection.
struct Want {
  Scope scope = Scope::Own;
  std::uint64_t after = 0;                ///< a position in the sender's journal
  std::optional<std::uint64_t> age = {};  ///< the receiver's uptime in ms, if the sender supports this field
};

/// Reports that the events of this epoch up to this number that have not arrived yet are lost, in any channel.
struct Hole {
  Identity id;
};

/// Ends the response to the Want. The checkpoint was taken when the Want arrived.
struct Filled {
  Checkpoint checkpoint;
};

/// The frames that are specific to this version. Its events carry no ages. Floors lists each channel's lost ranges, and
/// is sent in parts after the events of a response with Scope::All.
using Frame = std::variant<Want, Events, Hole, Filled, Floors>;

/// Returns nothing if the frame is malformed.
std::optional<Frame> decode(const ReleasedFrame& frame);
/// Appends one whole frame to `out`.
void encode(std::string& out, const Frame& frame);

/// Read and write the fields of a Hello that follow its version.
Hello readHello(wire::Reader& in);
void writeHello(wire::Writer& to, const Hello& hello);
/// Fills in the v1 fields of `ours` for the receiver, which opens the handshake.
void openHello(Hello& ours);
/// Interprets `theirs` as a receiver's Hello, and fills in the v1 fields of the response `ours`.
void answerHello(Hello& theirs, Hello& ours);

}  // namespace sse::relay::released
