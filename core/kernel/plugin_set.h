#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/plugin_catalogue.h"
#include "kernel/plugin_instance.h"
#include "publish/filters.h"

namespace sse::kernel {

/// The names of the plugins that a node runs.
struct PluginChoice {
  std::vector<std::string> discovery;
  std::vector<std::string> transport;
  std::vector<std::string> auth;
  std::vector<std::string> protocol = {};
  std::vector<std::string> input = {};
  std::vector<std::string> filter = {};
};

/// The plugins of a node: either all of them run, or none. The steps are `open` → `configure` → `start`, each for all
/// plugins in the order filter, auth, protocol, transport, discovery, input. A step that fails returns every problem,
/// undoes all steps in reverse and leaves the set empty. Made by main, before the node. [control]
class PluginSet {
 public:
  using Problems = std::vector<std::string>;
  using MakeHost = std::function<std::unique_ptr<Host>(const std::string& owner)>;
  /// The settings of the plugin "<kind>/<name>" as JSON text.
  using Settings = std::function<std::string(std::string_view owner)>;
  /// Called on another thread if a plugin does not return from `stop`. It ends the process with status 1, as nothing
  /// else can be stopped any more.
  using OnHang = std::function<void(std::string_view owner)>;
  static constexpr Duration kStopLimit = std::chrono::seconds(5);

  PluginSet(Logger& log, OnHang on_hang, Duration stop_limit = kStopLimit)
      : log_(log), on_hang_(std::move(on_hang)), stop_limit_(stop_limit) {}

  /// Stops what runs.
  ~PluginSet();
  PluginSet(const PluginSet&) = delete;
  PluginSet& operator=(const PluginSet&) = delete;

  /// Opens and checks all. Of a plugin's code, only static initialisers run.
  Problems open(const PluginCatalogue& catalogue, const PluginChoice& choice);
  /// Creates all, then configures all.
  Problems configure(const MakeHost& make_host, const Settings& settings);
  /// Starts all; the first failure ends it.
  Result<void> start();

  void drain() {
    for (const auto& plugin : plugins_) note(*plugin, plugin->drain());
  }

  /// Stops inputs, transports, discovery, protocols, auth and filters, in this order and within the limit. Then frees
  /// all and leaves the set empty. Logs exceptions.
  /// `end_requests` is called before the protocol plugins stop. After it, no other thread may call a plugin.
  void stop(const std::function<void()>& end_requests = nullptr);
  /// Tries settings, and the files that they name, on another instance of each running plugin. Returns what was
  /// refused.
  Problems rehearse(const MakeHost& make_host, const Settings& settings);
  /// Gives each plugin its settings. If one refuses them, the plugins before it get their `present` ones again.
  Problems reload(const Settings& next, const Settings& present);

  /// Marks a plugin as failed for good, and logs that the first time. Does nothing if `owner` is no plugin of the set.
  void fail(std::string_view owner, std::string_view what);
  /// Ready if all plugins are; else the reason of the first one that is not.
  [[nodiscard]] Readiness readiness() const;
  /// If `reason` comes from `readiness`, replaces the plugin's own text, which may quote its settings or its server.
  [[nodiscard]] std::string publicReason(const std::string& reason) const;
  [[nodiscard]] std::vector<PluginStatus> status() const;

  /// The auth plugins in the order of the option `auth`. Valid until `stop`.
  [[nodiscard]] std::vector<Auth*> auths() const;
  /// Likewise of the option `protocol`.
  [[nodiscard]] std::vector<Protocol*> protocols() const;
  /// The filter plugins in the order of the option `filter`. Valid until `stop`.
  [[nodiscard]] std::vector<publish::Filters::Named> filters() const;
  /// What the transport promises. After `configure`.
  [[nodiscard]] Guarantees guarantees() const;
  /// The protocols that transports take connections of.
  [[nodiscard]] std::vector<std::string> upgrades();
  /// Moves the connection to the transport that takes its protocol. Without one, the connection is closed.
  void accept(Upgraded connection);

 private:
  void openKind(const PluginCatalogue& catalogue, Kind kind, const std::vector<std::string>& names, Problems& problems);

  void note(PluginInstance& plugin, const Result<void>& result) {
    if (!result) fail(plugin.owner(), result.error().text);
  }

  Logger& log_;
  const OnHang on_hang_;
  const Duration stop_limit_;
  std::vector<std::unique_ptr<PluginInstance>> plugins_;  ///< in the order of starting
};

}  // namespace sse::kernel
