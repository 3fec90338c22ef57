#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/plugin_catalogue.h"
#include "sse/auth.h"
#include "sse/descriptor.h"
#include "sse/discovery.h"
#include "sse/host.h"
#include "sse/log.h"
#include "sse/loop.h"
#include "sse/plugin.h"
#include "sse/protocol.h"
#include "sse/result.h"
#include "sse/transport.h"

namespace sse::kernel {

/// A plugin as /status shows it.
struct PluginStatus {
  Kind kind = Kind::Auth;
  std::string name;
  std::string version;
  std::string state;   ///< opened, created, configured, running, draining, stopped or failed
  std::string reason;  ///< why it has failed or is not ready; empty: it is ready
};

/// One plugin, from its descriptor to its end. Every call into the plugin goes through here, and its exceptions end
/// here. Owned by PluginSet. [control]
class PluginInstance {
 public:
  PluginInstance(const PluginDescriptor& descriptor, std::string file)
      : descriptor_(descriptor), file_(std::move(file)), owner_(ownerOf(descriptor.kind, descriptor.name)) {}

  /// Frees the plugin, if `destroy` was not called.
  ~PluginInstance();
  PluginInstance(const PluginInstance&) = delete;
  PluginInstance& operator=(const PluginInstance&) = delete;

  /// "auth/open".
  [[nodiscard]] const std::string& owner() const { return owner_; }
  [[nodiscard]] const PluginDescriptor& descriptor() const { return descriptor_; }

  /// Makes the plugin and checks that it implements the interface of its kind.
  Result<void> create();
  /// Gives the plugin its settings and its host, which lives as long as the plugin.
  Result<void> configure(std::unique_ptr<Host> host, std::string_view settings_json);
  Result<void> start();
  Result<void> drain();
  /// Stops the plugin if it was started. After an exception it counts as stopped as well.
  Result<void> stop();
  Result<void> reload(std::string_view settings_json);
  /// Tries settings: configures another instance, which it frees at once. Does nothing unless this one is running.
  Result<void> rehearse(std::unique_ptr<Host> host, std::string_view settings_json) const;
  /// What a transport promises; nothing for other plugins.
  [[nodiscard]] Guarantees guarantees() const {
    return transport() != nullptr ? transport()->guarantees() : Guarantees{};
  }
  /// Adds the protocols that a transport takes connections of.
  Result<void> upgrades(std::vector<std::string>& names) const;
  /// Moves the connection to the plugin if that takes its protocol; else leaves the connection as it is.
  Result<void> accept(Upgraded& connection);
  /// Frees the plugin, then its host.
  Result<void> destroy();

  /// Marks the plugin as failed; false: it was before.
  bool fail(std::string_view what);
  /// Asks the plugin whether it is ready. It is not if it has failed or does not run. If the answer is an exception,
  /// the plugin has failed.
  [[nodiscard]] Readiness readiness();
  [[nodiscard]] PluginStatus status();

  /// The plugin's interface; nullptr: it is of another kind, or not made yet.
  [[nodiscard]] Auth* auth() const { return dynamic_cast<Auth*>(plugin_); }
  [[nodiscard]] Protocol* protocol() const { return dynamic_cast<Protocol*>(plugin_); }

 private:
  enum class Stage : std::uint8_t { Opened, Created, Configured, Running, Draining, Stopped };

  [[nodiscard]] Transport* transport() const { return dynamic_cast<Transport*>(plugin_); }
  template <typename Call>
  Result<void> guarded(const char* method, Call call) const;
  [[nodiscard]] bool implementsKind() const;
  [[nodiscard]] bool started() const { return stage_ == Stage::Running || stage_ == Stage::Draining; }

  const PluginDescriptor& descriptor_;
  const std::string file_;
  const std::string owner_;
  std::unique_ptr<Host> host_;
  Plugin* plugin_ = nullptr;
  Stage stage_ = Stage::Opened;
  bool failed_ = false;
  std::string reason_;
};

/// The names of the plugins that a node runs.
struct PluginChoice {
  std::vector<std::string> discovery;
  std::vector<std::string> transport;
  std::vector<std::string> auth;
  std::vector<std::string> protocol = {};
  std::vector<std::string> input = {};
};

/// The plugins of a node: either all of them run, or none. The steps are `open` → `configure` → `start`, each for all
/// plugins in the order auth, protocol, transport, discovery, input. A step that fails returns every problem, undoes
/// all steps in reverse and leaves the set empty. Made by main, before the node. [control]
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

  /// Stops inputs, transports, discovery, protocols and auth, in this order and within the limit. Then frees all and
  /// leaves the set empty. Logs exceptions.
  void stop();
  /// Tries settings, and the files that they name, on another instance of each running plugin. Returns what was
  /// refused.
  Problems rehearse(const MakeHost& make_host, const Settings& settings);
  /// Gives each plugin its settings. If one refuses them, the plugins before it get their `present` ones again.
  Problems reload(const Settings& next, const Settings& present);

  /// Marks a plugin as failed for good, and logs that the first time. Does nothing if `owner` is no plugin of the set.
  void fail(std::string_view owner, std::string_view what);
  /// Ready if all plugins are; else the reason of the first one that is not.
  [[nodiscard]] Readiness readiness() const;
  [[nodiscard]] std::vector<PluginStatus> status() const;

  /// The auth plugins in the order of the option `auth`. Valid until `stop`.
  [[nodiscard]] std::vector<Auth*> auths() const;
  /// Likewise of the option `protocol`.
  [[nodiscard]] std::vector<Protocol*> protocols() const;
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
