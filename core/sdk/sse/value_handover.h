#pragma once

#include <string>
#include <string_view>

/// Messages with which a transport without an event log reports how current values are copied between nodes.
namespace sse {

/// This node has started or finished copying the current values of a peer. Published by: transports without a log, on
/// each change, and before the LinkChanged that reports a new link. For: cluster, which shows it in /status.
struct ValueCopyChanged {
  static constexpr std::string_view kTopic = "transport.value_copy/1";
  std::string key;  ///< identifies the peer; equal to PeerAdded::key
  bool running = false;
};

/// Whether a stopping node must wait for a peer to copy its current values. The node exits anyway if `drain.flush`
/// passes without this message. Published by: transports without a log, from NodeStateChanged::State::Draining on, on
/// each change and whenever the copy makes progress. For: kernel.
struct ValueHandoverChanged {
  static constexpr std::string_view kTopic = "transport.value_handover/1";
  bool pending = false;
  bool needs_port = false;  ///< the peer has yet to connect, so the HTTP port must be open
  bool operator==(const ValueHandoverChanged&) const = default;
};

}  // namespace sse
