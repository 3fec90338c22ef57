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
#include "sse/filter.h"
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
  [[nodiscard]] Filter* filter() const { return dynamic_cast<Filter*>(plugin_); }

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

}  // namespace sse::kernel
