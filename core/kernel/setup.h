#pragma once

#include <string>
#include <vector>

#include "config/cli.h"
#include "config/load.h"
#include "config/registry.h"
#include "kernel/plugin_catalogue.h"
#include "kernel/plugin_set.h"

namespace sse::kernel {

/// Adds the tables of all core rooms. [any]
void addCoreTables(config::Registry& registry);

/// Adds the tables of all plugins that can be opened, so that a file may also hold options of plugins that are not
/// used. A plugin that cannot be opened is left out: PluginSet::open reports it if the configuration names it.
/// [control]
void addPluginTables(config::Registry& registry, const PluginCatalogue& catalogue);

/// A configuration, checked against the option tables of the core and of all plugins.
struct Setup {
  config::Values values;
  std::vector<std::string> errors;    ///< empty: the configuration is good
  std::vector<std::string> warnings;  ///< environment variables that were ignored
};

/// The sources of the configuration: file, environment and flags. Reads the file, and nothing else does, so it may be a
/// pipe. [main]
config::Input inputOf(const config::CommandLine& line);

/// The plugins in the folders of `plugins.path`, which `input` may set, and in those of the installation. [main]
PluginCatalogue catalogueOf(const config::Input& input);

/// Checks the whole configuration. [main]
Setup readSetup(const config::Input& input, const PluginCatalogue& catalogue);

/// Warns about each folder in `plugins.path` that has no plugin, and each file that a built-in plugin shadows. The node
/// still starts with its own plugins, so nothing else would reveal these mistakes. [main]
void warnAboutPluginFolders(const config::Values& values, Logger& log);

/// The plugins that the values name. [any]
PluginChoice choiceOf(const config::Values& values);

/// The settings of each plugin in `values`, which must outlive the returned function. [any]
PluginSet::Settings pluginSettings(const config::Values& values);

}  // namespace sse::kernel
