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

PluginInstance::~PluginInstance() { (void)destroy(); }

/// An error that the plugin returns is for the user to mend, so its text names the plugin. An exception is a fault of
/// the plugin itself, so its text names the file as well.
template <typename Call>
Result<void> PluginInstance::guarded(const char* method, Call call) const {
  const auto thrown = [&](const std::string& what) {
    return Error{Code::Internal, file_ + ": " + owner_ + ": " + method + ": expected no exception, found " + what +
                                     "; correct the plugin or take it out of the option " + kindName(descriptor_.kind)};
  };
  try {
    Result<void> result;
    if constexpr (std::is_void_v<decltype(call())>) {
      call();
    } else {
      result = call();
    }
    if (!result) return Error{result.error().code, owner_ + ": " + result.error().text};
    return result;
  } catch (const std::exception& error) {
    return thrown('"' + std::string(error.what()) + '"');
  } catch (...) {
    return thrown("one that is no std::exception");
  }
}

Result<void> PluginInstance::create() {
  auto result = guarded("create", [this] { plugin_ = descriptor_.create(); });
  if (!result) return result;
  if (plugin_ == nullptr) {
    return Error{Code::Internal,
                 file_ + ": " + owner_ + ": create: expected an instance, found nullptr; correct the plugin's create"};
  }
  if (!implementsKind()) {
    (void)destroy();
    return Error{Code::Internal, file_ + ": " + owner_ + ": create: expected an instance of the interface for kind " +
                                     kindName(descriptor_.kind) + ", found another; derive the plugin's class from it"};
  }
  stage_ = Stage::Created;
  return result;
}

bool PluginInstance::implementsKind() const {
  switch (descriptor_.kind) {
    case Kind::Auth: return auth() != nullptr;
    case Kind::Protocol: return protocol() != nullptr;
    case Kind::Transport: return transport() != nullptr;
    case Kind::Discovery: return dynamic_cast<Discovery*>(plugin_) != nullptr;
    case Kind::Input: return dynamic_cast<Input*>(plugin_) != nullptr;
  }
  return false;
}

Result<void> PluginInstance::configure(std::unique_ptr<Host> host, std::string_view settings_json) {
  host_ = std::move(host);
  auto result = guarded("configure", [&] { return plugin_->configure(*host_, settings_json); });
  if (result) stage_ = Stage::Configured;
  return result;
}

Result<void> PluginInstance::start() {
  auto result = guarded("start", [this] { return plugin_->start(); });
  if (result) stage_ = Stage::Running;
  return result;
}

Result<void> PluginInstance::drain() {
  if (stage_ != Stage::Running) return {};
  stage_ = Stage::Draining;
  return guarded("drain", [this] { plugin_->drain(); });
}

Result<void> PluginInstance::stop() {
  if (!started()) return {};
  stage_ = Stage::Stopped;
  return guarded("stop", [this] { plugin_->stop(); });
}

Result<void> PluginInstance::reload(std::string_view settings_json) {
  if (!started()) return {};
  return guarded("reload", [&] { return plugin_->reload(settings_json); });
}

Result<void> PluginInstance::rehearse(std::unique_ptr<Host> host, std::string_view settings_json) const {
  if (!started()) return {};
  PluginInstance other(descriptor_, file_);
  auto created = other.create();
  return created ? other.configure(std::move(host), settings_json) : created;
}

Result<void> PluginInstance::upgrades(std::vector<std::string>& names) const {
  if (transport() == nullptr) return {};
  return guarded("upgrades", [&] {
    for (auto& name : transport()->upgrades()) names.push_back(std::move(name));
  });
}

Result<void> PluginInstance::accept(Upgraded& connection) {
  std::vector<std::string> names;
  auto known = upgrades(names);
  if (!known || !started() || std::ranges::find(names, connection.protocol) == names.end()) return known;
  return guarded("accept", [&] { transport()->accept(std::move(connection)); });
}

Result<void> PluginInstance::destroy() {
  auto* const gone = std::exchange(plugin_, nullptr);
  auto result = guarded("destroy", [&] {
    if (gone != nullptr) descriptor_.destroy(gone);
  });
  host_.reset();
  return result;
}

bool PluginInstance::fail(std::string_view what) {
  if (std::exchange(failed_, true)) return false;
  reason_ = what;
  return true;
}

Readiness PluginInstance::readiness() {
  Readiness answer;
  if (!failed_ && started()) {
    const auto asked = guarded("ready", [&] { answer = plugin_->ready(); });
    if (!asked) fail(asked.error().text);
  }
  if (failed_) return {false, owner_ + ": failed: " + reason_};
  if (!started()) return {false, owner_ + ": not running"};
  if (!answer.ready) answer.reason = owner_ + ": " + answer.reason;
  return answer;
}

PluginStatus PluginInstance::status() {
  constexpr std::array kStages = {"opened", "created", "configured", "running", "draining", "stopped"};
  const auto answer = readiness();
  return {descriptor_.kind, descriptor_.name, descriptor_.version,
          failed_ ? "failed" : kStages.at(static_cast<std::size_t>(stage_)),
          answer.ready || (!failed_ && !started()) ? "" : answer.reason};
}

namespace {

/// Other nodes cut their links as soon as discovery tells them that this node left. So transports stop first, and send
/// what they still have.
constexpr std::array kStopOrder = {Kind::Input, Kind::Transport, Kind::Discovery, Kind::Protocol, Kind::Auth};

}  // namespace

PluginSet::~PluginSet() { stop(); }

PluginSet::Problems PluginSet::open(const PluginCatalogue& catalogue, const PluginChoice& choice) {
  Problems problems;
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
                         " several times; take the repeated ones out of the option");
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

void PluginSet::stop() {
  if (plugins_.empty()) return;
  StopWatchdog watchdog(stop_limit_, [this](std::string_view owner) {
    log_.write(Level::Error, "plugin-stop-hangs", "a plugin did not stop in time, ending the process without it",
               {{"plugin", std::string(owner)}, {"limit_ms", std::to_string(stop_limit_.count())}});
    on_hang_(owner);
  });
  for (const auto kind : kStopOrder) {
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
      problems.push_back(restored.error().text + "; so it may have the new settings, restart the node");
    }
    return problems;
  }
  return {};
}

void PluginSet::fail(std::string_view owner, std::string_view what) {
  for (const auto& plugin : plugins_) {
    if (plugin->owner() != owner || !plugin->fail(what)) continue;
    log_.write(Level::Error, "plugin-failed", "a plugin has failed, the node is not ready until it is restarted",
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
