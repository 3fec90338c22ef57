#include "kernel/status_report.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "observe/log_format.h"
#include "web/status_document.h"

namespace sse::kernel {
namespace {

std::int64_t secondsBetween(Clock::time_point from, Clock::time_point to) {
  return std::chrono::duration_cast<std::chrono::seconds>(to - from).count();
}

}  // namespace

void StatusReport::setPlugins(std::vector<PluginStatus> plugins) {
  failed_plugins_.set(std::ranges::count(plugins, "failed", &PluginStatus::state));
  const std::lock_guard lock(mutex_);
  plugins_ = std::move(plugins);
}

void StatusReport::noteReload() {
  const std::lock_guard lock(mutex_);
  reloaded_ = observe::isoTime(std::chrono::system_clock::now());
}

std::string StatusReport::json() const {
  const auto now = Clock::now();
  web::StatusFacts facts;
  facts.info = &parts_.node;
  facts.view = parts_.cluster();
  {
    const std::lock_guard lock(mutex_);
    for (const auto& plugin : plugins_) {
      facts.plugins.push_back({kindName(plugin.kind), plugin.name, plugin.version, plugin.state, plugin.reason});
    }
    facts.reloaded = reloaded_;
  }
  for (auto& row : parts_.warnings.rows(now)) {
    const auto ago = secondsBetween(row.told, now);
    facts.warnings.push_back({std::move(row.id), std::move(row.text), std::move(row.about), row.count, ago});
  }
  facts.not_ready = parts_.not_ready();
  facts.uptime_s = secondsBetween(started_at_, now);
  facts.published = parts_.published.value();
  facts.delivered = parts_.delivered.value();
  if (parts_.log) facts.log = parts_.log();
  if (parts_.delays) facts.delays = parts_.delays();
  if (parts_.memory) facts.memory = parts_.memory();
  return web::statusJson(facts);
}

}  // namespace sse::kernel
