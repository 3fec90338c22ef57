#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/static_plugins.h"
#include "sse/descriptor.h"

namespace sse::kernel {

/// The outcome of opening one plugin.
struct OpenedPlugin {
  const PluginDescriptor* descriptor = nullptr;  ///< nullptr: there are problems. Lives as long as the process
  std::string file;                              ///< "linked in": it is part of the executable
  std::vector<std::string> problems;             ///< each names the file, what was expected, found, and what to do
};

/// The word before the name in options, settings and messages: "auth/open". [any]
std::string ownerOf(Kind kind, std::string_view name);

/// Opens a library, with all symbols resolved at once and none visible to other libraries, and checks its descriptor by
/// `checkDescriptor`. Runs its static initialisers and no other code of it. The library stays mapped until the process
/// ends, even if it is refused. [control]
OpenedPlugin openLibrary(const std::string& file, Kind kind, std::string_view name);

/// The reasons why a plugin cannot be used as `kind` and `name`; empty: it can. Checks ABI and size first, and the rest
/// only if these fit. [any]
std::vector<std::string> checkDescriptor(const PluginDescriptor& descriptor, const std::string& file, Kind kind,
                                         std::string_view name);

/// Finds plugins: first those linked into the executable, then `<kind>-<name>.so` in each folder. The first one found
/// wins. Immutable. Made by main. [control]
class PluginCatalogue {
 public:
  /// One plugin that could be opened.
  struct Entry {
    Kind kind;
    std::string name;
    std::string file;       ///< "linked in" where it is part of the executable
    std::size_t place = 0;  ///< of its folder among the folders; lower ones were searched first
  };

  explicit PluginCatalogue(std::vector<std::string> folders,
                           std::span<const PluginDescriptor* const> linked = linkedPlugins());

  /// Finds, opens and checks one plugin. If there is none, the problem lists the paths that were tried and the plugins
  /// that there are.
  [[nodiscard]] OpenedPlugin open(Kind kind, std::string_view name) const;

  /// All plugins that `open` would find, by kind and name. Opens none.
  [[nodiscard]] std::vector<Entry> available() const;

  /// Returns a warning for each file that is never loaded because a built-in plugin has its name. A plugin is built in
  /// if it is linked into the executable, or if it is in one of the folders `installation`.
  [[nodiscard]] std::vector<std::string> shadowedFiles(const std::vector<std::string>& installation) const;

  [[nodiscard]] const std::vector<std::string>& folders() const { return folders_; }

 private:
  [[nodiscard]] std::string notFound(Kind kind, std::string_view name) const;

  const std::vector<std::string> folders_;
  const std::span<const PluginDescriptor* const> linked_;
};

/// The folders of the installation, or of the build tree, that the running executable belongs to. [any]
std::vector<std::string> defaultPluginFolders();

/// The folders in which a node looks for plugins: `own`, which are those of `plugins.path`, then the default ones. None
/// comes twice. [any]
std::vector<std::string> pluginFolders(std::vector<std::string> own);

}  // namespace sse::kernel
