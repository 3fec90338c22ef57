#include "base/cgroup.h"

#include <fstream>
#include <optional>
#include <sstream>
#include <string>

namespace sse::base {
namespace {

struct Hierarchy {
  bool is_version_2 = false;
  std::string mounted;  ///< the cgroup that is visible at `mount_point`
  std::string mount_point;
};

bool listContains(std::string_view commas, std::string_view word) {
  const auto padded = "," + std::string(commas) + ",";
  return padded.find("," + std::string(word) + ",") != std::string::npos;
}

std::optional<Hierarchy> hierarchyOf(std::string_view controller, const std::filesystem::path& root) {
  std::optional<Hierarchy> found;
  std::ifstream file(root / "proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields(line);
    std::string skip;
    std::string type;
    std::string options;
    Hierarchy each;
    fields >> skip >> skip >> skip >> each.mounted >> each.mount_point;
    while (fields >> skip && skip != "-") continue;
    fields >> type >> skip >> options;
    each.is_version_2 = type == "cgroup2";
    if (type == "cgroup" && listContains(options, controller)) return each;
    if (each.is_version_2 && !found) found = each;
  }
  return found;
}

/// Returns the name of this process's cgroup in its hierarchy.
std::string ownCgroup(std::string_view controller, const std::filesystem::path& root, bool is_version_2) {
  std::ifstream file(root / "proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    const auto first = line.find(':');
    const auto last = line.find(':', first + 1);
    if (last == std::string::npos) continue;
    const auto controllers = line.substr(first + 1, last - first - 1);
    if (is_version_2 ? controllers.empty() : listContains(controllers, controller)) return line.substr(last + 1);
  }
  return {};
}

}  // namespace

Cgroups cgroupsOf(std::string_view controller, const std::filesystem::path& root) {
  const auto found = hierarchyOf(controller, root);
  if (!found) return {};
  const auto top = root / std::filesystem::path(found->mount_point).relative_path();
  // A container sees its own cgroup at the top, whatever its name is on the host.
  const auto below =
      std::filesystem::path(ownCgroup(controller, root, found->is_version_2)).lexically_relative(found->mounted);
  const bool is_top = below.empty() || below == "." || *below.begin() == "..";
  Cgroups cgroups{found->is_version_2, {}};
  for (auto folder = is_top ? top : (top / below).lexically_normal();; folder = folder.parent_path()) {
    cgroups.folders.push_back(folder);
    if (folder == top || folder == folder.parent_path()) return cgroups;
  }
}

}  // namespace sse::base
