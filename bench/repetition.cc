#include "bench/repetition.h"

#include <algorithm>
#include <cmath>
#include <iostream>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace sse::bench {

namespace {

constexpr double kMaxSpread = 1.25;
constexpr size_t kMinAgreeingRuns = 3;
constexpr size_t kMaxAttempts = 3;

/// Whether two thirds of these sorted values, and at least three if there are that many, are within kMaxSpread of each
/// other. The median is then among them.
bool agree(const std::vector<double>& values) {
  const size_t two_thirds = ((2 * values.size()) + 2) / 3;
  const size_t needed = std::min(values.size(), std::max(kMinAgreeingRuns, two_thirds));
  if (needed < 2) return true;
  for (size_t first = 0; first + needed <= values.size(); ++first) {
    const double lowest = values[first];
    const double highest = values[first + needed - 1];
    if (highest == lowest || highest <= lowest * kMaxSpread) return true;
  }
  return false;
}

/// Whether the metric is a tail latency, or describes a single short burst: a deploy, or a crowd that connects.
bool isMomentary(const std::string& metric) {
  return metric.ends_with("p99_us") || metric.starts_with("deploy_") || metric == "newcomer_ms" ||
         metric == "connect_ms";
}

/// The row `answers` compares many setups of one server, in several phases. A metric's name ends with its phase.
std::string phaseOf(const std::string& metric) { return metric.substr(metric.rfind('_') + 1); }

/// Returns the sorted values that must agree if the figure has only one server. In the row `answers`, each is divided
/// by the geometric mean of its phase in its run, which cancels out the machine's speed.
std::vector<double> comparableValuesOf(std::vector<Record> records, const Figure& figure, ServerKind server) {
  for (Record& record : records) {
    auto& metrics = record.result.metrics;
    if (record.row != "answers" || !metrics.contains(figure.metric)) continue;
    std::erase_if(metrics, [&](const auto& entry) { return phaseOf(entry.first) != phaseOf(figure.metric); });
    double logarithms = 0;
    for (const auto& [metric, value] : metrics) logarithms += std::log(value);
    metrics[figure.metric] /= std::exp(logarithms / static_cast<double>(metrics.size()));
  }
  return sortedValuesOf(records, figure, server);
}

std::vector<std::string> disagreementsOf(const std::vector<Record>& records, const MetricFilter& must_agree) {
  std::map<std::string, std::set<ServerKind>> servers_by_metric;
  for (const Record& record : records) {
    if (record.server == ServerKind::Previous) continue;  // its results are not published
    for (const auto& [metric, value] : record.result.metrics) {
      if (must_agree(metric) && !isMomentary(metric)) servers_by_metric[metric].insert(record.server);
    }
  }
  std::vector<std::string> lines;
  const auto check = [&](const std::string& subject, const std::vector<double>& values) {
    if (agree(values)) return;
    std::string& line = lines.emplace_back("expected most runs to agree on " + subject + ", found");
    for (const double value : values) line.append(" ").append(show(value));
  };
  for (const auto& [metric, servers] : servers_by_metric) {
    const Figure figure{records.front().row, metric};
    if (servers.size() == 1) check(metric, comparableValuesOf(records, figure, *servers.begin()));
    for (const ServerKind over : servers) {
      for (const ServerKind under : servers) {
        if (over >= under) continue;
        const std::string pair = std::string(nameOf(over)).append(" / ").append(nameOf(under));
        check(std::string(metric).append(" of ").append(pair), sortedRatiosOf(records, figure, over, under));
      }
    }
  }
  return lines;
}

bool hasWrongDeliveries(const std::vector<Record>& records) {
  return std::ranges::any_of(kOwnServers, [&](ServerKind server) { return wrongOf(records, server).value_or(0) > 0; });
}

}  // namespace

RowOutcome repeatUntilAgreed(std::vector<Run> earlier, size_t count, const MetricFilter& must_agree,
                             const std::function<Run()>& measure) {
  std::vector<Record> records;
  for (Run& run : earlier) std::ranges::move(run, std::back_inserter(records));
  for (size_t runs = earlier.size();; ++runs) {
    if (runs >= count) {
      std::vector<std::string> problems = disagreementsOf(records, must_agree);
      if (problems.empty() || runs >= kMaxAttempts * count) {
        const bool start_over = !problems.empty() && !hasWrongDeliveries(records);
        return {std::move(records), std::move(problems), start_over};
      }
      std::cerr << "repeating the row; " << problems.front() << "\n";
    }
    Run run = measure();
    if (run.empty()) return {std::move(records), {"a run failed"}};
    std::ranges::move(run, std::back_inserter(records));
  }
}

std::string showFigure(const std::vector<Record>& records, const Figure& figure, ServerKind server) {
  const std::vector<double> values = sortedValuesOf(records, figure, server);
  if (!isMomentary(figure.metric) || agree(values)) return show(medianOf(records, figure, server));
  return show(values.front()) + "–" + show(values.back());
}

}  // namespace sse::bench
