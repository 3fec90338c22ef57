#include "kernel/plugin_catalogue.h"

#include <algorithm>
#include <array>
#include <exception>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/dll/shared_library.hpp>

#include "base/joined.h"
#include "config/hint.h"
#include "config/registry.h"
#include "sse/compatibility.h"

namespace sse::kernel {
namespace {

using boost::dll::shared_library;

constexpr const char* kSymbol = "sse_plugin";

/// Holds a library open until the process ends, as there may be pointers to its code anywhere.
const shared_library* keep(shared_library library) {
  static auto* const kept = new std::vector<std::unique_ptr<shared_library>>;
  return kept->emplace_back(std::make_unique<shared_library>(std::move(library))).get();
}

/// The message of the dynamic linker, without the text that Boost puts around it.
std::string linkerText(const std::exception& error) {
  constexpr std::string_view kBefore = "dlerror system message: ";
  std::string text = error.what();
  const auto begin = text.find(kBefore);
  const auto end = text.rfind("): ");
  if (begin == std::string::npos || end == std::string::npos) return text;
  return text.substr(begin + kBefore.size(), end - begin - kBefore.size());
}

}  // namespace

OpenedPlugin openLibrary(const std::string& file, Kind kind, std::string_view name) {
  OpenedPlugin opened;
  opened.file = file;
  try {
    const auto* library =
        keep(shared_library(file, boost::dll::load_mode::rtld_now | boost::dll::load_mode::rtld_local));
    if (!library->has(kSymbol)) {
      opened.problems.push_back(file + ": expected the exported symbol " + kSymbol +
                                ", found none; define it with SSE_DEFINE_PLUGIN, outside of any namespace");
      return opened;
    }
    const auto& descriptor = library->get<const PluginDescriptor>(kSymbol);
    opened.problems = checkDescriptor(descriptor, file, kind, name);
    if (opened.problems.empty()) opened.descriptor = &descriptor;
  } catch (const std::exception& error) {
    opened.problems.push_back(file + ": expected a loadable library, found: " + linkerText(error) +
                              "; rebuild the plugin for this system, or install its dependencies");
  }
  return opened;
}

namespace {

constexpr const char* kRebuild =
    "rebuild the plugin against this node's SDK with the same compiler, or use the plugin that was shipped with this "
    "node";

std::string quotedOrNothing(const char* text) { return text == nullptr ? "nothing" : '"' + std::string(text) + '"'; }

/// Collects the problems of one descriptor.
class Check {
 public:
  Check(const PluginDescriptor& descriptor, const std::string& file) : is_(descriptor), file_(file) {}

  std::vector<std::string> run(Kind kind, std::string_view name) {
    if (layout()) {
      identity(kind, name);
      content();
    }
    return problems_;
  }

 private:
  void expect(const std::string& what, const std::string& found, const char* advice) {
    problems_.push_back(file_ + ": expected " + what + ", found " + found + "; " + advice);
  }

  /// True if the fields after the first three may be read.
  bool layout() {
    if (is_.abi_version != SSE_ABI_VERSION) {
      expect("ABI version " + std::to_string(SSE_ABI_VERSION), std::to_string(is_.abi_version), kRebuild);
    } else if (is_.struct_size != sizeof(PluginDescriptor)) {
      expect("a descriptor of " + std::to_string(sizeof(PluginDescriptor)) + " bytes", std::to_string(is_.struct_size),
             kRebuild);
    } else if (const auto advice = incompatibilityOf(is_.kind, is_.build_id)) {
      expect("build id \"" SSE_BUILD_ID "\"", quotedOrNothing(is_.build_id), advice->c_str());
    }
    return problems_.empty();
  }

  void identity(Kind kind, std::string_view name) {
    if (is_.kind != kind) {
      expect(std::string("kind ") + kindName(kind), kindName(is_.kind),
             "name the file <kind>-<name>.so to match its descriptor, and list the plugin in the option for its kind");
    }
    if (is_.name == nullptr || is_.name != name) {
      expect("name \"" + std::string(name) + "\"", quotedOrNothing(is_.name),
             "name the file <kind>-<name>.so to match its descriptor; plugins of the same kind need different names");
    }
  }

