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

/// The channels of a node, in memory, for tests of a ChannelProtocol. No time passes in it, and it has no limits of
/// size. A value; one thread.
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

  /// Takes the steps of one request, up to its answer. Of a stream that is `head`, with one call of `more`.
  /// Calls each `decide` twice, as a node may. Throws std::logic_error where a step breaks a rule of the SDK.
  Reply run(Next step);

  std::map<std::string, Channel> channels;  ///< those that exist
  std::set<std::string> taken;              ///< names of those with events of publishers
  std::set<Action> denied;                  ///< a Change that needs one of them gets 403
  std::optional<Error> refusal;             ///< what every Edit gets instead of being made
  std::optional<Found> finding;             ///< what every Reading gets instead of the events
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
