#pragma once
#include <string>
#include <vector>

#include "bench/figures.h"

namespace sse::bench {

bool isProductionRow(const std::string& row);

/// Returns a Markdown table that compares the rows production-* with their targets, or nothing if none of them ran.
std::string productionTargetsTable(const std::vector<Record>& records);

}  // namespace sse::bench
