#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace sse::publish {

/// Where the node is in its life, as publishers and subscribers see it.
enum class NodeState : std::uint8_t {
  Starting,  ///< publishes get 503, streams are refused for now
  Ready,
  Draining,  ///< /readyz says so, and everything is served still: load balancers take a while to notice
  Closing,   ///< publishes are accepted, streams are refused for now
  Leaving,   ///< publishes get 503; peers take the events that they lack
};

/// Who appends. All take the same way, and differ only as `kPolicies` says.
enum class Source : std::uint8_t {
  Post,       ///< `POST`, also of a protocol plugin and with `?end=`
  Deletion,   ///< `DELETE` of a channel or of a client
  Writer,     ///< the marks of a `PUT` but its last
  BodyEnd,    ///< the last mark of a `PUT` that ends its run
  BodyClose,  ///< the last mark of a `PUT` with `end=false`
  Edit,       ///< of a protocol plugin
  Input,      ///< an event of an input plugin
  Presence,   ///< a client has joined or left
  Lost,       ///< the End for a writer that has been silent
};

/// How the events of one source are appended.
struct Policy {
  /// Whether an answer waits until all linked peers have the event. With a log none does: the log has it then.
  enum class Wait : std::uint8_t {
    Never,
    ByOption,   ///< with `publish.wait: peers`
    WithPeers,  ///< also without it, once the transport has reported on a peer
    Always,
  };
  enum class Counts : std::uint8_t {
    Nothing,
    Published,  ///< a refusal is counted by the caller, which may try again or has many for one request
    All,
  };

  bool needs_serving;  ///< it is refused while the node starts or leaves
  Wait wait;
  Counts counts;
};

/// By Source.
inline constexpr std::array<Policy, 9> kPolicies{{
    {true, Policy::Wait::ByOption, Policy::Counts::All},
    {true, Policy::Wait::ByOption, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Published},
    {true, Policy::Wait::ByOption, Policy::Counts::Nothing},
    // The next body may go to any node, and has to find this one complete.
    {true, Policy::Wait::WithPeers, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Published},
    // The input forgets its event once it has the answer.
    {true, Policy::Wait::Always, Policy::Counts::All},
    // The last clients leave while the node does.
    {false, Policy::Wait::Never, Policy::Counts::Nothing},
    {true, Policy::Wait::Never, Policy::Counts::Nothing},
}};

[[nodiscard]] constexpr const Policy& policyOf(Source source) { return kPolicies.at(static_cast<std::size_t>(source)); }

}  // namespace sse::publish
