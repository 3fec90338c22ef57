// Drives the floor, sse-cluster and its peers through the rows of the table, in alternating runs, and prints the table.
#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "bench/log_tables.h"
#include "bench/page.h"
#include "bench/production/targets.h"
#include "bench/repetition.h"
#include "bench/report.h"
#include "bench/row.h"
#include "bench/saved_runs.h"
#include "bench/versions.h"

namespace {

using namespace sse::bench;

constexpr unsigned kRunLimitSeconds = 300;
constexpr unsigned kSlowRunLimitSeconds = 1'800;
/// How long a row publishes with --published. The rows log-* alternate in longer turns, so they need more time.
constexpr double kPublishedSeconds = 0.6;
constexpr double kPublishedLogSeconds = 1.2;
/// In the row `many`, one garbage collection of a Go server takes several turns, so a run must include many of them.
constexpr double kPublishedManySeconds = 6;
/// The row `relay` has no other server with which a slow second of the machine would cancel out.
constexpr double kPublishedRelaySeconds = 6;

struct Options {
  std::vector<std::string> rows;
  std::vector<ServerKind> servers{std::begin(kServerKinds), std::end(kServerKinds)};
  size_t runs = 3;
  std::optional<size_t> slow_runs;
  std::optional<double> seconds;
  bool published = false;
  Sizes sizes;
  Programs programs;
  std::string saved;
  std::string json;
  std::string markdown;
  std::string chart;
};

constexpr const char* kUsage = R"(usage: sse-bench-load [OPTION VALUE ...]
  --row NAME           run this row; may be repeated (default: all rows)
  --published          run the rows of all published tables, and fail at once if one of their servers is missing
  --list               list the rows
  --servers LIST       any of floor,nchan,ours,hub,mercure,centrifugo,durable,reference,electric,previous
                       (default: all that are available)
  --runs N             number of alternating runs (3)
  --slow-runs N        number of runs of values, million, tenfold and startup-*
                       (1, or --runs if rows are named)
  --seconds S          how long a row publishes (2; with --published 0.6, but 1.2 in log-*, 2 in production-*
                       and 6 in many and relay)
  --fanout N  --channels N  --idle N  --stuck N  --samples N  --readers N  --users N  --crowd N    sizes of the rows
  --log-mib N  --startup-log-mib N     size of the event log in the rows log-* (32) and startup-* (1024)
  --quick              small sizes and one run, to test the benchmark itself
  --ours PATH          the sse-cluster executable (default: next to this program)
  --plugins PATH       its plugin directory (default: ../plugins)
  --previous FOLDER    the build directory of an earlier version, for the rows production-*, log-* and startup-*
  --transport NAME     the transport of sse-cluster: relay or disk (relay)
  --redis HOST:PORT    sse-cluster and Centrifugo store their events in this Redis server
  --nginx PATH  --nchan-module PATH
  --mercure PATH  --centrifugo PATH    (default: $SSE_MERCURE and $SSE_CENTRIFUGO; not measured if unset)
  --reference FOLDER  --electric PATH  (default: $SSE_DURABLE_REFERENCE and $SSE_DURABLE_ELECTRIC)
  --saved FOLDER       measure for publication: save each run there, continue from the saved runs, repeat a row whose
                       runs disagree, and fail if they still do
  --json FILE          write one line of JSON per run
  --markdown FILE      write the tables (default: standard output)
  --chart FILE         write the chart as SVG
)";

[[noreturn]] void usage(const std::string& problem) {
  std::cerr << problem << "\n" << kUsage;
  std::exit(64);
}

ServerKind kindNamed(const std::string& name) {
  for (const ServerKind kind : kServerKinds) {
    if (nameOf(kind) == name) return kind;
  }
  usage("--servers: expected floor, nchan, ours, mercure, centrifugo, durable, reference, electric or previous, got " +
        name);
}

std::vector<ServerKind> kindsNamed(const std::string& list) {
  std::vector<ServerKind> kinds;
  for (size_t at = 0; at <= list.size();) {
    const size_t end = std::min(list.find(',', at), list.size());
    kinds.push_back(kindNamed(list.substr(at, end - at)));
    at = end + 1;
  }
  return kinds;
}

size_t countOf(const std::string& name, const std::string& value) {
  char* end = nullptr;
  const unsigned long long count = std::strtoull(value.c_str(), &end, 10);
  if (end == value.c_str() || *end != '\0' || count == 0 || count > 100'000) {
    usage(name + ": expected a number from 1 to 100000, got " + value);
  }
  return count;
}

