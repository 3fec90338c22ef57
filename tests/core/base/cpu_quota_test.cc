#include <doctest/doctest.h>
#include <fstream>
#include <string>
#include <unistd.h>

#include "base/cpus.h"

using sse::base::cpuQuota;

namespace {

constexpr const char* kSecond = "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n";
constexpr const char* kFirst =
    "31 30 0:27 / /sys/fs/cgroup/cpu,cpuacct rw shared:10 - cgroup cgroup rw,cpu,cpuacct\n"
    "32 30 0:28 / /sys/fs/cgroup/cpuset rw shared:11 - cgroup cgroup rw,cpuset\n";

/// A machine's /proc and /sys, as far as they tell of cgroups, in a folder that goes with the test.
struct Machine {
  std::filesystem::path root = std::filesystem::temp_directory_path() / ("sse-cpus-" + std::to_string(::getpid()));

  ~Machine() { std::filesystem::remove_all(root); }

  void write(const std::string& path, const std::string& text) const {
    const auto file = root / path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
};

}  // namespace

TEST_CASE("a service has the smallest CPU quota of its cgroup and the slices above it") {
  const Machine machine;
  machine.write("proc/self/mountinfo", kSecond);
  machine.write("proc/self/cgroup", "0::/system.slice/sse-cluster.service\n");
  CHECK(!cpuQuota(machine.root));
  machine.write("sys/fs/cgroup/system.slice/sse-cluster.service/cpu.max", "max 100000\n");
  CHECK(!cpuQuota(machine.root));
  machine.write("sys/fs/cgroup/system.slice/sse-cluster.service/cpu.max", "150000 100000\n");
  CHECK(cpuQuota(machine.root) == 1.5);
  machine.write("sys/fs/cgroup/system.slice/cpu.max", "50000 100000\n");
  CHECK(cpuQuota(machine.root) == 0.5);
}

TEST_CASE("a container has the quota of the cgroup that it sees as the top") {
  const Machine machine;
  machine.write("proc/self/mountinfo", kSecond);
  machine.write("sys/fs/cgroup/cpu.max", "200000 100000\n");
  for (const auto* own : {"0::/\n", "0::/../../kubepods.slice/pod1\n", ""}) {
    machine.write("proc/self/cgroup", own);
    CHECK(cpuQuota(machine.root) == 2);
  }
}

TEST_CASE("the CPU controller of cgroup v1 sets the quota, on a host and in a container") {
  const Machine machine;
  machine.write("proc/self/mountinfo", std::string(kSecond) + kFirst);
  machine.write("proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/abc\n0::/\n");
  machine.write("sys/fs/cgroup/cpu,cpuacct/docker/abc/cpu.cfs_quota_us", "-1\n");
  machine.write("sys/fs/cgroup/cpu,cpuacct/docker/abc/cpu.cfs_period_us", "100000\n");
  CHECK(!cpuQuota(machine.root));
  machine.write("sys/fs/cgroup/cpu,cpuacct/docker/abc/cpu.cfs_quota_us", "300000\n");
  CHECK(cpuQuota(machine.root) == 3);
  machine.write("proc/self/mountinfo",
                "31 30 0:27 /docker/abc /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n");
  machine.write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "100000\n");
  machine.write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  CHECK(cpuQuota(machine.root) == 1);
}

TEST_CASE("there is no quota without cgroup files") { CHECK(!cpuQuota(Machine().root)); }
