#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace sse::publish {

/// The node's lifecycle phase, as it affects publishers and subscribers.
enum class NodeState : std::uint8_t {
  Starting,  ///< publishes get 503, and new streams are temporarily rejected
  Ready,
  Draining,  ///< /readyz reports it, but publishes and streams are still served while load balancers react
  Closing,   ///< publishes are accepted, but new streams are temporarily rejected
  Leaving,   ///< publishes get 503, while peers fetch the events that they are missing
};

/// The origin of an append. All sources use the same Appender code, and differ as defined in `kPolicies`.
/// A `PUT` streams its request body into a run, as a series of events with marks; see writer.h.
enum class Source : std::uint8_t {
  Post,       ///< a `POST`, including one to a protocol plugin or with `?end=`
  Deletion,   ///< a `DELETE` of a channel or a client
  Writer,     ///< every mark of a `PUT` except the one that completes its body
  BodyEnd,    ///< the last mark of a `PUT` that ends its run, or whose body is empty
  BodyClose,  ///< the last mark of a `PUT` with `end=false` and a body
  Edit,       ///< an Edit by a protocol plugin
  Input,      ///< an event from an input plugin
  Presence,   ///< a client joined or left a channel
  Lost,       ///< the event that ends a run whose writer timed out
  Import,     ///< an event from an export file
};

/// How the Appender treats the events of one Source.
struct Policy {
  /// Whether completion waits until all connected peers have the event. Ignored with an event log, where an append
  /// completes when the log has stored the event. See also Appender::waitBriefly.
  enum class Wait : std::uint8_t {
    Never,
    ByOption,   ///< only with `publish.wait: peers`
    WithPeers,  ///< with `publish.wait: peers`, or once the node has had a peer (Appender::hasPeers)
    Always,
  };
  /// Which outcomes the Appender records in Counters.
  enum class Counts : std::uint8_t {
    Nothing,
    /// Only published events. The caller counts rejections, because it may retry or have several for one request.
    Published,
    All,
  };

  bool needs_serving;  ///< the append is rejected while the node is starting or leaving
  Wait wait;
  Counts counts;
};

/// The policy of each source, indexed by Source.
inline constexpr std::array<Policy, 10> kPolicies{{
    {true, Policy::Wait::ByOption, Policy::Counts::All},
    {true, Policy::Wait::ByOption, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Published},
    {true, Policy::Wait::ByOption, Policy::Counts::Nothing},
    // BodyClose: the run's next `PUT` may reach any node, so every node must already have this request's body.
    {true, Policy::Wait::WithPeers, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Published},
    // Input: the plugin discards its event once the append is confirmed.
    {true, Policy::Wait::Always, Policy::Counts::All},
    // Presence: the last clients disconnect while the node is leaving.
    {false, Policy::Wait::Never, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Nothing},
    // Import: the node is still starting. Waiting for peers keeps the import from evicting events that they still need.
    {false, Policy::Wait::Always, Policy::Counts::Nothing},
}};

[[nodiscard]] constexpr const Policy& policyOf(Source source) { return kPolicies.at(static_cast<std::size_t>(source)); }

}  // namespace sse::publish
