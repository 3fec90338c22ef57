#include "base/cpus.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <sched.h>

#include "base/cgroup.h"

namespace sse::base {
namespace {

namespace fs = std::filesystem;

std::optional<double> quotaOf(const fs::path& folder, bool second) {
  double quota = 0;
  double period = 0;
  if (second) {
    // "max" in the place of a number is no limit.
    std::ifstream(folder / "cpu.max") >> quota >> period;
  } else {
    std::ifstream(folder / "cpu.cfs_quota_us") >> quota;
    std::ifstream(folder / "cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return quota / period;
}

}  // namespace

std::optional<double> cpuQuota(const fs::path& root) {
  const auto cgroups = cgroupsOf("cpu", root);
  std::optional<double> least;
  for (const auto& folder : cgroups.folders) {
    if (const auto quota = quotaOf(folder, cgroups.is_version_2)) least = std::min(least.value_or(*quota), *quota);
  }
  return least;
}

unsigned grantedCpus(unsigned most) {
  cpu_set_t set;
  CPU_ZERO(&set);
  unsigned count = 1;
  if (::sched_getaffinity(0, sizeof set, &set) == 0) count = static_cast<unsigned>(CPU_COUNT(&set));
  if (const auto quota = cpuQuota(); quota && *quota < count) count = static_cast<unsigned>(std::ceil(*quota));
  return std::min(std::max(count, 1U), most);
}

}  // namespace sse::base
