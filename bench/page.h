#pragma once
// The figures for docs/performance.md, docs/sizing.md and README.md, without targets.
#include <string>
#include <vector>

#include "bench/figures.h"
#include "bench/versions.h"

namespace sse::bench {

/// Whether the results of this row appear in a published table.
bool isPublishedRow(const std::string& row);

/// Markdown in parts, each after a line `<!-- bench:NAME -->`. What was not measured is left out.
std::string pageParts(const std::vector<Record>& records, size_t runs, const Versions& versions);

/// Bars for the deliveries and publishes of each server, as SVG.
std::string chartOf(const std::vector<Record>& records, const Versions& versions);

}  // namespace sse::bench
