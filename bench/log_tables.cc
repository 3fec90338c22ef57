#include "bench/log_tables.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <span>

namespace sse::bench {

namespace {

using enum ServerKind;

enum class Limit : uint8_t { None, MaxRatio, MinRatio, MaxValue };

/// A line of a table. Ratios are those of the current version to the previous one.
struct Measurement {
  const char* row;
  const char* metric;
  const char* title;
  Limit limit = Limit::None;
  double target = 0;
};

constexpr Measurement kPublishing[] = {
    {"log-redis", "batches_redis_us", "Redis, batches: Redis CPU per event (µs)", Limit::MaxRatio, 1.2},
    {"log-redis", "keys_redis_us", "Redis, batches with keys: Redis CPU per event (µs)", Limit::MaxRatio, 1.2},
    {"log-redis", "keys_control_us", "Redis, batches with keys: control thread CPU per event (µs)"},
    {"log-redis", "runs_redis_us", "Redis, runs: Redis CPU per chunk (µs)"},
    {"log-redis", "runs_control_us", "Redis, runs: control thread CPU per chunk (µs)"},
    {"log-redis-rate", "batches_per_s", "Redis, one node: events per second", Limit::MinRatio, 0.8},
    {"log-redis", "single_redis_us", "Redis, single events: Redis CPU per event (µs)", Limit::MaxRatio, 1.2},
    {"log-redis", "single_nodes_us", "Redis, single events: CPU of all nodes per event (µs)", Limit::MaxRatio, 1.2},
    {"log-redis", "single_p50_us", "Redis, single events: median latency (µs)", Limit::MaxRatio, 1.2},
    {"log-disk", "small_written_bytes", "Disk, small batches with keys: bytes written per event", Limit::MaxValue,
     2000},
    {"log-disk", "keys_written_bytes", "Disk, batches with keys: bytes written per event", Limit::MaxValue, 2000},
    {"log-disk", "keys_nodes_us", "Disk, batches with keys: CPU per event (µs)", Limit::MaxRatio, 1.2},
    {"log-disk", "runs_nodes_us", "Disk, runs: CPU per chunk (µs)"},
    {"log-disk", "single_nodes_us", "Disk, single events: CPU per event (µs)", Limit::MaxRatio, 1.2},
    {"log-disk", "single_p50_us", "Disk, single events: median latency (µs)", Limit::MaxRatio, 1.2},
    {"log-durable", "per_s", "Disk, 64 Durable Streams: synced appends per second", Limit::MinRatio, 0.8},
    {"log-durable", "nodes_us", "Disk, 64 Durable Streams: CPU per append (µs)"},
};

constexpr Measurement kStartup[] = {
    {"startup-disk", "events", "Disk: events in the log"},
    {"startup-disk", "startup_ms", "Disk: time until ready (ms)", Limit::MaxRatio, 2},
    {"startup-disk", "log_memory_mib", "Disk: node memory for the log (MiB)"},
    {"startup-disk", "index_mib", "Disk: memory of the index alone (MiB)", Limit::MaxValue, 64},
    {"startup-disk", "upgrade_ms", "Disk: first start after the upgrade, with the migration (ms)"},
    {"startup-redis", "events", "Redis: events in the log"},
    {"startup-redis", "startup_ms", "Redis: time until ready (ms)", Limit::MaxRatio, 2},
    {"startup-redis", "log_memory_mib", "Redis: node memory for the log (MiB)"},
    {"startup-redis", "index_mib", "Redis: memory of the index alone (MiB)", Limit::MaxValue, 64},
    {"startup-redis", "upgrade_ms", "Redis: first start after the upgrade (ms)"},
};

std::string tableRow(const std::vector<std::string>& cells) {
  std::string text = "|";
  for (const std::string& cell : cells) text.append(" ").append(cell).append(" |");
  return text + "\n";
}

/// A table whose columns are right-aligned, except for the first.
std::string table(const std::vector<std::string>& titles, const std::string& body) {
  if (body.empty()) return {};
  std::vector<std::string> rule(titles.size(), "---:");
  rule.front() = "---";
  return tableRow(titles) + tableRow(rule) + body;
}

/// The result of Electric's server or of plain Redis Streams, and the ratio of the current version to it.
std::string otherServerCell(const std::vector<Record>& records, const Figure& figure, const Versions& versions) {
  if (const auto electric = medianOf(records, figure, Electric)) {
    return "Electric " + versions.of(Electric) + ": " + show(electric) + " (" +
           show(ratioOf(records, figure, Ours, Electric)) + ")";
  }
  const auto streams = medianOf(records, {figure.row, "streams_" + figure.metric}, Ours);
  if (!streams) return show({});
  return "Redis Streams: " + show(streams) + " (" + show(*medianOf(records, figure, Ours) / *streams) + ")";
}

std::vector<std::string> targetCells(const Measurement& measurement, double value, std::optional<double> ratio) {
  const bool is_minimum = measurement.limit == Limit::MinRatio;
  const bool is_absolute = measurement.limit == Limit::MaxValue;
  const std::optional<double> result = is_absolute ? value : ratio;
  const std::string target = (is_minimum ? "≥ " : "≤ ") + show(measurement.target) + (is_absolute ? "" : " ×");
  if (!result) return {target, show({})};
  const bool passes = is_minimum ? *result >= measurement.target : *result <= measurement.target;
  return {target, passes ? "pass" : "**miss**"};
}

enum class LastColumns : uint8_t { None, OtherServer, Target };

std::string rowsOf(std::span<const Measurement> measurements, const std::vector<Record>& records, LastColumns last,
                   const Versions& versions = {}) {
  std::string body;
  for (const Measurement& measurement : measurements) {
    const Figure figure{measurement.row, measurement.metric};
    const auto value = medianOf(records, figure, Ours);
    if (!value || (last == LastColumns::Target && measurement.limit == Limit::None)) continue;
    const auto ratio = ratioOf(records, figure, Ours, Previous);
    std::vector<std::string> cells{measurement.title, show(medianOf(records, figure, Previous)), show(value),
                                   show(ratio)};
    if (last == LastColumns::OtherServer) cells.push_back(otherServerCell(records, figure, versions));
    if (last == LastColumns::Target) {
      for (std::string& cell : targetCells(measurement, *value, ratio)) cells.push_back(std::move(cell));
    }
    body += tableRow(cells);
  }
  return body;
}

std::string withVersion(const std::string& title, const std::string& version) {
  return version.empty() ? title : title + " (" + version + ")";
}

/// The titles of the columns that `rowsOf` always fills.
std::vector<std::string> versionTitles(const Versions& versions) {
  return {"Measurement", withVersion("Previous release", versions.of(Previous)),
          withVersion("Current", versions.of(Ours)), "Ratio"};
}

/// A configuration whose throughput is limited by the busiest of the given threads or processes.
struct Capacity {
  const char* title;
  const char* row;
  std::vector<const char*> bottlenecks;
};

/// Events per second at which the busiest part uses a whole core, divided by `divisor`, with two significant digits.
/// An event costs the sum of the CPU times in `workloads`.
std::optional<double> estimate(const std::vector<Record>& records, const Capacity& capacity,
                               const std::vector<std::string>& workloads, double divisor) {
  double cpu_us = 0;
  for (const char* part : capacity.bottlenecks) {
    double part_us = 0;
    for (const std::string& workload : workloads) {
      part_us += medianOf(records, {capacity.row, workload + part}, Ours).value_or(0);
    }
    cpu_us = std::max(cpu_us, part_us);
  }
  if (cpu_us <= 0) return std::nullopt;
  const double rate = 1e6 / cpu_us / divisor;
  const double unit = std::pow(10, std::floor(std::log10(rate)) - 1);
  return std::floor(rate / unit) * unit;
}

}  // namespace

bool isLogRow(const std::string& row) { return row.starts_with("log-") || row.starts_with("startup-"); }

bool isInLogTables(const Figure& figure) {
  const auto shows_figure = [&](const Measurement& measurement) {
    const std::string metric = measurement.metric;
    return figure.row == measurement.row && (figure.metric == metric || figure.metric == "streams_" + metric);
  };
  return std::ranges::any_of(kPublishing, shows_figure) || std::ranges::any_of(kStartup, shows_figure);
}

std::string logTable(const std::vector<Record>& records, const Versions& versions) {
  auto titles = versionTitles(versions);
  titles.emplace_back("Other server (ratio to it)");
  return table(titles, rowsOf(kPublishing, records, LastColumns::OtherServer, versions));
}

std::string startupTable(const std::vector<Record>& records, const Versions& versions) {
  return table(versionTitles(versions), rowsOf(kStartup, records, LastColumns::None));
}

std::string logCapacityTable(const std::vector<Record>& records) {
  constexpr double kChunksPerSecond = 50;
  std::string body;
  for (const Capacity& capacity : {Capacity{"`disk`, one node on one core", "log-disk", {"nodes_us"}},
                                   Capacity{"`redis`", "log-redis", {"redis_us", "control_us"}}}) {
    const auto batched = estimate(records, capacity, {"keys_"}, 1);
    if (!batched) continue;
    body += tableRow({capacity.title, show(batched), show(estimate(records, capacity, {"runs_", "keys_"}, 1)),
                      show(estimate(records, capacity, {"runs_"}, kChunksPerSecond))});
  }
  return table({"Transport", "Batched events per second", "Notifications per second", "Concurrent LLM responses"},
               body);
}

std::string logTargetsTable(const std::vector<Record>& records) {
  return table({"Measurement", "Previous release", "Current", "Ratio", "Target", "Result"},
               rowsOf(kPublishing, records, LastColumns::Target) + rowsOf(kStartup, records, LastColumns::Target));
}

}  // namespace sse::bench
