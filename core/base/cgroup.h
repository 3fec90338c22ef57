#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

namespace sse::base {

/// The cgroups whose limits apply to this process, for one controller.
struct Cgroups {
  bool is_version_2 = false;
  /// The process's own cgroup first, then each visible ancestor. Empty if the controller is not mounted.
  std::vector<std::filesystem::path> folders;
};

/// Finds the cgroups of a controller such as "cpu" or "memory". Version 1 takes precedence if it has the controller,
/// because both versions can be mounted. `root` is the folder that contains /proc and /sys. [any]
Cgroups cgroupsOf(std::string_view controller, const std::filesystem::path& root = "/");

}  // namespace sse::base
