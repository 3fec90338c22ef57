#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "sse/auth.h"
#include "sse/host.h"
#include "sse/result.h"
#include "sse/rights.h"

namespace sse::auth::open {

/// Lets everybody in, whoever asks: to everything, or to what its lists say. Immutable once it is configured.
class Open final : public Auth {
 public:
  /// The error names the list, the pattern and what is wrong with it.
  Result<void> configure(Host& host, std::string_view settings_json) override;
  Result<void> start() override;
  void stop() override {}

  /// Allow, to nobody in particular; Abstain for what the lists leave out, so that another plugin decides.
  Decision check(const AuthRequest& request, std::function<void(Decision)> answer) override;
  [[nodiscard]] bool judgesPatterns() const override { return true; }
  [[nodiscard]] bool judgesEnding() const override { return true; }

 private:
  Host* host_ = nullptr;
  std::optional<Rights> rights_;  ///< none: everything
};

}  // namespace sse::auth::open