  void content() {
    const char* const advice = "set it in the plugin's SSE_DEFINE_PLUGIN";
    if (is_.version == nullptr) expect("a version", "nothing", advice);
    if (is_.summary == nullptr) expect("a summary", "nothing", advice);
    if (is_.create == nullptr) expect("a create function", "nothing", advice);
    if (is_.destroy == nullptr) expect("a destroy function", "nothing", advice);
    if (is_.options == nullptr && is_.option_count > 0) {
      expect("an option table of " + std::to_string(is_.option_count) + " rows", "nothing", advice);
    } else if (is_.name != nullptr) {
      const auto owner = ownerOf(is_.kind, is_.name);
      for (const auto& problem : config::checkTable(owner, {is_.options, is_.option_count})) {
        problems_.push_back(file_ + ": " + problem + "; correct the plugin's option table");
      }
    }
  }

  const PluginDescriptor& is_;
  const std::string& file_;
  std::vector<std::string> problems_;
};

}  // namespace

std::string ownerOf(Kind kind, std::string_view name) { return kindName(kind) + std::string("/").append(name); }

std::vector<std::string> checkDescriptor(const PluginDescriptor& descriptor, const std::string& file, Kind kind,
                                         std::string_view name) {
  return Check(descriptor, file).run(kind, name);
}

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kSuffix = ".so";
constexpr const char* kLinkedIn = "linked in";
constexpr std::array kKinds = {Kind::Auth, Kind::Protocol, Kind::Transport, Kind::Discovery, Kind::Input, Kind::Filter};

bool isName(std::string_view name) {
  return !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

std::string fileName(Kind kind, std::string_view name) {
  return std::string(kindName(kind)).append("-").append(name).append(kSuffix);
}

/// The kind and name of the plugin in a file; none: the file's name is not that of a plugin.
std::optional<std::pair<Kind, std::string>> parseFileName(std::string_view file) {
  if (!file.ends_with(kSuffix)) return std::nullopt;
  file.remove_suffix(kSuffix.size());
  for (const auto kind : kKinds) {
    const auto prefix = std::string(kindName(kind)) + "-";
    if (file.starts_with(prefix) && isName(file.substr(prefix.size()))) {
      return std::pair(kind, std::string(file.substr(prefix.size())));
    }
  }
  return std::nullopt;
}

bool isSameFile(const std::string& one, const std::string& other) {
  std::error_code error;
  return one == other || fs::equivalent(one, other, error);
}

/// Whether the plugin is a part of the executable or of its installation.
bool isBuiltIn(const PluginCatalogue::Entry& entry, const std::vector<std::string>& installation) {
  const auto folder = fs::path(entry.file).parent_path().string();
  return entry.file == kLinkedIn ||
         std::ranges::any_of(installation, [&folder](const auto& each) { return isSameFile(each, folder); });
}

}  // namespace

PluginCatalogue::PluginCatalogue(std::vector<std::string> folders, std::span<const PluginDescriptor* const> linked)
    : folders_(std::move(folders)), linked_(linked) {}

OpenedPlugin PluginCatalogue::open(Kind kind, std::string_view name) const {
  OpenedPlugin opened;
  if (!isName(name)) {
    // Of a URL, show only the scheme, because the rest may contain a password.
    const auto scheme_end = name.find("://");
    const auto shown = scheme_end == std::string_view::npos ? name : name.substr(0, scheme_end + 3);
    opened.problems.push_back(ownerOf(kind, shown) +
                              ": expected a plugin name of lower case letters, digits and dashes; correct the option");
    return opened;
  }
  for (const auto* descriptor : linked_) {
    if (descriptor->kind != kind || name != descriptor->name) continue;
    opened.file = kLinkedIn;
    opened.problems = checkDescriptor(*descriptor, ownerOf(kind, name) + " (linked in)", kind, name);
    if (opened.problems.empty()) opened.descriptor = descriptor;
    return opened;
  }
  for (const auto& folder : folders_) {
    const auto path = fs::path(folder) / fileName(kind, name);
    std::error_code error;
    if (fs::exists(path, error)) return openLibrary(path.string(), kind, name);
    // A plugin of the same name in a later folder is not the one that was meant.
    if (const auto target = fs::read_symlink(path, error); !error) {
      opened.file = path.string();
      opened.problems.push_back(opened.file + ": expected a library, found a broken symbolic link to " +
                                target.string() + "; restore the library, or remove the link");
      return opened;
    }
  }
  opened.problems.push_back(notFound(kind, name));
  return opened;
}

std::vector<PluginCatalogue::Entry> PluginCatalogue::available() const {
  std::map<std::pair<Kind, std::string>, Entry> found;
  const auto add = [&found](Kind kind, const std::string& name, std::string file, std::size_t place) {
    found.try_emplace({kind, name}, Entry{kind, name, std::move(file), place});
  };
  for (const auto* descriptor : linked_) add(descriptor->kind, descriptor->name, kLinkedIn, 0);
  for (std::size_t place = 0; place < folders_.size(); ++place) {
    std::error_code error;
    for (auto file = fs::directory_iterator(folders_[place], error); !error && file != fs::directory_iterator();
         file.increment(error)) {
      const auto parsed = parseFileName(file->path().filename().string());
      if (parsed) add(parsed->first, parsed->second, file->path().string(), place);
    }
  }
  std::vector<Entry> entries;
  entries.reserve(found.size());
  for (auto& [key, entry] : found) entries.push_back(std::move(entry));
  return entries;
}

std::vector<std::string> PluginCatalogue::shadowedFiles(const std::vector<std::string>& installation) const {
  std::vector<std::string> warnings;
  for (const auto& entry : available()) {
    if (!isBuiltIn(entry, installation)) continue;
    const bool linked = entry.file == kLinkedIn;
    for (const auto& folder : folders_) {
      const auto file = (fs::path(folder) / fileName(entry.kind, entry.name)).string();
      std::error_code error;
      if (!fs::exists(file, error) || isSameFile(file, entry.file)) continue;
      warnings.push_back(file + " is ignored, because the built-in plugin " + ownerOf(entry.kind, entry.name) +
                         (linked
                              ? " is linked into the executable; give your plugin another name, or remove the file"
                              : " is found first, as " + entry.file + "; list your directory first in plugins.path"));
    }
  }
  return warnings;
}

std::string PluginCatalogue::notFound(Kind kind, std::string_view name) const {
  std::vector<std::string> tried;
  tried.reserve(folders_.size());
  for (const auto& folder : folders_) tried.push_back((fs::path(folder) / fileName(kind, name)).string());
  std::vector<std::string> names;
  for (const auto& entry : available()) {
    if (entry.kind == kind) names.push_back(entry.name);
  }
  std::string text = ownerOf(kind, name) + ": expected a plugin with this name, found none; tried " +
                     (tried.empty() ? "no directories" : base::joined(tried)) +
                     "; available: " + (names.empty() ? "none" : base::joined(names));
  if (const auto hint = config::nearest(std::string(name), names); !hint.empty()) {
    text += "; did you mean " + hint + "?";
  } else {
    text += "; correct the option " + std::string(kindName(kind)) + " or plugins.path";
  }
  return text;
}

std::vector<std::string> defaultPluginFolders() {
  std::error_code error;
  const auto executable = fs::read_symlink("/proc/self/exe", error);
  if (error) return {};
  const auto above = executable.parent_path().parent_path();
  return {(above / "lib/sse-cluster/plugins").string(), (above / "plugins").string()};
}

std::vector<std::string> pluginFolders(std::vector<std::string> own) {
  std::vector<std::string> folders;
  auto defaults = defaultPluginFolders();
  for (auto* list : {&own, &defaults}) {
    for (auto& folder : *list) {
      if (std::ranges::any_of(folders, [&](const auto& known) { return isSameFile(known, folder); })) continue;
      folders.push_back(std::move(folder));
    }
  }
  return folders;
}

}  // namespace sse::kernel
