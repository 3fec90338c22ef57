#pragma once

#include <memory>
#include <shared_mutex>
#include <string_view>
#include <vector>

#include "filter/schema/rule.h"
#include "sse/filter.h"

namespace sse::schema {

/// The plugin: applies every rule that covers an event. Owned by the kernel. It lives on the control thread, except for
/// `check`. A reload replaces all rules at once, so an event is checked against either the old or the new ones.
class SchemaFilter final : public Filter {
 public:
  Result<void> configure(Host& host, std::string_view settings_json) override;
  Result<void> start() override { return {}; }
  void stop() override {}
  Result<void> reload(std::string_view settings_json) override;
  FilterResult check(const FilterEvent& event) override;

 private:
  [[nodiscard]] std::shared_ptr<const std::vector<Rule>> rules() const;

  mutable std::shared_mutex mutex_;  ///< held only to copy or replace `rules_`
  std::shared_ptr<const std::vector<Rule>> rules_;
};

}  // namespace sse::schema
