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

/// An in-memory mock of a node's channels, for testing a ChannelProtocol. It simulates neither time nor size limits. It
/// is copyable and must be used from one thread.
///
/// Example: `channels.run(plugin.answer({.method = "GET", .path = "/docs/a", .caller = nobody})).status`
class FakeChannels {
 public:
  struct Channel {
    std::uint64_t first = 0;  ///< as Tail::first
    bool ended = false;
    std::vector<Found::Event> events = {};
    std::map<std::string, std::string> values = {};
  };

  /// Runs the steps of one request and returns the response. For a stream, that is `head` plus the result of one call
  /// of `more`. Calls each `decide` twice, as a node may. Throws std::logic_error if a step violates the SDK's rules.
  Reply run(Next step);

  std::map<std::string, Channel> channels;  ///< the existing channels
  std::set<std::string> taken;              ///< names of channels that contain ordinary published events
  std::set<Action> denied;                  ///< a Change that needs one of these permissions gets status 403
  std::optional<Error> refusal;             ///< if set, every Edit fails with this error
  std::optional<Found> finding;             ///< if set, every Reading receives this instead of the events
  std::function<void()> meanwhile;          ///< called once, when a Reading waits: it may `run` other requests
  std::uint64_t loss = 0;                   ///< as Tail::loss

 private:
  Next look(const Change& change);
  Result<std::uint64_t> make(const std::string& name, const Edit& edit);
  Next read(const Reading& reading);
  [[nodiscard]] Tail tailOf(const std::string& name) const;
  [[nodiscard]] Found find(const Reading& reading) const;

  std::uint64_t number_ = 0;
};

}  // namespace sse::conformance
