#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "match/pattern.h"
#include "sse/channel_set.h"

namespace sse::channel {

/// The channels of a stream: some by their names, and all that fit its patterns. Immutable. [any]
class Selection final : public ChannelSet {
 public:
  /// `names` as streams have them: a pattern has the name that ChannelPattern gives it.
  explicit Selection(const std::vector<std::string>& names);

  [[nodiscard]] bool has(std::string_view channel) const override;
  [[nodiscard]] bool hasByName(std::string_view channel) const;
  [[nodiscard]] const std::vector<match::Pattern>& patterns() const { return patterns_; }

 private:
  std::vector<std::string> names_;
  std::vector<match::Pattern> patterns_;
};

}  // namespace sse::channel
