#include "kernel/plugin_set.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <exception>
#include <type_traits>
#include <utility>

#include "kernel/stop_watchdog.h"
#include "sse/input.h"

namespace sse::kernel {

namespace {

/// Other nodes cut their links as soon as discovery tells them that this node left. So transports stop first, and send
/// what they still have. Filters start first and stop last, because they must run whenever anything can publish.
constexpr std::array kStopOrder = {Kind::Input,    Kind::Transport, Kind::Discovery,
                                   Kind::Protocol, Kind::Auth,      Kind::Filter};

}  // namespace

PluginSet::~PluginSet() { stop(); }

PluginSet::Problems PluginSet::open(const PluginCatalogue& catalogue, const PluginChoice& choice) {
  Problems problems;
  openKind(catalogue, Kind::Filter, choice.filter, problems);
  openKind(catalogue, Kind::Auth, choice.auth, problems);
  openKind(catalogue, Kind::Protocol, choice.protocol, problems);
  openKind(catalogue, Kind::Transport, choice.transport, problems);
  openKind(catalogue, Kind::Discovery, choice.discovery, problems);
  openKind(catalogue, Kind::Input, choice.input, problems);
  if (!problems.empty()) plugins_.clear();
  return problems;
}

void PluginSet::openKind(const PluginCatalogue& catalogue, Kind kind, const std::vector<std::string>& names,
                         Problems& problems) {
  for (auto name = names.begin(); name != names.end(); ++name) {
    const auto before = std::count(names.begin(), name, *name);
    if (before == 1) {
      problems.push_back(std::string(kindName(kind)) + ": expected each plugin once, found " + *name +
                         " several times; remove the duplicates");
    }
    if (before > 0) continue;
    auto opened = catalogue.open(kind, *name);
    problems.insert(problems.end(), opened.problems.begin(), opened.problems.end());
    if (opened.descriptor == nullptr) continue;
    log_.write(Level::Debug, "plugin-opened", "opened a plugin",
               {{"plugin", ownerOf(kind, *name)}, {"version", opened.descriptor->version}, {"file", opened.file}});
    plugins_.push_back(std::make_unique<PluginInstance>(*opened.descriptor, opened.file));
  }
}

PluginSet::Problems PluginSet::configure(const MakeHost& make_host, const Settings& settings) {
  Problems problems;
  const auto collect = [&problems](const Result<void>& result) {
    if (!result) problems.push_back(result.error().text);
    return result.ok();
  };
  std::vector<PluginInstance*> created;
  for (const auto& plugin : plugins_) {
    if (collect(plugin->create())) created.push_back(plugin.get());
  }
  for (auto* plugin : created) {
    collect(plugin->configure(make_host(plugin->owner()), settings(plugin->owner())));
  }
  if (!problems.empty()) stop();
  return problems;
}

Result<void> PluginSet::start() {
  for (const auto& plugin : plugins_) {
    if (auto started = plugin->start(); !started) {
      stop();
      return started;
    }
    log_.write(Level::Info, "plugin-started", "started a plugin",
               {{"plugin", plugin->owner()}, {"version", plugin->descriptor().version}});
  }
  return {};
}

void PluginSet::stop(const std::function<void()>& end_requests) {
  if (plugins_.empty()) return;
  StopWatchdog watchdog(stop_limit_, [this](std::string_view owner) {
    log_.write(Level::Error, "plugin-stop-hangs", "a plugin did not stop in time; exiting without waiting for it",
               {{"plugin", std::string(owner)}, {"limit_ms", std::to_string(stop_limit_.count())}});
    on_hang_(owner);
  });
  for (const auto kind : kStopOrder) {
    if (kind == Kind::Protocol && end_requests) end_requests();
    for (auto plugin = plugins_.rbegin(); plugin != plugins_.rend(); ++plugin) {
      if ((*plugin)->descriptor().kind != kind) continue;
      watchdog.watch((*plugin)->owner());
      note(**plugin, (*plugin)->stop());
    }
  }
  // The first plugin is freed when all have stopped, as they may still send messages to each other.
  while (!plugins_.empty()) {
    watchdog.watch(plugins_.back()->owner());
    note(*plugins_.back(), plugins_.back()->destroy());
    plugins_.pop_back();
  }
}

PluginSet::Problems PluginSet::rehearse(const MakeHost& make_host, const Settings& settings) {
  Problems problems;
  for (const auto& plugin : plugins_) {
    auto host = make_host(plugin->owner());
    const auto tried = plugin->rehearse(std::move(host), settings(plugin->owner()));
    if (!tried) problems.push_back(tried.error().text);
  }
  return problems;
}

PluginSet::Problems PluginSet::reload(const Settings& next, const Settings& present) {
  for (auto plugin = plugins_.begin(); plugin != plugins_.end(); ++plugin) {
    const auto reloaded = (*plugin)->reload(next((*plugin)->owner()));
    if (reloaded) continue;
    Problems problems{reloaded.error().text};
    while (plugin != plugins_.begin()) {
      --plugin;
      const auto restored = (*plugin)->reload(present((*plugin)->owner()));
      if (restored) continue;
      problems.push_back(restored.error().text +
                         "; the plugin may still be using the rejected settings, so restart the node");
    }
    return problems;
  }
  return {};
}

void PluginSet::fail(std::string_view owner, std::string_view what) {
  for (const auto& plugin : plugins_) {
    if (plugin->owner() != owner || !plugin->fail(what)) continue;
    log_.write(Level::Error, "plugin-failed", "a plugin has failed; the node will not be ready until it is restarted",
               {{"plugin", plugin->owner()}, {"what", std::string(what)}});
  }
}

Readiness PluginSet::readiness() const {
  for (const auto& plugin : plugins_) {
    auto answer = plugin->readiness();
    if (!answer.ready) return answer;
  }
  return {};
}

std::string PluginSet::publicReason(const std::string& reason) const {
  for (const auto& plugin : plugins_) {
    const auto prefix = plugin->owner() + ": ";
    if (!reason.starts_with(prefix)) continue;
    const char* state = reason.starts_with(prefix + "failed: ") ? "failed" : "not ready";
    return prefix + state + "; see the node's log or /status";
  }
  return reason;
}

std::vector<PluginStatus> PluginSet::status() const {
  std::vector<PluginStatus> all;
  all.reserve(plugins_.size());
  for (const auto& plugin : plugins_) all.push_back(plugin->status());
  return all;
}

std::vector<Auth*> PluginSet::auths() const {
  std::vector<Auth*> all;
  for (const auto& plugin : plugins_) {
    if (auto* auth = plugin->auth()) all.push_back(auth);
  }
  return all;
}

std::vector<Protocol*> PluginSet::protocols() const {
  std::vector<Protocol*> all;
  for (const auto& plugin : plugins_) {
    if (auto* protocol = plugin->protocol()) all.push_back(protocol);
  }
  return all;
}

std::vector<publish::Filters::Named> PluginSet::filters() const {
  std::vector<publish::Filters::Named> all;
  for (const auto& plugin : plugins_) {
    if (auto* filter = plugin->filter()) all.push_back({plugin->descriptor().name, filter});
  }
  return all;
}

Guarantees PluginSet::guarantees() const {
  const auto transport =
      std::ranges::find(plugins_, Kind::Transport, [](const auto& plugin) { return plugin->descriptor().kind; });
  return transport != plugins_.end() ? (*transport)->guarantees() : Guarantees{};
}

std::vector<std::string> PluginSet::upgrades() {
  std::vector<std::string> names;
  for (const auto& plugin : plugins_) note(*plugin, plugin->upgrades(names));
  return names;
}

void PluginSet::accept(Upgraded connection) {
  for (const auto& plugin : plugins_) {
    if (connection.stream) note(*plugin, plugin->accept(connection));
  }
}

}  // namespace sse::kernel
