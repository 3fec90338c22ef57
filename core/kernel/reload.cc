#include "kernel/reload.h"

#include <utility>

#include "kernel/setup.h"

namespace sse::kernel {

void Reload::take(std::shared_ptr<const config::Values> next) {
  // Everything that can be refused is tried before anything changes.
  auto problems = parts_.plugins.rehearse(parts_.make_host, pluginSettings(*next));
  const auto tls = parts_.ports.readTls(*next);
  if (!tls) problems.push_back(tls.error().text);
  if (problems.empty()) {
    problems = parts_.plugins.reload(pluginSettings(*next), pluginSettings(taken_ ? *taken_ : parts_.started));
  }
  report(problems);
  if (!problems.empty()) return;
  parts_.apply(*next, parts_.started.has("tls.certificate") ? *tls : nullptr);
  parts_.log.write(Level::Info, "reloaded", "configuration reloaded");
  reportWaiting(*next, *tls != nullptr);
  taken_ = std::move(next);
}

void Reload::report(const std::vector<std::string>& problems) {
  for (const auto& problem : problems) parts_.log.write(Level::Error, "reload-refused", problem);
  refused_.set(problems.empty() ? 0 : 1);
  parts_.warnings.withdraw("reload-refused");
  if (!problems.empty()) parts_.warnings.tell({"reload-refused", problems.front(), "", true}, parts_.loop.now());
}

void Reload::reportWaiting(const config::Values& next, bool tls) {
  auto keys = parts_.started.needRestart(next);
  // Peers know the port as one with TLS or without it, so that needs a restart, too.
  if (tls != parts_.started.has("tls.certificate")) keys.emplace_back("tls.certificate");
  parts_.warnings.withdraw("reload-needs-restart");
  for (const auto& key : keys) {
    const auto text = key + ": changed, but takes effect only after a restart";
    parts_.log.write(Level::Warning, "reload-needs-restart", text);
    parts_.warnings.tell({"reload-needs-restart", text, key, true}, parts_.loop.now());
  }
}

}  // namespace sse::kernel
