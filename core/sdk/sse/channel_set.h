#pragma once

#include <string_view>

#include "sse/build_id.h"

namespace sse {

/// A set of channel names, such as those on which a token grants a permission. Immutable. [any]
class SSE_PUBLIC ChannelSet {
 public:
  ChannelSet() = default;
  ChannelSet(const ChannelSet&) = delete;
  ChannelSet& operator=(const ChannelSet&) = delete;
  virtual ~ChannelSet() = default;

  [[nodiscard]] virtual bool has(std::string_view channel) const = 0;
};

}  // namespace sse
