// Compares the cost of each hot path in two builds by alternating between their nodes. For each pair of measurements,
// made with fresh processes, it prints a tab-separated line: path, unit, the old build's cost, the new build's cost.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <unistd.h>

#include "bench/workload.h"

namespace {

using namespace sse::bench;

constexpr unsigned kPairLimitSeconds = 120;
constexpr useconds_t kSettleUs = 20'000;

constexpr const char* kUsage = R"(usage: sse-bench-compare OLD NEW [OPTION ...]
  OLD NEW       folders of two builds, with bin/sse-cluster and plugins/; OLD may be the word floor
  --row NAME    one hot path (may be repeated; default: all)
  --pairs N     pairs of measurements (1)
  --transport NAME  transport of the new node: relay or disk (relay)
  --quick       small and short: a smoke test
)";

/// Returns reduced sizes, because the clients of both nodes share this process's file descriptor limit.
Sizes sizesOfTwo() {
  Sizes sizes;
  sizes.fanout = 2'500;
  sizes.channels = 5'000;
  sizes.http2 = 50;
  sizes.tls = 500;
  sizes.idle = 200;  // per turn
  return sizes;
}

struct Options {
  std::array<std::filesystem::path, 2> builds;
  std::vector<HotPath> paths;
  size_t pairs = 1;
  std::string transport = "relay";
  size_t turns = 20;
  double turn_seconds = 0.05;
  Sizes sizes = sizesOfTwo();
};

[[noreturn]] void usage(const std::string& problem) {
  std::cerr << problem << "\n" << kUsage;
  std::exit(64);
}

HotPath pathNamed(const std::string& name) {
  std::string names;
  for (const HotPath& path : hotPaths()) {
    if (path.name == name) return path;
    names += " " + path.name;
  }
  usage("--row: expected one of" + names + "; got " + name);
}

Options parse(const std::vector<std::string>& arguments) {
  Options options;
  if (arguments.size() < 2) usage("expected two build directories");
  std::copy_n(arguments.begin(), 2, options.builds.begin());
  for (size_t i = 2; i < arguments.size(); ++i) {
    const std::string& name = arguments[i];
    if (name == "--quick") {
      options.turns = 4;
      options.turn_seconds = 0.01;
      options.sizes = Sizes::quick();
      options.sizes.idle = 50;
      continue;
    }
    if (i + 1 == arguments.size()) usage(name + ": value missing");
    const std::string& value = arguments[++i];
    if (name == "--row")
      options.paths.push_back(pathNamed(value));
    else if (name == "--pairs")
      options.pairs = std::strtoul(value.c_str(), nullptr, 10);
    else if (name == "--transport")
      options.transport = value;
    else
      usage("unknown option " + name);
  }
  if (options.paths.empty()) options.paths = hotPaths();
  if (options.builds[0] != "floor") return options;
  std::erase_if(options.paths, [](const HotPath& path) { return !path.of_floor; });
  if (options.paths.empty()) usage("--row: the floor does not support this row");
  return options;
}

/// Copies a build's programs to `folder`. One of two identical files can run 2% slower for as long as it is cached,
/// depending on where its pages are in memory. A new copy reuses the pages of the file that it replaces, so the builds
/// swap folders between measurements.
Programs copyOf(const std::filesystem::path& build, const std::filesystem::path& folder) {
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  std::filesystem::copy(build / "plugins", folder / "plugins");
  std::filesystem::copy(build / "bin/sse-cluster", folder);
  Programs programs;
  programs.ours = folder / "sse-cluster";
  programs.plugins = folder / "plugins";
  return programs;
}

struct Cost {
  double spent = 0;
  double units = 0;
  double perUnit() const { return spent / units; }
};

/// A node from one of the builds, together with its workload.
class Version {
 public:
  Version(const Programs& programs, const HotPath& path, const Options& options, int cpu)
      : server_(programs.floor.empty() ? ServerKind::Ours : ServerKind::Floor, programs, cpu),
        work_(path.begin(server_, options.sizes)) {
    work_->turn(options.turn_seconds);  // warm-up
    before_ = work_->spent();
  }

  void turn(double seconds) { units_ += work_->turn(seconds); }
  void addTo(Cost& cost) const {
    cost.spent += work_->spent() - before_;
    cost.units += static_cast<double>(units_);
  }

 private:
  Server server_;
  std::unique_ptr<Workload> work_;
  double before_ = 0;
  uint64_t units_ = 0;
};

using Costs = std::array<Cost, 2>;

/// Runs both builds side by side, starting the one at index `first` first. They take short turns in alternating order,
/// so that background load affects both equally.
void measure(const HotPath& path, const Options& options, size_t first, int cpu, Costs& costs) {
  std::array<std::unique_ptr<Version>, 2> versions;
  for (const size_t which : {first, 1 - first}) {
    const auto folder = options.builds[1] / "compared" / (which == first ? "first" : "second");
    Programs programs;
    if (options.builds[which] == "floor")
      programs.floor = options.builds[1] / "bin/sse-bench-floor";
    else
      programs = copyOf(options.builds[which], folder);
    if (which == 1) programs.transport = options.transport;
    versions[which] = std::make_unique<Version>(programs, path, options, cpu);
  }
  for (size_t turn = 0; turn < options.turns; ++turn) {
    versions[turn % 2]->turn(options.turn_seconds);
    versions[1 - turn % 2]->turn(options.turn_seconds);
  }
  usleep(kSettleUs);
  for (size_t which = 0; which < versions.size(); ++which) versions[which]->addTo(costs[which]);
}

/// Measures twice, once in each starting order.
Costs measurePair(const HotPath& path, const Options& options, int cpu) {
  Costs costs;
  for (const size_t first : {0, 1}) measure(path, options, first, cpu, costs);
  return costs;
}

}  // namespace

int main(int argc, char** argv) {
  const Options options = parse({argv + 1, argv + argc});
  raiseDescriptorLimit();
  killServersOnSignals();
  const std::vector<int> cpus = allowedCpus();
  pinTo(cpus.front());
  for (const HotPath& path : options.paths) {
    for (size_t pair = 0; pair < options.pairs; ++pair) {
      try {
        alarm(kPairLimitSeconds);
        const auto [old, current] = measurePair(path, options, cpus.back());
        std::cout << path.name << '\t' << path.unit << '\t' << old.perUnit() << '\t' << current.perUnit() << std::endl;
      } catch (const std::exception& problem) {
        std::cerr << path.name << ": " << problem.what() << "\n";
        return 1;
      }
    }
  }
  return 0;
}
