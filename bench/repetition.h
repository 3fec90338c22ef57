#pragma once
// Decides when a row's runs are good enough to publish. A figure that compares servers must have about the same ratio
// for each pair of them in most runs, so a change in the machine's speed is accepted only if it affects all alike. The
// same applies to the setups that the row `answers` compares. Any other figure of one server must have about the same
// value. No rule depends on who wins. A published median includes all runs of its attempt.
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "bench/figures.h"

namespace sse::bench {

/// The records of one run of a row, one for each server.
using Run = std::vector<Record>;

/// Selects the metrics that must agree between runs.
using MetricFilter = std::function<bool(const std::string& metric)>;

/// The runs that a row ends with. They may be published only if `problems` is empty.
struct RowOutcome {
  std::vector<Record> records;
  std::vector<std::string> problems;
  /// Whether the next attempt should discard these runs, because those of a noisy period would outvote its own. That is
  /// never the case if sse-cluster has lost, duplicated or reordered an event in one of them.
  bool start_over = false;
};

/// Adds to `earlier` by calling `measure` until there are at least `count` runs, and they agree. Gives up at
/// three times `count` runs, or when `measure` returns an empty run, which means that it has failed.
///
/// Tail latencies and the figures of a short burst need not agree, because one pause of the machine can determine them.
RowOutcome repeatUntilAgreed(std::vector<Run> earlier, size_t count, const MetricFilter& must_agree,
                             const std::function<Run()>& measure);

/// Formats a figure for a published table: as its median, or as its range if it need not agree and does not.
std::string showFigure(const std::vector<Record>& records, const Figure& figure, ServerKind server);

}  // namespace sse::bench
