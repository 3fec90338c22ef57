#include "discovery/gossip/versions.h"

namespace sse::gossip {
namespace {

/// The vector holds this for memberlist's protocol, then for the application's.
struct Range {
  int least = 0;
  int most = 0;
  int spoken = 0;
};

Range rangeOf(const Versions& versions, std::size_t protocol) {
  if (versions.size() < 6) return {};
  const auto at = [&](std::size_t i) { return static_cast<std::uint8_t>(versions[protocol * 3 + i]); };
  return {at(0), at(1), at(2)};
}

/// Whether a node of `listener` understands what one of `speaker` says.
bool understands(const Versions& listener, const Versions& speaker) {
  for (std::size_t protocol = 0; protocol < 2; ++protocol) {
    const auto range = rangeOf(listener, protocol);
    const auto spoken = rangeOf(speaker, protocol).spoken;
    if (spoken < range.least || spoken > range.most) return false;
  }
  return true;
}

}  // namespace

bool possible(const Versions& versions) {
  return versions.size() == 6 && versions[0] != 0 && versions[1] != 0 &&
         static_cast<std::uint8_t>(versions[0]) <= static_cast<std::uint8_t>(versions[1]);
}

bool agree(const Versions& ours, const Versions& theirs) {
  return understands(ours, theirs) && understands(theirs, ours);
}

Result<void> compatible(const std::vector<Row>& rows, const Versions& ours) {
  for (const auto& row : rows) {
    if (row.state == NodeState::Alive ? agree(ours, row.versions) : understands(ours, row.versions)) continue;
    return Error{Code::Unsupported, "versions: this node has no protocol version in common with \"" + row.name + "\""};
  }
  return {};
}

}  // namespace sse::gossip
