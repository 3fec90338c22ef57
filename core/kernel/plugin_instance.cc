#include "kernel/plugin_instance.h"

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
                                     "; fix the plugin, or remove it from the option " + kindName(descriptor_.kind)};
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
    return thrown("one of an unknown type");
  }
}

Result<void> PluginInstance::create() {
  auto result = guarded("create", [this] { plugin_ = descriptor_.create(); });
  if (!result) return result;
  if (plugin_ == nullptr) {
    return Error{Code::Internal, file_ + ": " + owner_ +
                                     ": create: expected an instance, found nullptr; fix the plugin's create function"};
  }
  if (!implementsKind()) {
    (void)destroy();
    return Error{Code::Internal, file_ + ": " + owner_ + ": create: expected an instance of the interface for kind " +
                                     kindName(descriptor_.kind) +
                                     ", found a different type; derive the plugin's class from that interface"};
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
    case Kind::Filter: return filter() != nullptr;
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

}  // namespace sse::kernel