void apply(Options& options, const std::string& name, const std::string& value) {
  const auto count = [&] { return countOf(name, value); };
  if (name == "--row")
    options.rows.push_back(value);
  else if (name == "--servers")
    options.servers = kindsNamed(value);
  else if (name == "--runs")
    options.runs = count();
  else if (name == "--slow-runs")
    options.slow_runs = count();
  else if (name == "--seconds")
    options.seconds = std::clamp(std::atof(value.c_str()), 0.1, 60.0);
  else if (name == "--fanout")
    options.sizes.fanout = count();
  else if (name == "--channels")
    options.sizes.channels = count();
  else if (name == "--idle")
    options.sizes.idle = count();
  else if (name == "--stuck")
    options.sizes.stuck = count();
  else if (name == "--samples")
    options.sizes.samples = count();
  else if (name == "--readers")
    options.sizes.readers = count();
  else if (name == "--users")
    options.sizes.users = count();
  else if (name == "--crowd")
    options.sizes.crowd = count();
  else if (name == "--log-mib")
    options.sizes.log_bytes = count() * kMiB;
  else if (name == "--startup-log-mib")
    options.sizes.large_log_bytes = count() * kMiB;
  else if (name == "--ours")
    options.programs.ours = value;
  else if (name == "--plugins")
    options.programs.plugins = value;
  else if (name == "--previous")
    options.programs.previous = std::filesystem::absolute(value);
  else if (name == "--transport")
    options.programs.transport = value;
  else if (name == "--redis")
    options.programs.transport = "redis", options.programs.engine = value;
  else if (name == "--nginx")
    options.programs.nginx = value;
  else if (name == "--nchan-module")
    options.programs.nchan_module = value;
  else if (name == "--mercure")
    options.programs.mercure = value;
  else if (name == "--centrifugo")
    options.programs.centrifugo = value;
  else if (name == "--reference")
    options.programs.reference = value;
  else if (name == "--electric")
    options.programs.electric = value;
  else if (name == "--chart")
    options.chart = value;
  else if (name == "--saved")
    options.saved = value;
  else if (name == "--json")
    options.json = value;
  else if (name == "--markdown")
    options.markdown = value;
  else
    usage("unknown option " + name);
}

