#pragma once
// The figures for docs/performance.md, docs/sizing.md and README.md, without targets.
#include <string>
#include <vector>

#include "bench/figures.h"

namespace sse::bench {

/// Markdown in parts, each after a line `<!-- bench:NAME -->`. What was not measured is left out.
std::string pageParts(const std::vector<Record>& records, size_t runs);

/// Bars for the deliveries and publishes of each server, as SVG.
std::string chartOf(const std::vector<Record>& records);

}  // namespace sse::bench
