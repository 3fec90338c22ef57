#include "setup/public_access.h"

#include <algorithm>
#include <array>

namespace sse::setup {
namespace {

constexpr const char* kOpen = "open";
constexpr std::array kLists = {"open.subscribe", "open.publish", "open.end", "open.admin"};

/// Also returns an empty list if `open` is a third-party plugin that lacks this option.
std::vector<std::string> listOf(const config::Values& values, const char* key) {
  return values.registry().find(key) == nullptr ? std::vector<std::string>() : values.list(key);
}

/// Returns the source that sets the option to an empty value, or an empty string if none does. Reads the environment
/// directly, because `values` treats empty variables as unset.
std::string placeOfEmpty(const config::Input& input, const config::Values& values, const config::Row& row) {
  if (input.environment) {
    for (const auto& bare : row.variables) {
      for (const auto& variable : {bare, "SSE_CLUSTER_" + bare}) {
        const char* text = input.environment(variable.c_str());
        if (text != nullptr && *text == '\0') return "environment " + variable;
      }
    }
  }
  const auto source = values.source(row.key);
  return values.has(row.key) || source == "default" ? std::string() : std::string(source);
}

}  // namespace

PublicAccess PublicAccess::of(const config::Values& values) {
  PublicAccess access;
  const auto auth = values.list("auth");
  access.open = std::ranges::find(auth, kOpen) != auth.end();
  Rights rights{listOf(values, "open.publish"), listOf(values, "open.subscribe"), listOf(values, "open.admin"),
                listOf(values, "open.end")};
  const bool limited =
      !rights.publish.empty() || !rights.subscribe.empty() || !rights.admin.empty() || !rights.end.empty();
  if (limited) access.rights = std::move(rights);
  return access;
}

bool PublicAccess::everywhere() const {
  if (!open || !rights) return open;
  return rights->allows(Action::Subscribe, {}, {}) && rights->allows(Action::Publish, {}, {});
}

Auth* limitedOpen(const config::Values& values, const std::vector<Auth*>& auths) {
  const auto names = values.list("auth");
  const auto place = static_cast<std::size_t>(std::ranges::find(names, kOpen) - names.begin());
  return place < auths.size() && PublicAccess::of(values).rights ? auths[place] : nullptr;
}

std::vector<std::string> emptyOpenLists(const config::Input& input, const config::Values& values) {
  std::vector<std::string> problems;
  for (const char* key : kLists) {
    const auto* row = values.registry().find(key);
    const auto place = row == nullptr ? std::string() : placeOfEmpty(input, values, *row);
    if (place.empty()) continue;
    problems.push_back(place + ": " + key +
                       ": expected at least one channel pattern, got none; to deny this to anonymous clients, omit the "
                       "option and set another open.* list, or remove open from auth");
  }
  return problems;
}

}  // namespace sse::setup
