#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::command {

/// The text of each file of a project, by file name.
using ProjectFiles = std::map<std::string, std::string>;

/// Returns the plugin kind for the argument KIND, which can have a suffix that selects another example, as in
/// `discovery-http`. [any]
std::string_view pluginKindOf(std::string_view argument);

/// Returns a project for a new plugin: the example of that kind in plugins/example*, renamed to `name`, and the files
/// of plugins/template. Fails if `kind` is unknown or `name` is not a valid plugin name. [any]
Result<ProjectFiles> pluginProject(std::string_view kind, std::string_view name);

}  // namespace sse::command
