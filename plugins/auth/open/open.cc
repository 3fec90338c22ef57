#include "auth/open/open.h"

#include <array>
#include <string>
#include <vector>

#include "sse/config.h"

namespace sse::auth::open {
namespace {

/// Reads one list. `{sub}` would match no channel, as strangers have no identity.
Result<std::vector<std::string>> patternsOf(const Settings& settings, const char* key) {
  auto patterns = settings.list(key);
  for (const auto& pattern : patterns) {
    if (pattern.find("{sub}") == std::string::npos) continue;
    return Error{Code::InvalidArgument,
                 std::string(key) + ": \"" + pattern +
                     "\": {sub} cannot be used here, because anonymous clients have no identity"};
  }
  return patterns;
}

}  // namespace

Result<void> Open::configure(Host& host, std::string_view settings_json) {
  host_ = &host;
  const Settings settings(settings_json);
  Rights rights;
  const std::array lists = {std::pair{"open.subscribe", &rights.subscribe}, std::pair{"open.publish", &rights.publish},
                            std::pair{"open.end", &rights.end}, std::pair{"open.admin", &rights.admin}};
  rights_.reset();
  bool any = false;
  for (const auto& [key, patterns] : lists) {
    auto read = patternsOf(settings, key);
    if (!read) return read.error();
    *patterns = *std::move(read);
    any = any || !patterns->empty();
  }
  if (any) rights_ = std::move(rights);
  return {};
}

Result<void> Open::start() {
  if (rights_) return {};
  host_->log().write(Level::Warning, "auth-open",
                     "anyone can publish, subscribe and use the admin routes; choose another auth plugin, or set "
                     "open.subscribe to make anonymous access read-only");
  return {};
}

Decision Open::check(const AuthRequest& request, std::function<void(Decision)> /*answer*/) {
  if (rights_ && !rights_->allows(request.action, request.channels, {})) return {};
  Decision decision;
  decision.verdict = Decision::Verdict::Allow;
  decision.anonymous = true;
  return decision;
}

}  // namespace sse::auth::open