[[noreturn]] void listRows() {
  for (const Row& row : rows()) std::cout << row.name << "\t" << row.help << "\n";
  std::exit(0);
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

Options parse(int argc, char** argv) {
  Options options;
  options.programs.mercure = variable("SSE_MERCURE");
  options.programs.centrifugo = variable("SSE_CENTRIFUGO");
  options.programs.reference = variable("SSE_DURABLE_REFERENCE");
  options.programs.electric = variable("SSE_DURABLE_ELECTRIC");
  const std::filesystem::path folder = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  options.programs.floor = folder / "sse-bench-floor";
  options.programs.ours = folder / "sse-cluster";
  options.programs.plugins = folder.parent_path() / "plugins";
  for (int i = 1; i < argc; ++i) {
    const std::string name = argv[i];
    if (name == "--list") listRows();
    if (name == "--quick") {
      options.sizes = Sizes::quick();
      options.seconds = options.sizes.seconds;
      options.runs = 1;
      continue;
    }
    if (name == "--published") {
      options.published = true;
      continue;
    }
    if (i + 1 == argc) usage(name + ": value missing");
    apply(options, name, argv[++i]);
  }
  for (const std::string& name : options.rows) {
    const auto named = [&](const Row& row) { return row.name == name; };
    if (std::none_of(rows().begin(), rows().end(), named)) usage("--row: no row named " + name);
  }
  if (options.published && !options.rows.empty()) usage("--published cannot be combined with --row");
  return options;
}

bool isSelected(const Row& row, const Options& options) {
  if (options.published) return isPublishedRow(row.name);
  return options.rows.empty() || std::ranges::find(options.rows, row.name) != options.rows.end();
}

Sizes sizesOf(const Row& row, const Options& options) {
  Sizes sizes = options.sizes;
  if (options.published && !isProductionRow(row.name)) {
    sizes.seconds = isLogRow(row.name) ? kPublishedLogSeconds : kPublishedSeconds;
    if (row.name == "many") sizes.seconds = kPublishedManySeconds;
    if (row.name == "relay") sizes.seconds = kPublishedRelaySeconds;
  }
  sizes.seconds = options.seconds.value_or(sizes.seconds);
  return sizes;
}

/// Exits if the published tables would have an empty column.
void requireAllServers(const Programs& programs, const Versions& versions) {
  std::string missing;
  for (const ServerKind kind : kServerKinds) {
    if (kind != ServerKind::Hub && !programs.has(kind)) missing.append(" ").append(nameOf(kind));
  }
  if (versions.redis.empty()) missing += " redis-server";
  if (versions.nats.empty() || versions.values_nats.empty()) missing += " nats-server";
  if (missing.empty()) return;
  std::cerr << "the published tables need all servers, but these are missing:" << missing << "; see bench/README.md\n";
  std::exit(64);
}

/// Exits if a server's version is unknown, or if --published lacks a server, so that no long run is wasted.
Versions checkServers(const Options& options, int server_cpu) {
  try {
    Versions versions = versionsOf(options.programs, server_cpu);
    if (options.published) requireAllServers(options.programs, versions);
    return versions;
  } catch (const std::exception& problem) {
    std::cerr << problem.what() << "\n";
    std::exit(64);
  }
}

void print(const Record& record) {
  std::cerr << "  " << nameOf(record.server) << ":";
  for (const auto& [name, value] : record.result.metrics) std::cerr << " " << name << "=" << value;
  const Tally& tally = record.result.tally;
  if (tally.wrong() > 0) {
    std::cerr << " LOST=" << tally.lost << " DUPLICATED=" << tally.repeated << " REORDERED=" << tally.disordered
              << " ENDED=" << tally.ended;
  }
  std::cerr << "\n";
}

/// The servers of a row, in groups that run at the same time.
std::vector<std::vector<ServerKind>> groupsOf(const Row& row, const Options& options) {
  std::vector<std::vector<ServerKind>> groups;
  for (const ServerKind kind : options.servers) {
    if (std::ranges::find(row.servers, kind) == row.servers.end() || !options.programs.has(kind)) continue;
    if (groups.empty() || std::holds_alternative<Row::Alone>(row.run)) groups.emplace_back();
    groups.back().push_back(kind);
  }
  return groups;
}

/// Runs a row once with a group of servers; nothing, with a line that says why, if it broke.
RowResults runOnce(const Row& row, const std::vector<ServerKind>& kinds, const Options& options, int server_cpu) {
  Servers servers;
  RowResults results;
  alarm(row.slow ? kSlowRunLimitSeconds : kRunLimitSeconds * static_cast<unsigned>(kinds.size()));
  try {
    for (const ServerKind kind : kinds) {
      servers.push_back(std::make_unique<Server>(kind, options.programs, server_cpu));
      std::cerr << " " << nameOf(kind) << " (pid " << servers.back()->process().pid() << ")";
    }
    std::cerr << "\n";
    const Sizes sizes = sizesOf(row, options);
    const auto* alone = std::get_if<Row::Alone>(&row.run);
    results = alone != nullptr ? RowResults{(*alone)(*servers.front(), sizes)}
                               : std::get<Row::Together>(row.run)(servers, sizes);
  } catch (const std::exception& problem) {
    std::cerr << "  failed: " << problem.what() << "\n";
    for (const auto& server : servers) std::cerr << server->output();
  }
  alarm(0);
  return results;
}

/// Runs a row once with each of its servers. Returns an empty run if one of them fails.
Run measure(const Row& row, size_t number, const Options& options, int server_cpu) {
  Run run;
  for (const auto& kinds : groupsOf(row, options)) {
    std::cerr << row.name << ", run " << number + 1 << ":";
    const RowResults results = runOnce(row, kinds, options, server_cpu);
    if (results.empty()) return {};
    for (size_t at = 0; at < results.size(); ++at)
      print(run.emplace_back(Record{row.name, kinds[at], number, results[at]}));
  }
  return run;
}

RowOutcome runRow(const Row& row, const Options& options, const Versions& versions, int server_cpu) {
  const size_t count = row.slow ? options.slow_runs.value_or(options.rows.empty() ? 1 : options.runs) : options.runs;
  std::optional<SavedRuns> saved;
  if (!options.saved.empty()) saved.emplace(options.saved, row.name, versions);
  std::vector<Run> earlier = saved ? saved->load() : std::vector<Run>();
  size_t number = earlier.size();
  if (number > 0) std::cerr << row.name << ": continuing from " << number << " saved runs\n";

  const auto must_agree = [&](const std::string& metric) { return saved && isPublishedFigure({row.name, metric}); };
  RowOutcome outcome = repeatUntilAgreed(std::move(earlier), count, must_agree, [&] {
    Run run = measure(row, number++, options, server_cpu);
    if (saved && !run.empty()) saved->add(run);
    return run;
  });
  if (saved && outcome.start_over) saved->clear();
  return outcome;
}

}  // namespace

int main(int argc, char** argv) try {
  const Options options = parse(argc, argv);
  raiseDescriptorLimit();
  killServersOnSignals();
  const std::vector<int> cpus = allowedCpus();
  if (cpus.size() < 2) std::cerr << "warning: the client and the server share one CPU, so the results are unreliable\n";
  pinTo(cpus.front());
  const Versions versions = checkServers(options, cpus.back());

  std::ofstream json;
  if (!options.json.empty()) json.open(options.json);
  std::vector<Record> records;
  std::string problems;
  for (const Row& row : rows()) {
    if (!isSelected(row, options) || groupsOf(row, options).empty()) continue;
    const RowOutcome outcome = runRow(row, options, versions, cpus.back());
    for (const Record& record : outcome.records) {
      records.push_back(record);
      if (json.is_open()) json << toJson(record) << std::endl;
    }
    for (const std::string& problem : outcome.problems) problems += row.name + ": " + problem + "\n";
  }
  const std::string table = pageParts(records, options.runs, versions) + "<!-- bench:goals -->\n\n" +
                            goalsTable(records) + "\n" + logTargetsTable(records) + "\n" +
                            productionTargetsTable(records);
  if (!options.chart.empty()) std::ofstream(options.chart) << chartOf(records, versions);
  if (options.markdown.empty())
    std::cout << table;
  else
    std::ofstream(options.markdown) << table;
  std::cerr << problems;
  return problems.empty() ? 0 : 1;
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 1;
}
