#include "command/new_plugin.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include <boost/algorithm/string/replace.hpp>

#include "command/commands.h"
#include "command/plugin_project.h"
#include "config/registry.h"
#include "kernel/plugin_catalogue.h"
#include "kernel/setup.h"

namespace sse::command {
namespace {

/// A plugin's options begin with its name, so it cannot share that name with options of the node or a built-in plugin.
bool isOptionSection(const std::string& name) {
  config::Registry registry;
  kernel::addCoreTables(registry);
  kernel::addPluginTables(registry, kernel::PluginCatalogue(kernel::defaultPluginFolders()));
  return !registry.section(name).rows().empty();
}

Result<void> writeProject(const std::filesystem::path& directory, const ProjectFiles& files) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return Error{Code::System, "cannot create " + directory.string() + ": " + error.message()};
  for (const auto& [name, text] : files) {
    std::ofstream file(directory / name);
    file << text;
    file.close();
    if (file.fail()) {
      return Error{Code::System,
                   "cannot write " + (directory / name).string() + ": " + std::generic_category().message(errno)};
    }
  }
  return {};
}

/// The prefix of the installation that this executable belongs to, if it includes the SDK. Otherwise empty.
std::string sdkPrefix() {
  std::error_code error;
  const auto prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  return !error && std::filesystem::exists(prefix / "include/sse/sdk.h", error) ? prefix.string() : "";
}

/// Quotes a path for a POSIX shell, if that is necessary.
std::string shellArgument(const std::string& path) {
  const bool plain = path.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./") ==
                     std::string::npos;
  return plain ? path : "'" + boost::replace_all_copy(path, "'", "'\\''") + "'";
}

std::string buildInstructions(const std::string& directory) {
  const auto prefix = sdkPrefix();
  std::string text;
  if (prefix.empty()) {
    text =
        "This installation does not include the plugin SDK. Install the package sse-cluster-dev or unpack the release\n"
        "tarball, and replace SDK below with /usr or the tarball's directory. The Dockerfile needs neither.\n\n";
  }
  text += "Build and test it with " SSE_BUILD_COMPILER ", CMake 3.25 and nlohmann_json:\n\n";
  text += "  cd " + shellArgument(directory) + "\n";
  text += "  cmake -B build -DCMAKE_PREFIX_PATH=" + (prefix.empty() ? "SDK" : shellArgument(prefix)) + "\n";
  text += "  cmake --build build\n  ctest --test-dir build --output-on-failure\n\n";
  return text + "Its README.md explains how to run and deploy it.\n";
}

}  // namespace

int newPlugin(const config::CommandLine& line) {
  const auto& example = line.positional.at(0);
  const std::string kind(pluginKindOf(example));
  const auto& name = line.positional.at(1);
  const auto directory = line.positional.size() > 2 ? line.positional[2] : kind + "-" + name;
  const auto files = pluginProject(example, name);
  if (!files) return complain({"new-plugin: " + files.error().text});
  if (isOptionSection(name)) {
    return complain({"new-plugin: NAME: expected an unused name, got \"" + name +
                     "\", which the node or a built-in plugin uses for its options; choose another name"});
  }
  std::error_code error;
  if (std::filesystem::exists(directory, error) && !std::filesystem::is_empty(directory, error)) {
    return complain({"new-plugin: " + directory +
                     ": expected a new or empty directory, found existing content; pass another DIRECTORY"});
  }
  if (const auto written = writeProject(directory, *files); !written) {
    complain({"new-plugin: " + written.error().text});
    return kSystem;
  }
  const auto text = "Created the plugin " + kind + "/" + name + " in " + directory + ".\n\n";
  std::fputs((text + buildInstructions(directory)).c_str(), stdout);
  return kOk;
}

}  // namespace sse::command
