#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sse/channel_protocol.h"

namespace sse::conformance {

/// An in-memory mock of a node's channels, for testing a ChannelProtocol. It runs the steps that channel_protocol.h
/// defines (Change, Edit and Reading), but simulates neither time nor size limits. It is copyable and must be used from
/// one thread.
///
/// Example: `channels.run(plugin.answer({.method = "GET", .path = "/docs/a", .caller = nobody})).status`
class FakeChannels {
 public:
  struct Channel {
    std::uint64_t first = 0;  ///< number of the Edit that created the channel
    bool ended = false;
    std::vector<Found::Event> events = {};
    std::map<std::string, std::string> values = {};
  };

  /// Runs the steps of one request and returns the response. A streamed response consists of Reading::head plus the
  /// result of one call of Reading::more. Calls each Change::decide twice, as a node may. Throws std::logic_error if a
  /// step violates the SDK's rules.
  Reply run(Next step);

  std::map<std::string, Channel> channels;  ///< the existing channels
  std::set<std::string> taken;              ///< names of channels that contain ordinary published events
  std::set<Action> denied;                  ///< a Change that needs one of these permissions gets status 403
  std::optional<Error> refusal;             ///< if set, every Edit fails with this error
  std::optional<Found> finding;             ///< if set, every Reading receives this instead of the events
  std::function<void()> meanwhile;          ///< called once, when a Reading waits: it may `run` other requests
  std::uint64_t loss = 0;                   ///< simulates a loss of events before this number; 0 for none

 private:
  Next look(const Change& change);
  Result<std::uint64_t> make(const std::string& name, const Edit& edit);
  Next read(const Reading& reading);
  [[nodiscard]] Tail tailOf(const std::string& name) const;
  [[nodiscard]] Found find(const Reading& reading) const;

  std::uint64_t number_ = 0;
};

}  // namespace sse::conformance
